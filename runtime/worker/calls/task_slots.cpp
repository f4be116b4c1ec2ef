#include "runtime/worker/calls/task_slots.hpp"

#include "runtime/worker/state/sized_text.hpp"

namespace troupe::worker {

namespace {

/// Repeats claim one slot in this many, and failing keys leave one in this many to the others.
constexpr int slots_per_share = 4;
/// Attempts count as succeeding after this many successes in a row. A single one also happens within a run of bad
/// records.
constexpr std::int64_t successes_before_claim = 2;
/// Fewer than four slots have no quarter, so a repeat then claims one start in this many. That is rare, because one
/// that hangs takes a third of the slots or more for a whole timeout.
constexpr std::uint64_t starts_per_narrow_claim = 32;

} // namespace

void task_slots::change(const std::string& row_key, std::int64_t made_ms, use from, use to) {
  const auto found = lanes_.try_emplace(std::string{split_sized(row_key).text}).first;
  auto& one = found->second;
  auto gain = [&](use what) { return (to == what ? 1 : 0) - (from == what ? 1 : 0); };
  group_of(one).running -= one.running;
  if (!one.queued.empty())
    group_of(one).ready.erase({one.running, one.turn, *one.queued.begin()});

  if (to == use::running)
    one.turn = ++turns_;
  else if (one.queued.empty())
    one.turn = turns_;
  if (from == use::running) {
    one.is_failing = to == use::idle;
    successes_ = one.is_failing ? 0 : successes_ + 1;
  }
  if (from == use::queued)
    one.queued.erase({made_ms, row_key});
  if (to == use::queued)
    one.queued.emplace(made_ms, row_key);
  one.running += gain(use::running);
  one.calls -= gain(use::ended);

  group_of(one).running += one.running;
  if (!one.queued.empty())
    group_of(one).ready.emplace(one.running, one.turn, *one.queued.begin());
  if (one.calls == 0)
    lanes_.erase(found);
}

void task_slots::change_repeat(const std::string& row_key, std::int64_t due_ms, use from, use to) {
  if (from == use::queued)
    queued_repeats_.erase({due_ms, row_key});
  if (to == use::queued)
    queued_repeats_.emplace(due_ms, row_key);
  if (from == use::running)
    --running_repeats_;
  if (to == use::running) {
    ++running_repeats_;
    repeat_turn_ = turns_;
  }
}

void task_slots::presume_failing(const std::string& row_key) {
  lanes_.at(std::string{split_sized(row_key).text}).is_failing = true;
}

bool task_slots::has_room_for_failing(int concurrency) const {
  return failing_.running < std::max(1, concurrency * (slots_per_share - 1) / slots_per_share);
}

std::optional<std::string> task_slots::claiming_repeat(int concurrency) const {
  const auto has_free_share = running_repeats_ < concurrency / slots_per_share;
  const auto has_turn = running_repeats_ == 0 && turns_ - repeat_turn_ + 1 >= starts_per_narrow_claim;
  if (queued_repeats_.empty() || successes_ < successes_before_claim || !(has_free_share || has_turn))
    return std::nullopt;
  const auto& row_key = queued_repeats_.begin()->second;
  if (lanes_.at(std::string{split_sized(row_key).text}).is_failing && !has_room_for_failing(concurrency))
    return std::nullopt;
  return row_key;
}

std::optional<std::string> task_slots::next(int concurrency) const {
  if (healthy_.running + failing_.running >= concurrency)
    return std::nullopt;
  if (auto repeat = claiming_repeat(concurrency))
    return repeat;
  const auto* first = healthy_.ready.empty() ? nullptr : &*healthy_.ready.begin();
  if (!failing_.ready.empty() && has_room_for_failing(concurrency)
      && (first == nullptr || *failing_.ready.begin() < *first))
    first = &*failing_.ready.begin();
  if (first == nullptr)
    return std::nullopt;
  return std::get<2>(*first).second;
}

} // namespace troupe::worker
