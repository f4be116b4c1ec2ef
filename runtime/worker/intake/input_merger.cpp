#include "runtime/worker/intake/input_merger.hpp"

#include "runtime/worker/intake/intake.hpp"

namespace troupe::worker {

input_merger::input_merger(const std::vector<client::named_partition>& inputs)
    : intake_(std::make_shared<intake>(merging(inputs))) {}

void input_merger::add(client::record_batch records) {
  ends_.erase({records.topic(), records.partition()});
  intake_->add(records);
}

void input_merger::add_end(const client::named_partition& input, offset next) {
  ends_[input] = next;
  intake_->add_end(input, next);
}

std::optional<input_slice> input_merger::take(std::int64_t now_ms) {
  for (auto end = ends_.begin(); end != ends_.end(); ++end)
    if (intake_->partition(end->first).position().next >= end->second) {
      const auto reached = ends_.extract(end);
      return input_slice{.input = reached.key(), .next = reached.mapped()};
    }
  auto slice = intake_->take(now_ms);
  if (slice)
    intake_->handled(slice->lane, slice->next);
  return slice;
}

std::optional<std::int64_t> input_merger::due_at_ms() const { return intake_->due_at_ms(); }
std::vector<client::named_partition> input_merger::take_overdue() { return intake_->take_overdue(); }
std::vector<input_merger::flow_change> input_merger::take_flow_changes() { return intake_->regulate(0); }

} // namespace troupe::worker
