#include "runtime/worker/intake/intake.hpp"

#include "runtime/worker/time/invariants.hpp"
#include "runtime/worker/time/time_rows.hpp"

#include <tuple>

namespace troupe::worker {

namespace {

constexpr std::size_t barriers_max = 16;
/// For this long, a record still lets those go first that have entered later and have an earlier time.
constexpr std::int64_t overtaking_max_ms = 1'000;

/// A record that is far ahead of its neighbours is not wrong if another lane is as far. They are stragglers instead.
event_instant time_against(const input_lane::item& one, const input_lane::item& other) {
  const auto own = one.time + one.lowered_by_ms;
  return own - event_time_leap_ms <= other.time + other.lowered_by_ms ? own : one.time;
}

bool goes_before(const input_lane::item& a, const input_lane::item& b) {
  return std::tuple{time_against(a, b), a.origin.input, a.origin.partition, a.origin.offset}
         < std::tuple{time_against(b, a), b.origin.input, b.origin.partition, b.origin.offset};
}

} // namespace

intake::intake(const intake_settings& settings)
    : merges_(settings.merges), needs_rounds_(settings.needs_rounds), awaits_upstream_(settings.awaits_upstream),
      max_wait_ms_(settings.max_wait_ms), peers_(settings.peers) {
  for (const auto& one : settings.partitions) {
    index_of_[one.input] = partitions_.size();
    partitions_.emplace_back(one);
  }
  forget_rounds();
}

bool intake::has_precedence() const {
  if (!precedence_)
    return false;
  const auto& lane = partitions_[precedence_->partition].lanes().front();
  return (lane.size() > 0 ? offset{lane[0].offset} : lane.read) < precedence_->end;
}

template <class Visit>
void intake::for_each_head(const Visit& visit) const {
  const auto holds_others = has_precedence();
  for (std::uint32_t number = 0; number < partitions_.size(); ++number)
    for (lane_address at{number, 0}; const auto& lane : partitions_[number].lanes()) {
      const auto is_held = holds_others && number != precedence_->partition;
      if (lane.size() > 0 && !partitions_[number].is_forwarding(lane) && !is_held)
        visit(at, lane);
      ++at.lane;
    }
}

// --- input ---

input_lanes& intake::note_delivery(const client::named_partition& input) {
  const auto index = index_of_.at(input);
  silent_since_.erase(index);
  overdue_.erase(index);
  return partitions_[index];
}

void intake::add(const client::record_batch& records) {
  auto& to = note_delivery({records.topic(), records.partition()});
  to.add(records, clock_);
  if (const auto& last = to.lanes().back();
      (to.settings().is_repartition && to.lanes().size() > 1) || (to.is_forwarding(last) && last.size() > 0))
    is_forwarding_ = true;
}

void intake::add_end(const client::named_partition& input, offset next) { note_delivery(input).add_end(next); }

void intake::truncate(const client::named_partition& input, offset next) {
  note_delivery(input).truncate(next);
  being_timed_.reset();
  forget_rounds();
}

bool intake::is_empty() const {
  return std::ranges::all_of(partitions_, [](const auto& one) { return one.position().next == one.front(); });
}

// --- the next records ---

std::optional<input_slice> intake::take(steady_instant now) {
  silence_ends_.reset();
  awaited_.reset();
  untimed_.reset();
  auto next = compare(nullptr);
  if ((next.second != nullptr || next.is_single) && partitions_.front().settings().has_time_of)
    for_each_head([this](lane_address at, const input_lane& lane) { untimed_ = lane.is_timed(0) ? untimed_ : at; });
  is_waiting_ = next.first && !untimed_;
  if (!is_waiting_ || being_timed_)
    return std::nullopt;
  const auto* within = needs_round(*next.first) ? find_barrier(next, now) : nullptr;
  if (within == nullptr && needs_round(*next.first))
    return awaits_upstream_ || is_round_behind_transaction_ ? take_ask(now) : std::nullopt;
  const auto is_complete = has_all_heads(within, now);
  // A transaction in the repartition partition is another instance's, and may hold an earlier record of the ask's key.
  if (!is_complete && awaited()->is_at_end() && !awaited()->settings().is_repartition)
    return take_ask(now);
  asks_go_at_.reset();
  if (!is_complete)
    return std::nullopt;
  is_waiting_ = false;
  if (peers_ == peer_wait::from_start)
    peers_ = peer_wait::while_forwarding;
  return cut(next, within);
}

/// After a second, an ask that is next in its lane overtakes the records that wait.
std::optional<input_slice> intake::take_ask(steady_instant now) {
  asks_go_at_ = asks_go_at_.value_or(now + overtaking_max_ms);
  std::optional<lane_address> found;
  for_each_head([&](lane_address at, const input_lane& lane) { found = lane[0].is_ask ? at : found; });
  if (!found || now < *asks_go_at_)
    return std::nullopt;
  auto slice = lane_at(*found).take(1);
  slice.lane = *found;
  return slice;
}

bool intake::is_within(const barrier* within, lane_address lane) const {
  return within == nullptr || head_of(lane).offset < within->ends[lane.partition].value();
}

intake::contest intake::compare_times(const barrier* within, const std::vector<const input_lane::item*>& held) const {
  contest found;
  const input_lane::item* first = nullptr;
  for_each_head([&](lane_address at, const input_lane& lane) {
    const auto& head = lane[0];
    if (!is_within(within, at) || std::ranges::count(held, &head) > 0)
      return;
    if (first == nullptr || goes_before(head, *first))
      found = {at, std::exchange(first, &head)};
    else if (found.second == nullptr || goes_before(head, *found.second))
      found.second = &head;
  });
  return found;
}

/// The records of one input partition can be in several lanes: an ask is not forwarded, and a rescale sends keys along
/// different routes. They are ordered as if they were in one lane.
intake::contest intake::compare(const barrier* within) const {
  for (std::vector<const input_lane::item*> held;;) {
    auto found = compare_times(within, held);
    if (!found.first || (found.second == nullptr && held.empty()))
      return found;
    const auto& earliest = head_of(*found.first);
    auto oldest = *found.first;
    for_each_head([&](lane_address at, const input_lane& lane) {
      const auto& origin = lane[0].origin;
      if (&lane[0] == &earliest || origin.input != earliest.origin.input
          || origin.partition != earliest.origin.partition || !is_within(within, at))
        return;
      found.is_single = true;
      if (origin.offset < head_of(oldest).origin.offset)
        oldest = at;
    });
    const auto& before = head_of(oldest);
    if (&before == &earliest)
      return found;
    if (before.is_ask || before.is_fast) // it takes the place of the record behind it
      return {oldest, &earliest, true};
    held.push_back(&earliest);
  }
}

/// A busy lane with older times always has a record that awaits its round, which must not starve the other lanes.
const intake::barrier* intake::find_barrier(contest& next, steady_instant now) {
  for (const auto& one : barriers_)
    if (is_covered(one.round, *next.first, head_of(*next.first)))
      return &one;
  for (const auto& one : barriers_)
    if (const auto earlier = compare(&one); earlier.first) {
      const auto& head = head_of(*earlier.first);
      if (is_covered(one.round, *earlier.first, head) && (head.is_awaited || now - one.added >= overtaking_max_ms)) {
        next = earlier;
        return &one;
      }
    }
  return nullptr;
}

bool intake::has_all_heads(const barrier* within, steady_instant now) {
  for (std::size_t index = 0; index < partitions_.size(); ++index) {
    const auto& one = partitions_[index];
    if (one.settings().forwarding_lane == 0 && one.lanes().front().size() > 0
        && !one.lanes().front().may_hide_earlier())
      continue;
    std::optional<offset> end;
    if (within != nullptr)
      end = within->ends[index];
    else if (!merges_ || one.is_at_end())
      end = one.front();
    if (!one.has_heads(end) && !leaves_out(index, now))
      awaited_ = index;
  }
  return !awaited_;
}

/// For a partition that has yet to deliver. If its reader is at its end, it is behind an open transaction.
bool intake::leaves_out(std::size_t index, steady_instant now) {
  const auto since = silent_since_.try_emplace(index, now).first->second;
  auto has_waited = [&](std::int64_t patience_ms) {
    if (now - since >= patience_ms)
      return true;
    silence_ends_ = earlier_of(silence_ends_, std::optional{since + patience_ms});
    return false;
  };
  const auto holds_up_ask = !partitions_[index].is_at_end() && has_waited(ask_patience_ms) && has_ask();
  if (!holds_up_ask && !(max_wait_ms_ && has_waited(*max_wait_ms_)))
    return false;
  if (overdue_.insert(index).second)
    newly_overdue_.push_back(partitions_[index].settings().input);
  return true;
}

input_slice intake::cut(const contest& next, const barrier* within) {
  auto& lane = lane_at(*next.first);
  const auto* end = within != nullptr ? &within->round.covers[next.first->partition] : nullptr;
  std::size_t count = 1;
  for (; count < lane.size() && !next.is_single; ++count)
    if (const auto& item = lane[count];
        !item.is_adjacent || (end != nullptr && *end <= offset{item.offset})
        || (next.second != nullptr && !(lane.is_timed(count) && goes_before(item, *next.second))))
      break;
  auto slice = lane.take(count);
  slice.lane = *next.first;
  return slice;
}

std::optional<input_slice> intake::take_forwarded() {
  for (auto left = partitions_.size(); left > 0; --left) {
    forwarding_turn_ = (forwarding_turn_ + 1) % partitions_.size();
    if (const auto& one = partitions_[forwarding_turn_];
        one.is_forwarding(one.lanes().back()) && one.lanes().back().size() > 0)
      return cut({lane_address{static_cast<std::uint32_t>(forwarding_turn_), 1}}, nullptr);
  }
  return std::nullopt;
}

std::vector<input_slice> intake::take_untimed() {
  auto slices = untimed_ ? lane_at(*untimed_).untimed() : std::vector<input_slice>{};
  being_timed_ = slices.empty() ? std::nullopt : untimed_;
  return slices;
}

void intake::add_times(const std::vector<std::optional<event_instant>>& times) {
  if (const auto lane = std::exchange(being_timed_, {}))
    for (const auto time : times)
      lane_at(*lane).add_time(time, clock_);
}

// --- rounds ---

void intake::await_peers(peer_wait when) {
  if (peers_ >= peer_wait::while_forwarding)
    peers_ = std::max(peers_, when);
}

bool intake::awaits_peers() const {
  return peers_ > peer_wait::while_forwarding || (peers_ == peer_wait::while_forwarding && is_forwarding_);
}

bool intake::awaits_peers(lane_address lane) const {
  return awaits_peers() || (peers_ == peer_wait::asks && !partitions_[lane.partition].settings().is_repartition);
}

bool intake::is_covered(const intake_round& round, lane_address lane, const input_lane::item& item) const {
  return item.offset < round.covers[lane.partition].value() && (round.awaits_peers || !awaits_peers(lane));
}

bool intake::is_round_shared() const {
  auto is_shared = false;
  for_each_head([&](lane_address at, const input_lane&) { is_shared |= awaits_peers(at); });
  return is_shared;
}

bool intake::wants_round() const {
  auto is_wanted = false;
  for_each_head([&](lane_address at, const input_lane& lane) {
    is_wanted |= needs_round(at) && !is_covered(last_round_, at, lane[lane.size() - 1]);
  });
  return is_wanted;
}

/// The ends of the last barrier cover a whole backlog, so it needs no further round.
intake_round intake::begin_round() {
  last_round_.awaits_peers = is_round_shared();
  for (std::size_t index = 0; index < partitions_.size(); ++index)
    last_round_.covers[index] = std::max({last_round_.covers[index], partitions_[index].front(),
                                          barriers_.empty() ? offset{0} : barriers_.back().ends[index]});
  return last_round_;
}

void intake::add_barrier(intake_round round, const partition_offsets& ends, steady_instant now) {
  CHECK_INSTANCE(round.covers.size() == partitions_.size(), "a round comes from begin_round()");
  std::erase_if(barriers_, [this](const barrier& one) {
    auto is_used = false;
    for_each_head([&](lane_address at, const input_lane& lane) { is_used |= is_covered(one.round, at, lane[0]); });
    return !is_used;
  });
  if (barriers_.size() == barriers_max)
    barriers_.pop_back();
  auto& added = barriers_.emplace_back(barrier{std::move(round), {}, now});
  for (const auto& one : partitions_)
    added.ends.push_back(ends.contains(one.settings().input) ? ends.at(one.settings().input) : offset{0});
}

void intake::forget_rounds() {
  barriers_.clear();
  last_round_ = {std::vector<offset>(partitions_.size(), offset{0})};
}

// --- waiting ---

bool intake::is_urgent() const {
  auto is_awaited = false;
  for_each_head([&](lane_address, const input_lane& lane) {
    is_awaited |= lane[0].is_awaited || lane[lane.size() - 1].is_awaited;
  });
  return is_awaited;
}

bool intake::has_ask() const {
  auto is_found = false;
  for_each_head([&](lane_address, const input_lane& lane) {
    for (std::size_t index = 0; index < lane.size() && !is_found; ++index)
      is_found = lane[index].is_ask;
  });
  return is_found;
}

/// A round may wait for what this instance has yet to forward, and a barrier for the end of the repartition partition.
std::vector<flow_change> intake::regulate(steady_instant now) {
  std::vector<flow_change> changes;
  for (auto& one : partitions_)
    if (auto change =
            one.regulate(now, is_waiting_ && (!awaited_ || (awaited() == &one && one.settings().is_repartition))))
      changes.push_back(std::move(*change));
  return changes;
}

std::optional<steady_instant> intake::due_at() const {
  auto due = silence_ends_;
  if (asks_go_at_ && is_urgent())
    due = earlier_of(due, asks_go_at_);
  for (const auto& one : partitions_)
    due = earlier_of(due, one.due_at());
  return due;
}

} // namespace troupe::worker
