#include "runtime/coordinator/consumer/change_queue.hpp"

#include <utility>

namespace troupe::coordinator {

namespace {

std::size_t stored_size_bytes(const group_record& record) {
  const auto [key, value] = encode(record);
  return key.size() + (value ? value->size() : 0);
}

} // namespace

void change_queue::add(consumer_record change) {
  if (change.kind == consumer_key::profile)
    next_.member_bytes += stored_size_bytes(change);
  auto& slot = next_.records[{change.kind, change.name}];
  slot = std::move(change);
}

void change_queue::add(share_record change) {
  if (std::holds_alternative<share_member>(change.value) || std::holds_alternative<std::string>(change.value))
    next_.member_bytes += stored_size_bytes(change);
  auto& slot = next_.records[{{}, change.key}];
  slot = std::move(change);
}

void change_queue::reply(given_answer answer, std::vector<given_answer>& ready) {
  auto& queue = empty() ? ready : next_.records.empty() ? in_flight_.replies : next_.replies;
  queue.push_back(std::move(answer));
}

std::vector<group_record> change_queue::next_write(std::int64_t now_ms) {
  if (!in_flight_.records.empty() || (next_.replies.empty() && retry_ms_ > now_ms))
    return {};
  retry_ms_.reset();
  std::swap(in_flight_, next_);
  std::vector<group_record> records;
  for (const auto& entry : in_flight_.records)
    records.push_back(entry.second);
  return records;
}

void change_queue::written(errc code, std::int64_t now_ms, std::vector<given_answer>& ready) {
  auto done = std::exchange(in_flight_, {});
  for (auto& answer : done.replies)
    ready.push_back(code == errc::none ? std::move(answer) : given_answer{answer.to, code, {}});
  if (code != errc::none) {
    next_.records.merge(done.records); // keeps the newer record of a key
    retry_ms_ = now_ms + group_write_retry_ms;
  }
}

} // namespace troupe::coordinator
