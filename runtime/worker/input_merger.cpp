#include "runtime/worker/input_merger.hpp"

#include <algorithm>

namespace troupe::worker {

input_merger::input_merger(const std::vector<client::named_partition>& inputs) {
  for (const auto& input : inputs) {
    lane_of_[input] = lanes_.size();
    lanes_.push_back({input});
  }
}

void input_merger::add(client::record_batch records) {
  auto& to = lanes_[lane_of_.at({records.topic(), records.partition()})];
  to.end.reset();
  to.is_awaited = true;
  if (records.empty())
    return;
  to.batches.push_back(std::move(records));
  if (to.batches.size() == 1)
    to.head = to.batches.front().begin();
  regulate(to);
}

void input_merger::add_end(const client::named_partition& input, offset next) {
  auto& to = lanes_[lane_of_.at(input)];
  to.end = next;
  to.is_awaited = false;
}

void input_merger::regulate(lane& which) {
  if (auto is_full = which.batches.size() > 1; std::exchange(which.is_paused, is_full) != is_full)
    flow_changes_.push_back({which.input, is_full});
}

std::optional<input_slice> input_merger::take(std::int64_t now_ms) {
  lane* first = nullptr;
  lane* second = nullptr;
  auto must_wait = false;
  for (auto& one : lanes_) {
    if (one.batches.empty() && one.end)
      return input_slice{.input = one.input, .next = *std::exchange(one.end, {})};
    if (one.batches.empty())
      must_wait |= one.is_awaited;
    else if (!first || one.head->timestamp < first->head->timestamp)
      second = std::exchange(first, &one);
    else if (!second || one.head->timestamp < second->head->timestamp)
      second = &one;
  }
  if (first && must_wait) {
    waits_since_ms_ = waits_since_ms_.value_or(now_ms);
    if (now_ms < *due_at_ms())
      return std::nullopt;
    for (auto& one : lanes_)
      if (one.batches.empty() && std::exchange(one.is_awaited, false))
        overdue_.push_back(one.input);
  }
  waits_since_ms_.reset();
  return first ? std::optional{cut(*first, second)} : std::nullopt;
}

input_slice input_merger::cut(lane& from, const lane* rival) {
  const auto& batch = from.batches.front();
  input_slice slice{from.input, batch, from.head, batch.next_offset()};
  auto goes_first = [&] {
    return from.head->timestamp < rival->head->timestamp
           || (from.head->timestamp == rival->head->timestamp && &from < rival);
  };
  while (rival && from.head != batch.end() && goes_first())
    ++from.head;
  if (rival && from.head != batch.end()) {
    slice.next = from.head->offset;
    return slice;
  }
  from.batches.pop_front();
  if (!from.batches.empty())
    from.head = from.batches.front().begin();
  regulate(from);
  return slice;
}

std::optional<std::int64_t> input_merger::due_at_ms() const {
  return waits_since_ms_ ? std::optional{*waits_since_ms_ + merge_patience_ms} : std::nullopt;
}

} // namespace troupe::worker
