#include "runtime/worker/intake/input_lanes.hpp"

#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "runtime/worker/time/invariants.hpp"

namespace troupe::worker {

namespace {

constexpr std::size_t lane_min_bytes = 128 << 10;
constexpr std::size_t lane_max_bytes = 4 << 20;
constexpr std::size_t all_lanes_bytes = 16 << 20;
/// While its own lane is behind, an instance reads ahead for at most this long, with pauses of the same length.
constexpr std::int64_t look_ahead_ms = 500;
/// A smaller difference between a producer's clock and the node's is ordinary, and changes no order.
constexpr std::int64_t clock_tolerance_ms = 60'000;
constexpr event_instant before_all_records = event_epoch - 1;

bool is_in_input_lane(std::int64_t id, partition_id partition, const client::received_record& record) {
  auto is_forwarded = true;
  if (const auto homes = static_cast<std::int32_t>(id / 4); id % 4 < 2)
    is_forwarded = homes > 1 && record.key && home_of(*record.key, homes) != partition.value();
  else if (record.raw.header_count > 0)
    for (const auto& [name, value] : record.headers())
      if (name == ask_header && value && value->size() > ask_id_bytes)
        is_forwarded = name_hash(value->substr(ask_id_bytes + 1)) != id / 4;
  return is_forwarded == (id % 2 == 1);
}

input_lane::item lane_item_of(const lane_settings& settings, const client::received_record& record) {
  input_lane::item item{record.offset.value(),
                        event_instant{record.timestamp.value()},
                        {.lane = 0,
                         .input = settings.rank,
                         .partition = settings.input.partition.value(),
                         .offset = record.offset.value()}};
  if (settings.is_repartition && settings.forwarding_lane != 0)
    item.origin = origin_of(record.raw).value_or(record_origin{});
  if (record.raw.header_count > (item.origin.partition >= 0 && settings.is_repartition ? 2 : 0))
    for (const auto& header : record.headers()) {
      item.is_ask |= header.key == ask_header || header.key == reply_to_header;
      item.is_awaited |= item.is_ask || header.key == awaited_header;
    }
  return item;
}

input_slice slice_from(const client::record_batch& batch, client::record_batch::iterator& head, std::int64_t first) {
  while (head->offset.value() < first)
    ++head;
  return {{batch.topic(), batch.partition()}, batch, head};
}

} // namespace

std::int64_t lane_of_all_but_asks(std::string_view actor) { return 4 * name_hash(actor) + 3; }

bool is_handled_ahead(const lane_offsets& lanes, const client::received_record& forwarded) {
  const auto found = lanes.find(origin_of(forwarded.raw).value_or(record_origin{}).lane);
  return found != lanes.end() && forwarded.offset.value() < found->second;
}

bool is_covered_by_lanes(const lane_offsets& lanes, partition_id partition, const client::received_record& record) {
  return std::ranges::any_of(lanes, [&](const auto& lane) {
    return record.offset.value() < lane.second && is_in_input_lane(lane.first, partition, record);
  });
}

std::string with_lanes_up_to(const std::string& metadata, offset end) {
  auto mark = parse_input_mark(metadata);
  if (std::ranges::all_of(mark.lanes, [end](const auto& lane) { return lane.second <= end.value(); }))
    return metadata;
  for (auto& [id, next] : mark.lanes)
    next = std::min(next, end.value());
  return to_metadata(mark);
}

// --- one lane ---

void input_lane::add(const client::record_batch& batch, const client::record_batch::iterator& at, const item& next) {
  if (!next.is_adjacent && (size() == 0 || items_.back().offset < read.value())) { // its first one of this batch
    pieces_.push_back({batch, at});
    pinned_bytes_ += batch.size_bytes();
  }
  CHECK_INSTANCE(!pieces_.empty(), "an item that continues a batch follows one that is not taken");
  ++pieces_.back().items;
  items_.push_back(next);
}

/// Neither an ask's clock nor a wrong time holds up the records behind it until the other lanes have passed them.
void input_lane::add_time(std::optional<event_instant> given, std::optional<wall_instant> now) {
  if (timed_ == items_.size())
    return;
  const auto time = given.value_or(before_all_records);
  auto at = items_.begin() + static_cast<std::ptrdiff_t>(timed_);
  auto earlier = timed_++ - taken_;
  at->time = at->origin.lane == unordered_lane ? before_all_records : time;
  if (at->time < event_epoch || at->is_ask)
    return;
  at->is_fast = now && time > as_event_time(*now) + clock_tolerance_ms;
  at->is_ahead = at->is_fast;
  if (!at->is_ahead) {
    const auto first = at - static_cast<std::ptrdiff_t>(earlier);
    for (auto one = at; one != first && ((--one)->is_ahead || one->is_ask);) {
      one->time = std::min(one->time, time);
      one->is_ahead = false;
    }
  }
  if (at->is_interleaved) {
    for (; earlier > 0 && ((--at)->time > time || at->is_ask); --earlier)
      at->time = std::min(at->time, time);
    return;
  }
  for (; earlier > 0 && (--at)->is_ask; --earlier)
    at->time = std::min(at->time, time);
  if (earlier == 0)
    return;
  if (at->time > time && at->time - time > event_time_leap_ms && time >= second_last_) {
    at->lowered_by_ms = at->time - time;
    at->time = time;
  }
  second_last_ = at->time;
}

std::vector<input_slice> input_lane::untimed() const {
  std::vector<input_slice> slices;
  auto end = taken_;
  for (auto one : pieces_) {
    auto index = std::max(end, timed_);
    for (end += one.items; index < end; ++index) {
      if (slices.empty() || !items_[index].is_adjacent)
        slices.push_back(slice_from(one.batch, one.head, items_[index].offset));
      slices.back().next = offset{items_[index].offset + 1};
    }
  }
  return slices;
}

input_slice input_lane::take(std::size_t count) {
  CHECK_INSTANCE(!pieces_.empty() && count > 0 && count <= pieces_.front().items, "a slice is part of one batch");
  auto& first = pieces_.front();
  auto slice = slice_from(first.batch, first.head, items_[taken_].offset);
  taken_ += count;
  timed_ = std::max(timed_, taken_);
  slice.next = offset{items_[taken_ - 1].offset + 1};
  if (first.items -= count; first.items == 0) {
    pinned_bytes_ -= first.batch.size_bytes();
    pieces_.pop_front();
  }
  return slice;
}

/// Offsets start again after a truncation.
void input_lane::handled(offset next) {
  CHECK_INSTANCE(taken_ <= timed_ && timed_ <= items_.size(), "the taken items are among the timed ones");
  for (std::optional<std::int64_t> last;
       taken_ > 0 && items_.front().offset < next.value() && items_.front().offset > last; --taken_, --timed_) {
    last = items_.front().offset;
    items_.pop_front();
  }
}

void input_lane::drop() {
  if (size() > 0)
    read = offset{items_[taken_].offset};
  items_.resize(taken_);
  timed_ = taken_;
  pieces_.clear();
  pinned_bytes_ = 0;
}

// --- reading ---

input_lanes::input_lanes(lane_settings settings) : settings_(std::move(settings)) {
  lanes_.emplace_back(has_forwarding_lane() ? settings_.forwarding_lane - 1 : unordered_lane, front_);
  if (has_forwarding_lane())
    lanes_.emplace_back(settings_.forwarding_lane, front_);
}

void input_lanes::resume(const client::group_offset& committed) {
  committed_lanes_ = parse_input_mark(committed.metadata).lanes;
  batch_end_ = {committed.next, committed.last_epoch};
  front_ = reader_ = committed.next;
  for (auto& lane : lanes_)
    lane.read = front_;
}

void input_lanes::set_limit(std::optional<offset> limit, bool is_first_stage) {
  limit_ = limit;
  if (!has_forwarding_lane() || position().next < front_)
    return;
  lanes_.back().id = settings_.forwarding_lane;
  for (const auto& [id, next] : committed_lanes_)
    if (is_first_stage && id % 2 == 1 && offset{next} == limit)
      lanes_.back().id = id;
  lanes_.front().id = lanes_.back().id - 1;
}

bool input_lanes::is_handled(const client::received_record& record) const {
  if (settings_.is_repartition)
    return is_handled_ahead(committed_lanes_, record);
  return is_covered_by_lanes(committed_lanes_, settings_.input.partition, record);
}

input_lane& input_lanes::lane_of(const client::received_record& record, const record_origin& origin) {
  if (settings_.forwarding_lane == 0)
    return lanes_.front();
  if (!settings_.is_repartition)
    return is_in_input_lane(lanes_.back().id, settings_.input.partition, record) ? lanes_.back() : lanes_.front();
  if (const auto found = std::ranges::find(lanes_, origin.lane, &input_lane::id); found != lanes_.end())
    return *found;
  lanes_.emplace_back(origin.lane, front_).is_receiving = reader_ <= front_;
  return lanes_.back();
}

void input_lanes::add(const client::record_batch& batch, std::optional<wall_instant> now) {
  for (auto& lane : lanes_) // a few batches arrive after a pause
    lane.is_receiving = lane.read >= reader_
                        && (!is_full(lane) || reader_state_ == reader_state::paused || is_forwarding(lane)
                            || settings_.forwarding_lane == 0);
  const input_lane* previous = nullptr;
  for (auto at = batch.begin(), end = batch.end(); at != end && !is_reached(limit_, at->offset); ++at) {
    auto item = lane_item_of(settings_, *at);
    item.is_interleaved = interleaved_.contains(item.origin.input);
    auto& lane = lane_of(*at, item.origin);
    item.is_adjacent = std::exchange(previous, nullptr) == &lane;
    if (!lane.is_receiving || at->offset < lane.read || (!committed_lanes_.empty() && is_handled(*at)))
      continue;
    lane.add(batch, at, item);
    if (!settings_.has_time_of && !is_forwarding(lane))
      lane.add_time(item.time, now);
    previous = &lane;
  }
  is_at_end_ &= batch.next_offset() <= front_;
  batch_end_ = {batch.next_offset(), batch.last_epoch()};
  move_reader(batch.next_offset());
}

void input_lanes::add_end(offset next) {
  for (auto& lane : lanes_)
    lane.is_receiving = lane.read >= reader_;
  move_reader(next);
  first_end_ = first_end_.value_or(front_);
  is_at_end_ = next <= front_;
  is_looking_ahead_ = false;
}

void input_lanes::move_reader(offset next) {
  const auto readable = std::min(next, limit_.value_or(next));
  for (auto& lane : lanes_)
    if (lane.is_receiving)
      lane.read = std::max(lane.read, readable);
  if (reader_ <= front_)
    front_ = std::max(front_, readable);
  if (is_reached(limit_, front_))
    first_end_ = first_end_.value_or(front_);
  reader_ = next;
  has_read_ = true;
}

void input_lanes::truncate(offset next) {
  for (auto& lane : lanes_) {
    lane.drop();
    lane.read = std::min(lane.read, next);
  }
  for (auto& [id, handled] : committed_lanes_)
    handled = std::min(handled, next.value());
  front_ = std::min(front_, next);
  reader_ = next;
}

// --- progress ---

bool input_lanes::has_heads(std::optional<offset> end) const {
  end = earlier_of(end, limit_);
  if (settings_.is_repartition && settings_.forwarding_lane != 0
      && !is_reached(end, front_)) // it may have further lanes
    return false;
  return std::ranges::all_of(lanes_, [&](const auto& lane) {
    return (lane.may_hide_earlier() ? is_full(lane, 2) : lane.size() > 0) || is_reached(end, lane.read)
           || is_forwarding(lane);
  });
}

client::group_offset input_lanes::position() const {
  auto next = front_;
  for (const auto& lane : lanes_)
    next = std::min(next, lane.position());
  return next == batch_end_.next ? batch_end_ : client::group_offset{next};
}

lane_offsets input_lanes::lanes_ahead_of(offset next) const {
  auto ahead = committed_lanes_;
  for (const auto& lane : lanes_)
    if (settings_.forwarding_lane != 0)
      ahead[lane.id] = std::max(ahead[lane.id], lane.position().value());
  std::erase_if(ahead, [next](const auto& lane) { return lane.second <= next.value(); });
  return ahead;
}

// --- flow control ---

bool input_lanes::is_full(const input_lane& lane, std::size_t factor) const {
  return lane.size() > 1
         && factor * lane.size_bytes() >= std::clamp(all_lanes_bytes / std::max(lanes_.size(), settings_.partitions),
                                                     lane_min_bytes, lane_max_bytes);
}

bool input_lanes::can_extend_front() const {
  return !is_reached(limit_, front_)
         && (!is_full(lanes_.back()) || (settings_.is_repartition && settings_.forwarding_lane != 0));
}

std::optional<offset> input_lanes::next_to_read(steady_instant now, bool is_awaited) {
  is_looking_ahead_ &= now < look_ahead_until_ && can_extend_front();
  if (is_looking_ahead_)
    return front_;
  if (const auto& lane = lanes_[refilled_]; lane.read < front_ && lane.read == reader_ && !is_full(lane))
    return lane.read;
  auto is_congested = false;
  std::optional<offset> first;
  for (std::size_t index = 0; index < lanes_.size(); ++index) {
    const auto& lane = lanes_[index];
    is_congested |= lane.read < front_ || is_full(lane);
    if (lane.read < first.value_or(front_) && !is_full(lane, 2)) {
      first = lane.read;
      refilled_ = index;
    }
  }
  if (first || !can_extend_front())
    return first;
  if (!is_congested || is_awaited)
    return front_;
  if (!has_forwarding_lane() || (look_ahead_until_ && now < *look_ahead_until_ + look_ahead_ms))
    return std::nullopt;
  if (reader_ != front_ || !is_at_end_) { // otherwise no end would arrive to stop it
    is_looking_ahead_ = true;
    look_ahead_until_ = now + look_ahead_ms;
  }
  return front_;
}

/// The batches in flight must arrive before a seek, because a batch does not say whether it follows the previous one.
std::optional<flow_change> input_lanes::regulate(steady_instant now, bool is_awaited) {
  using enum reader_state;
  if (!has_read_ || reader_state_ == draining)
    return std::nullopt;
  const auto next = next_to_read(now, is_awaited);
  if (next ? next == reader_ && reader_state_ == reading : reader_state_ != reading)
    return std::nullopt;
  flow_change change{settings_.input, true};
  if (!next) {
    reader_state_ = paused;
  } else if (next != reader_ && reader_state_ != drained) {
    reader_state_ = draining;
    change.needs_confirmation = true;
  } else {
    reader_state_ = reading;
    change.is_paused = false;
    change.next = std::exchange(reader_, *next) != *next ? next : std::nullopt;
  }
  return change;
}

std::optional<steady_instant> input_lanes::due_at() const {
  const auto is_resting = reader_state_ == reader_state::paused || reader_state_ == reader_state::drained;
  if (!is_resting || !look_ahead_until_ || !can_extend_front())
    return std::nullopt;
  return *look_ahead_until_ + look_ahead_ms;
}

} // namespace troupe::worker
