#include "runtime/worker/failure_tracker.hpp"

#include "runtime/base/restart_backoff.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>

namespace troupe::worker {

namespace {

constexpr std::size_t handler_error_max_bytes = 500;

std::string shortened(std::string_view error) { return printable(error.substr(0, handler_error_max_bytes)); }

} // namespace

std::string handler_failure::to_string() const {
  return (input ? input->to_string() + " offset " + std::to_string(record_offset) + ": " : "") + shortened(error);
}

std::optional<std::int64_t> failure_tracker::failed(const handler_failure& failure, std::int64_t now_ms) {
  if (now_ms - restarted_ms_ >= restart_backoff::well_after_ms)
    other_failures_ = 0;
  std::int64_t in_a_row = 0;
  if (failure.input && policy_.is_queue && failure.is_undecodable && !failure.is_instance_fault)
    return 0;
  if (failure.input && !policy_.is_queue) {
    auto& record = records_[*failure.input][failure.record_offset];
    ++(failure.is_instance_fault ? record.instance_faults : record.attempts);
    in_a_row = record.instance_faults + record.attempts;
    record.full_at_bytes = failure.full_at_bytes;
    record.error = shortened(failure.error);
    record.is_dead_letter = policy_.max_attempts > 0 && !failure.is_instance_fault
                            && (failure.is_undecodable || record.attempts >= policy_.max_attempts);
    if (record.is_dead_letter)
      return 0;
  } else {
    in_a_row = ++other_failures_;
  }
  if (policy_.max_restarts >= 0 && in_a_row > policy_.max_restarts)
    return std::nullopt;
  restarted_ms_ = now_ms + backoff_ms(in_a_row);
  return restarted_ms_ - now_ms;
}

std::int64_t failure_tracker::backoff_ms(std::int64_t in_a_row) const {
  auto delay_ms = std::max<std::int64_t>(policy_.backoff_ms, 1);
  for (; in_a_row > 1 && delay_ms < policy_.backoff_max_ms; --in_a_row)
    delay_ms *= 2;
  return std::min(delay_ms, policy_.backoff_max_ms);
}

failed_records failure_tracker::dead_letters(const client::named_partition& input) const {
  auto found = records_.find(input);
  auto dead = found == records_.end() ? failed_records{} : found->second;
  std::erase_if(dead, [](const auto& one) { return !one.second.is_dead_letter; });
  return dead;
}

std::optional<std::pair<std::int64_t, std::size_t>>
failure_tracker::next_without_room(const client::named_partition& input, std::int64_t record_offset) const {
  if (auto found = records_.find(input); found != records_.end())
    for (auto one = found->second.lower_bound(record_offset); one != found->second.end(); ++one)
      if (one->second.full_at_bytes)
        return std::pair{one->first, *one->second.full_at_bytes};
  return std::nullopt;
}

void failure_tracker::committed(const client::offset_map& offsets) {
  for (const auto& [input, position] : offsets)
    if (auto found = records_.find(input); found != records_.end())
      found->second.erase(found->second.begin(), found->second.lower_bound(position.next.value()));
}

} // namespace troupe::worker
