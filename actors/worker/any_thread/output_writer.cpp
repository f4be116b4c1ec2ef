#include "actors/worker/any_thread/output_writer.hpp"

namespace troupe::worker {

namespace {

constexpr std::size_t output_chunk_bytes = 2 * limits::mib;

} // namespace

bool is_fault_of_record(const client::delivery& failed) {
  return !failed.is_collateral
         && (failed.what == errc::too_large || failed.what == errc::batch_beyond_segment
             || failed.what == errc::invalid_record || failed.what == errc::invalid_timestamp);
}

// The writer's window bounds the memory. The producer's own limit only has to admit the largest record without credit.
client::producer_options output_writer::suitable(client::producer_options options) {
  options.topic_per_message = true;
  options.buffer_memory_bytes = 512 * limits::mib;
  return options;
}

output_writer output_writer::for_independent_writes(caf::event_based_actor* self, std::size_t window_bytes) {
  output_writer writer{self};
  writer.window_bytes_ = window_bytes;
  writer.window_chunks_ = 65'536;
  return writer;
}

void output_writer::write(const client::producer_actor& to, const std::string& topic,
                          std::vector<client::new_record> records, const observer& observe) {
  for (std::size_t first = 0, end = 0, count = records.size(); first < count; first = end) {
    std::size_t cost_bytes = 0;
    while (end < count && cost_bytes < output_chunk_bytes)
      cost_bytes += client::credit_cost_bytes(records[end++]);
    client::send_records request{next_id_, {}, caf::actor_cast<client::delivery_listener>(self_), topic};
    if (end - first == count)
      request.records.swap(records);
    else
      request.records.assign(std::move_iterator{records.data() + first}, std::move_iterator{records.data() + end});
    waiting_.push_back(std::move(request));
    unreported_.emplace(next_id_, chunk{to, topic, observe, first, end - first, cost_bytes});
    next_id_ += end - first + 1; // the gap keeps a delivery from spanning two chunks
  }
  send_waiting();
}

void output_writer::send_waiting() {
  while (!waiting_.empty() && in_flight_bytes_ < window_bytes_
         && unreported_.size() - waiting_.size() < window_chunks_) {
    auto& next = unreported_.at(waiting_.front().first_id);
    in_flight_bytes_ += next.cost_bytes;
    self_->send(next.to, std::move(waiting_.front()));
    waiting_.pop_front();
  }
}

result<void> output_writer::on_report(const client::delivery_report& report) {
  result<void> outcome;
  for (const auto& delivery : report.deliveries) {
    auto found = std::prev(unreported_.upper_bound(delivery.first_id));
    auto& of = found->second;
    result<void> written;
    if (!delivery.is_written())
      written = fail(delivery.what.code, "cannot write to topic '" + of.topic + "': " + delivery.what.message());
    if (outcome)
      outcome = written;
    if (of.observe) {
      auto renumbered = delivery;
      renumbered.first_id = delivery.first_id - found->first + of.first_index;
      of.observe(renumbered, written);
    }
    if ((of.records_left -= delivery.count) == 0) {
      in_flight_bytes_ -= of.cost_bytes;
      unreported_.erase(found);
    }
  }
  send_waiting();
  return outcome;
}

} // namespace troupe::worker
