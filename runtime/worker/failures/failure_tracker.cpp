#include "runtime/worker/failures/failure_tracker.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/base/restart_backoff.hpp"

#include <algorithm>
#include <utility>

namespace troupe::worker {

namespace {

constexpr std::size_t handler_error_max_bytes = 500;
/// It may include the statements that end the outage.
constexpr std::size_t outage_text_max_bytes = 1'000;
/// Nothing says when a timer has succeeded, so the counts are dropped once there are this many.
constexpr std::size_t failed_timers_max = 1'000;

} // namespace

diagnostic handler_failure::describe() const {
  const auto place = input ? input->to_string() + " offset " + std::to_string(record_offset) + ": " : "";
  return place + error.shortened(is_outage ? outage_text_max_bytes : handler_error_max_bytes);
}

failed_record* failure_tracker::find_or_add(const handler_failure& failure) {
  if (failure.input)
    return policy_.is_queue ? nullptr : &records_[*failure.input][failure.record_offset];
  if (failure.timer == 0)
    return nullptr;
  if (timers_.size() >= failed_timers_max && !timers_.contains(failure.timer))
    timers_.clear();
  forgets_dead_timers_ = false; // their dead letters may be lost with this failure
  return &timers_[failure.timer];
}

std::optional<std::int64_t> failure_tracker::failed(const handler_failure& failure, std::int64_t now_ms) {
  if (now_ms - restarted_ms_ >= restart_backoff::well_after_ms)
    other_failures_ = outages_ = 0;
  std::int64_t in_a_row = 0;
  if (failure.input && policy_.is_queue && failure.is_undecodable && !failure.is_instance_fault)
    return 0;
  if (auto* found = find_or_add(failure)) {
    auto& record = *found;
    auto max_attempts = std::max(policy_.max_attempts, failure.is_ask ? policy_.max_ask_attempts : 0);
    ++(failure.is_instance_fault ? record.instance_faults : record.attempts);
    in_a_row = record.instance_faults + record.attempts;
    record.full_at_bytes = failure.full_at_bytes;
    record.error = failure.error.shortened(handler_error_max_bytes).with_record_text();
    record.is_dead_letter =
        max_attempts > 0 && !failure.is_instance_fault && (failure.is_undecodable || record.attempts >= max_attempts);
    if (record.is_dead_letter)
      return 0;
  } else if (!failure.is_outage) {
    in_a_row = ++other_failures_;
  }
  if (failure.is_outage)
    in_a_row = ++outages_;
  else if (policy_.max_restarts >= 0 && in_a_row > policy_.max_restarts)
    return std::nullopt;
  restarted_ms_ = now_ms + backoff_ms(in_a_row);
  return restarted_ms_ - now_ms;
}

std::int64_t failure_tracker::backoff_ms(std::int64_t in_a_row) const {
  return doubled_backoff(in_a_row - 1, std::max<std::int64_t>(policy_.backoff_ms, 1), policy_.backoff_max_ms);
}

failed_records failure_tracker::dead_letters(const client::named_partition& input) const {
  auto found = records_.find(input);
  auto dead = found == records_.end() ? failed_records{} : found->second;
  std::erase_if(dead, [](const auto& one) { return !one.second.is_dead_letter; });
  return dead;
}

failed_timers failure_tracker::dead_timers() const {
  failed_timers dead;
  std::ranges::copy_if(timers_, std::inserter(dead, dead.end()), [](auto& one) { return one.second.is_dead_letter; });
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
  if (std::exchange(forgets_dead_timers_, false))
    std::erase_if(timers_, [](const auto& one) { return one.second.is_dead_letter; });
  for (const auto& [input, position] : offsets)
    if (auto found = records_.find(input); found != records_.end())
      found->second.erase(found->second.begin(), found->second.lower_bound(position.next.value()));
}

} // namespace troupe::worker
