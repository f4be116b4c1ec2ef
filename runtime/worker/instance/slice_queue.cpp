#include "runtime/worker/instance/slice_queue.hpp"

#include "runtime/worker/time/invariants.hpp"

namespace troupe::worker {

namespace {

/// A step takes no further slice beyond this, because the intake no longer counts the memory of those that are taken.
constexpr std::int64_t step_records_max = 8'192;
/// Other instances may wait for what this one has read, so it commits this soon whatever its commit interval is.
constexpr std::int64_t forwarding_commit_ms = 100;

std::int64_t length_of(const input_slice& slice) { return slice.next.value() - slice.first->offset.value(); }

} // namespace

bool slice_queue::has_slice(std::size_t index, steady_instant now) {
  if (index == slices_.size())
    if (auto next = is_forwarding_ ? source_.take_forwarded() : source_.take(now))
      slices_.push_back(std::move(*next));
  return index < slices_.size();
}

const batch_cursor* slice_queue::first(steady_instant now) {
  if (!cursor_ && has_slice(0, now))
    cursor_.emplace(slices_.front());
  return cursor_ ? &*cursor_ : nullptr;
}

/// The queue grows only when it is nearly empty, so it never holds more than the intake did.
step_slices slice_queue::for_step(steady_instant now, const std::function<bool(const input_slice&)>& may_follow) {
  const auto most = slices_.size() == 1 ? static_cast<std::size_t>(step_slices_max) : slices_.size();
  std::size_t count = 1;
  for (auto records = length_of(slices_.front());
       count < most && records < step_records_max && has_slice(count, now) && may_follow(slices_[count]); ++count)
    records += length_of(slices_[count]);
  if (count == 1)
    return nullptr;
  return std::make_shared<const std::vector<input_slice>>(slices_.begin(),
                                                          slices_.begin() + static_cast<std::ptrdiff_t>(count));
}

void slice_queue::note_result(const handler_step& step) {
  CHECK_INSTANCE(step.slice < slices_.size(), "a step reads only slices that were taken");
  const auto finished = step.slice + (step.cursor->is_at_end() ? 1 : 0);
  for (auto left = finished; left > 0; --left, slices_.pop_front())
    source_.handled(slices_.front().lane, slices_.front().next);
  prepared_ -= std::min(prepared_, finished);
  cursor_ = step.cursor->is_at_end() ? std::nullopt : step.cursor;
  if (cursor_)
    source_.handled(slices_.front().lane, cursor_->position().next);
}

std::optional<batch_cursor> slice_queue::unprepared(steady_instant now, std::size_t records) {
  std::int64_t ahead = 0;
  for (std::size_t index = 1; index < prepared_; ++index)
    ahead += length_of(slices_[index]);
  if (std::cmp_greater_equal(ahead, records) || !has_slice(prepared_, now))
    return std::nullopt;
  return prepared_ == 0 ? *first(now) : batch_cursor{slices_[prepared_]};
}

const batch_cursor* slice_turns::choose(restrictions limits, steady_instant now) {
  const auto* own = handling_.first(now); // even if it cannot run, so that the intake knows what it waits for
  if (!can_handle(limits))
    own = nullptr;
  auto foreign = [&] { return limits.is_backing_off && forwarding_.is_backing_off ? nullptr : forwarding_.first(now); };
  if (!limits.keeps_turn)
    is_forwarding_ = own == nullptr || (is_forwarding_ && foreign() != nullptr);
  return is_forwarding_ ? foreign() : own;
}

/// A queue that fails replaces the handler, so the other one first does all that it can.
void slice_turns::note_result(const handler_step& step) {
  auto& own = step.request.is_forwarding ? forwarding_ : handling_;
  const auto& other = step.request.is_forwarding ? handling_ : forwarding_;
  own.is_backing_off = step.result.retry.has_value();
  own.is_failing = step.result.failure.has_value();
  if (step.request.what == step_kind::times)
    return source_.add_times(step.result.times);
  own.note_result(step);
  is_forwarding_ = other.is_failing && !own.is_failing ? step.request.is_forwarding : !step.request.is_forwarding;
}

std::optional<steady_instant> slice_turns::commit_due(steady_instant now, std::int64_t interval_ms, bool is_held) {
  if (source_.partitions().front().settings().forwarding_lane == 0 || source_.is_empty())
    return std::nullopt;
  if (is_held && source_.awaits_peers()) // a scan waits for the commits of all instances, including this one
    return now + std::min(interval_ms, forwarding_commit_ms);
  if (handling_.first(now) != nullptr || !source_.is_waiting() || !source_.is_round_shared())
    return now + interval_ms;
  const auto is_urgent = source_.is_urgent() && forwarding_.first(now) == nullptr;
  return is_urgent ? now : now + std::min(interval_ms, forwarding_commit_ms);
}

} // namespace troupe::worker
