#include "runtime/worker/intake/input_queue.hpp"

#include <algorithm>

namespace troupe::worker {

void input_queue::add(const batch_cursor& first, std::optional<std::uint64_t> batch_id, bool is_revoked) {
  entries_.push_back({first, first, batch_id, is_revoked});
}

void input_queue::add_end(const client::named_partition& input, offset next) {
  const batch_cursor there{input, next};
  const entry end{.cursor = there, .at_commit = there, .is_end = true};
  auto unhandled_end = entries_.rend() - static_cast<std::ptrdiff_t>(next_);
  auto last = std::find_if(entries_.rbegin(), unhandled_end, [&](auto& one) { return one.cursor.input() == input; });
  if (last != unhandled_end && last->is_end)
    *last = end;
  else
    entries_.push_back(end);
}

void input_queue::retain(const client::partition_set& partitions) {
  for (auto& one : entries_)
    one.is_revoked |= !partitions.contains(one.cursor.input());
  for (auto* offsets : {&positions_, &committed_})
    std::erase_if(*offsets, [&](const auto& one) { return !partitions.contains(one.first); });
}

bool input_queue::note_position(const batch_cursor& cursor) { return note_position(cursor.input(), cursor.position()); }

bool input_queue::note_position(const client::named_partition& input, client::group_offset now) {
  auto& before = positions_[input];
  if (before.next == now.next)
    return false;
  before = std::move(now);
  return true;
}

const input_queue::entry* input_queue::unprepared() {
  next_unprepared_ = std::max(next_unprepared_, next_);
  return next_unprepared_ < entries_.size() ? &entries_[next_unprepared_] : nullptr;
}

std::vector<std::uint64_t> input_queue::release_handled() {
  next_unprepared_ -= std::min(next_unprepared_, next_);
  std::vector<std::uint64_t> ids;
  for (; next_ > 0; --next_, entries_.pop_front())
    if (auto id = entries_.front().batch_id)
      ids.push_back(*id);
  return ids;
}

void input_queue::committed() {
  committed_ = positions_;
  if (auto* first = current())
    first->at_commit = first->cursor;
}

void input_queue::rewind() {
  positions_ = committed_;
  next_ = next_unprepared_ = 0;
  for (auto& one : entries_)
    one.cursor = one.at_commit;
}

} // namespace troupe::worker
