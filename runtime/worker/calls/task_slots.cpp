#include "runtime/worker/calls/task_slots.hpp"

#include "runtime/worker/state/sized_text.hpp"

namespace troupe::worker {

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
  if (from == use::running)
    one.is_failing = to == use::idle;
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

void task_slots::presume_failing(const std::string& row_key) {
  lanes_.at(std::string{split_sized(row_key).text}).is_failing = true;
}

std::optional<std::string> task_slots::next(int concurrency) const {
  const auto* first = healthy_.ready.empty() ? nullptr : &*healthy_.ready.begin();
  if (!failing_.ready.empty() && failing_.running < std::max(1, concurrency * 3 / 4)
      && (first == nullptr || *failing_.ready.begin() < *first))
    first = &*failing_.ready.begin();
  if (first == nullptr || healthy_.running + failing_.running >= concurrency)
    return std::nullopt;
  return std::get<2>(*first).second;
}

} // namespace troupe::worker
