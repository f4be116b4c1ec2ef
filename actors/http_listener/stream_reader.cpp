#include "actors/http_listener/stream_reader.hpp"

#include "actors/http_listener/record_text.hpp"

#include <algorithm>
#include <utility>

namespace troupe::http_listener {

namespace {

/// A consumer that has run this long without a refusal ends the row of them.
constexpr int ticks_to_forget_refusals = 5;
/// Of the string, its control block and the pointer to them.
constexpr std::size_t kept_event_overhead_bytes = 96;

std::size_t record_bytes_of(const window_item& item) { return sizeof item + item.records.size_bytes(); }

void move_past(const window_item& item, stream_position& position) {
  if (item.what != window_item::kind::stop)
    position.set(item.partition, item.after());
}

} // namespace

bool window_item::disagrees_with(const stream_position& stream) const noexcept {
  const auto own = stream.point(partition);
  switch (what) {
  case kind::records:
  case kind::skip:
    return before.next < own.next && own.precedes_epoch(epoch);
  case kind::rewind: // the stream may have its records from after the loss
    return own.next > next && own.epoch > before.epoch;
  case kind::stop:
    return own.next > next;
  }
  return false;
}

bool stream_reader::take(client::record_batch records, std::function<void()> acknowledge, std::int64_t round) {
  if (!consumer_)
    return false;
  acknowledge_ = std::move(acknowledge);
  const auto partition = records.partition();
  const auto next = records.next_offset();
  const auto epoch = records.last_epoch();
  append({.partition = partition, .next = next, .epoch = epoch, .records = std::move(records), .round = round});
  return true;
}

bool stream_reader::take(const client::partition_notice& notice, std::int64_t round) {
  using notice_kind = client::partition_notice::kind;
  if (!consumer_)
    return false;
  window_item item{.partition = notice.partition, .next = notice.next, .epoch = notice.last_epoch, .round = round};
  switch (notice.what) {
  case notice_kind::end_of_partition:
    at_end_.insert(notice.partition);
    break;
  case notice_kind::gap:
    break;
  case notice_kind::truncated: // the leader epochs prove it
    item.what = window_item::kind::rewind;
    break;
  case notice_kind::reset:
    item.what = notice.next < notice.from ? window_item::kind::rewind : window_item::kind::skip;
    if (item.what == window_item::kind::rewind && !believes_refusal())
      return false;
    break;
  case notice_kind::stopped:
    if (notice.why == errc::permission_denied && !believes_refusal())
      return false;
    item.what = window_item::kind::stop;
    item.next = position_.at(notice.partition);
    item.error = notice.why.message();
    has_stopped_ = true;
    close_consumer();
    break;
  }
  append(std::move(item));
  return true;
}

bool stream_reader::believes_refusal() {
  ticks_since_refusal_ = 0;
  if (refusals_ >= refusals_to_believe)
    return true;
  ++refusals_;
  close_consumer();
  return false;
}

void stream_reader::close_consumer() {
  consumer_.reset();
  acknowledge_ = nullptr;
}

void stream_reader::append(window_item item) {
  item.before = position_.point(item.partition);
  if (item.next > item.before.next)
    moved_.insert(item.partition);
  move_past(item, position_);
  record_bytes_ += record_bytes_of(item);
  window_.push_back(std::move(item));
  if (window_.back().what == window_item::kind::rewind) {
    entry_item_ = end_item();
    entry_position_ = position_;
  }
}

void stream_reader::ask_for_more() {
  if (acknowledge_)
    std::exchange(acknowledge_, nullptr)();
}

void stream_reader::tick() {
  moved_.clear();
  at_end_.clear();
  if (is_refused() && ++ticks_since_refusal_ > ticks_to_forget_refusals)
    refusals_ = 0;
}

void stream_reader::drop_first_item() {
  const auto& first = window_.front();
  if (entry_item_ == first_item_) {
    move_past(first, entry_position_);
    ++entry_item_;
  }
  record_bytes_ -= record_bytes_of(first);
  event_bytes_ -= first.event_bytes;
  window_.pop_front();
  ++first_item_;
}

event_lines stream_reader::event_of(std::uint64_t number, std::size_t index, const client::received_record& record,
                                    bool is_shared) {
  auto& from = window_.at(number - first_item_);
  if (index < from.events.size() && from.events[index])
    return from.events[index];
  auto text = record_event(from.partition, record);
  if (is_shared)
    text.shrink_to_fit();
  auto lines = std::make_shared<const std::string>(std::move(text));
  if (is_shared) {
    const auto size_bytes = lines->capacity() + kept_event_overhead_bytes;
    from.events.resize(from.records.record_count());
    from.events[index] = lines;
    from.event_bytes += size_bytes;
    event_bytes_ += size_bytes;
  }
  return lines;
}

bool stream_reader::covers(const stream_position& wanted) const noexcept {
  if (has_stopped_ || !leads_to(entry_position_, wanted))
    return false;
  const auto entry = window_.begin() + static_cast<std::ptrdiff_t>(entry_item_ - first_item_);
  return std::none_of(entry, window_.end(), [&](const window_item& item) { return item.disagrees_with(wanted); });
}

} // namespace troupe::http_listener
