#include "actors/worker/any_thread/output_buffer.hpp"

namespace troupe::worker {

client::new_record to_record(const outgoing_message& what) {
  auto copy = [](std::optional<std::string_view> text) {
    return text ? client::make_record(*text).value : std::nullopt;
  };
  client::new_record record{
      copy(what.key), copy(what.value), {}, timestamp_ms{what.timestamp}, partition_id{what.partition}};
  for (const auto& header : what.headers)
    record.headers.push_back({std::string{header.key}, copy(header.value)});
  return record;
}

void output_buffer::add(std::string_view topic, client::new_record record) {
  auto found = records_.find(topic);
  if (found == records_.end())
    found = records_.try_emplace(std::string{topic}).first;
  size_bytes_ += client::credit_cost_bytes(record);
  found->second.records.push_back(std::move(record));
  found->second.origins.push_back(origin_);
  tentative_.push_back(&found->second);
}

void output_buffer::roll_back() {
  for (auto* topic : std::exchange(tentative_, {})) {
    size_bytes_ -= client::credit_cost_bytes(topic->records.back());
    topic->records.pop_back();
    topic->origins.pop_back();
  }
  origin_ = no_offset;
  tentative_letters_ = 0;
  std::erase_if(records_, [](const auto& topic) { return topic.second.records.empty(); });
}

records_by_topic output_buffer::take() {
  accept();
  size_bytes_ = 0;
  return std::exchange(records_, {});
}

} // namespace troupe::worker
