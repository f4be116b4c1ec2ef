#include "actors/http_listener/stream_hub.hpp"

#include "runtime/base/limits.hpp"

#include <algorithm>

namespace troupe::http_listener {

namespace {

/// A reader makes up for this much in well under a second.
constexpr double join_max_bytes = 16 * limits::mib;
constexpr int held_up_ticks_max = 4;

constexpr std::size_t window_max_bytes = limits::mib;
/// Items that all streams have passed stay this long, so that a stream that is a moment behind can still join.
constexpr std::int64_t history_rounds = 3;
/// A consumer holds about twice as much as it has delivered.
constexpr std::size_t window_cost_factor = 3;
/// Stands for the first batch of a new reader, until that arrives or the reader is this old.
constexpr std::size_t start_cost_bytes = limits::mib;
constexpr std::int64_t start_rounds = 10;
/// A younger reader keeps its streams, so that each start makes some progress.
constexpr std::int64_t protected_rounds = 2;
/// A client that has taken nothing for this long is the first to lose its place in a window.
constexpr std::int64_t stalled_rounds = 3;
/// After this long, it may also lose its stream.
constexpr std::int64_t abortable_rounds = 10;

constexpr std::size_t full_piece_bytes = 16 * limits::kib;
constexpr std::size_t piece_min_bytes = 256;
/// Well below the idle timeouts of proxies.
constexpr int heartbeat_ticks = 15;

} // namespace

// --- clients ---

stream_hub::stream_id stream_hub::add(stream_request request) {
  const auto id = ++last_id_;
  stream added{.id = id,
               .source = request.source,
               .events = {std::move(request.position), std::move(request.key), request.style, request.ids},
               .open = std::move(request.open),
               .is_allowed = std::move(request.is_allowed),
               .wait_max_bytes = join_max_bytes};
  if (!added.is_allowed())
    added.events.end();
  streams_.emplace(id, std::move(added));
  return id;
}

void stream_hub::remove(stream_id id) {
  auto& one = streams_.at(id);
  piece_bytes_ -= one.piece_bytes;
  detach(one);
  streams_.erase(id);
}

std::string stream_hub::next(stream_id id) {
  auto& one = streams_.at(id);
  piece_bytes_ -= one.piece_bytes;
  seek_reader(one);
  auto* reader = one.from != nullptr ? &one.from->reader : nullptr;
  auto piece = one.events.next(reader, reader != nullptr && one.from->streams.size() > 1, piece_max_bytes());
  if (one.events.is_ending()) {
    detach(one);
  } else if (reader != nullptr && one.events.needs_own_reader(*reader)) {
    one.wait_max_bytes = 0;
    detach(one);
    one.is_queued = true;
    queue_.push_front(id);
  } else if (reader != nullptr && one.events.item() == reader->end_item()) {
    reader->ask_for_more();
  }
  one.piece_bytes = piece.size();
  one.read_round = round_;
  piece_bytes_ += piece.size();
  if (!piece.empty())
    one.ticks_to_heartbeat = heartbeat_ticks;
  return piece;
}

/// Full pieces may take a quarter of the limit. Beyond that, each stream gets its share of another quarter.
std::size_t stream_hub::piece_max_bytes() const {
  const auto quarter_bytes = limit_bytes_ / 4;
  if (piece_bytes_ < quarter_bytes)
    return full_piece_bytes;
  return std::clamp(quarter_bytes / streams_.size(), piece_min_bytes, full_piece_bytes);
}

bool stream_hub::await(stream_id id, std::function<void()> wake) {
  auto& one = streams_.at(id);
  one.wake = std::move(wake);
  return !one.events.has_ended();
}

void stream_hub::wake(stream& one) {
  if (one.wake)
    std::exchange(one.wake, nullptr)();
}

// --- consumers ---

void stream_hub::deliver(consumer_id from, client::record_batch records, std::function<void()> acknowledge) {
  const auto found = readers_.find(from);
  if (found == readers_.end())
    return;
  auto& to = found->second;
  if (const auto offsets = records.next_offset().value() - records.first_offset().value(); offsets > 0)
    sources_.at(to.source).bytes_per_offset = static_cast<double>(records.size_bytes()) / static_cast<double>(offsets);
  trim(to, history::keep);
  if (to.reader.take(std::move(records), std::move(acknowledge), round_))
    offer_last_item(to);
}

void stream_hub::deliver(consumer_id from, const client::partition_notice& notice) {
  const auto found = readers_.find(from);
  if (found != readers_.end() && found->second.reader.take(notice, round_))
    offer_last_item(found->second);
}

/// A waiting stream for which the item has no event passes it without waking its client.
void stream_hub::offer_last_item(shared_reader& from) {
  const auto last = from.reader.end_item() - 1;
  const auto& item = from.reader.item(last);
  std::unordered_set<std::string_view> keys;
  if (std::ranges::any_of(from.streams, [](const auto& entry) { return entry.second->events.has_key(); }))
    for (const auto& record : item.records)
      if (record.key)
        keys.insert(*record.key);
  auto is_passed = false;
  for (const auto& [id, one] : from.streams)
    if (one->is_waiting() && one->events.item() == last && one->events.try_to_pass(item, keys))
      is_passed = true;
    else
      wake(*one);
  if (is_passed)
    from.reader.ask_for_more();
}

void stream_hub::replace_consumers(std::uint64_t source) {
  if (const auto found = sources_.find(source); found != sources_.end())
    for (auto* one : found->second.readers)
      one->reader.close_consumer();
  restart_consumers();
}

/// Each consumer has a new id, so that nothing arrives from its predecessor.
void stream_hub::restart_consumers() {
  std::vector<consumer_id> closed;
  for (const auto& [id, one] : readers_)
    if (one.reader.needs_consumer() && !one.streams.empty())
      closed.push_back(id);
  for (const auto id : closed) {
    auto entry = readers_.extract(id); // the reader keeps its address
    auto& [reader, source, start_round, streams] = entry.mapped();
    entry.key() = ++last_id_;
    reader.set_consumer(streams.begin()->second->open(entry.key(), reader.position()));
    readers_.insert(std::move(entry));
  }
}

// --- finding a reader ---

/// Only the first reader of a source starts at once. Further ones wait for the round, which serves many streams with
/// one.
void stream_hub::seek_reader(stream& one) {
  if (one.from != nullptr || one.is_queued || one.events.is_ending() || join_nearest(one))
    return;
  if (!sources_.contains(one.source) && queue_.empty() && reader_bytes_ < limit_bytes_)
    return start_reader(one, one.events.position());
  one.is_queued = true;
  queue_.insert(one.has_had_reader ? queue_.end() : queue_.begin(), one.id);
}

double stream_hub::bytes_ahead(std::uint64_t source, const stream_position& ahead,
                               const stream_position& behind) const {
  const auto found = sources_.find(source);
  return offsets_ahead(ahead, behind) * (found != sources_.end() ? found->second : source_state{}).bytes_per_offset;
}

bool stream_hub::join_nearest(stream& one) {
  const auto source = sources_.find(one.source);
  if (source == sources_.end())
    return false;
  const auto& position = one.events.position();
  shared_reader* nearest = nullptr;
  double nearest_bytes = 0;
  for (auto* candidate : source->second.readers) {
    const auto& reader = candidate->reader;
    const auto distance_bytes = bytes_ahead(one.source, position, reader.position());
    // What a leader refuses to a reader, it would also refuse to any stream that is ahead of it.
    const auto is_near = distance_bytes <= (reader.is_refused() ? join_max_bytes : one.wait_max_bytes);
    if (is_near && reader.covers(position) && (nearest == nullptr || distance_bytes < nearest_bytes)) {
      nearest = candidate;
      nearest_bytes = distance_bytes;
    }
  }
  if (nearest != nullptr)
    join(one, *nearest);
  return nearest != nullptr;
}

void stream_hub::start_reader(stream& one, const stream_position& start) {
  const auto id = ++last_id_;
  auto& added = readers_.emplace(id, shared_reader{stream_reader{start}, one.source, round_}).first->second;
  sources_[one.source].readers.push_back(&added);
  added.reader.set_consumer(one.open(id, start));
  reader_bytes_ += cost_bytes_of(added);
  join(one, added);
}

/// As far behind `one` as it can wait for, if that also serves some of the others.
stream_position stream_hub::start_for(const stream& one, const std::deque<stream_id>& others) const {
  auto start = one.events.position();
  for (const auto id : others) {
    const auto& other = streams_.at(id);
    if (other.source != one.source || offsets_ahead(start, other.events.position()) == 0)
      continue;
    auto earlier = earliest_of(start, other.events.position());
    auto can_wait = [&](const stream& each) {
      return bytes_ahead(one.source, each.events.position(), earlier) <= each.wait_max_bytes;
    };
    if (can_wait(one) && can_wait(other))
      start = std::move(earlier);
  }
  return start;
}

void stream_hub::serve_queue() {
  for (auto waiting = std::exchange(queue_, {}); !waiting.empty(); waiting.pop_front()) {
    auto& one = streams_.at(waiting.front());
    if (!join_nearest(one) && reader_bytes_ < limit_bytes_)
      start_reader(one, start_for(one, waiting));
    one.is_queued = one.from == nullptr;
    if (one.is_queued)
      queue_.push_back(one.id);
  }
}

/// A stream at the end of its window moves to a reader with more streams, if that is hardly behind.
void stream_hub::merge_readers(source_state& source) {
  auto& readers = source.readers;
  std::ranges::stable_sort(readers, std::greater{}, [](const auto* one) { return one->streams.size(); });
  for (auto from = readers.begin(); from != readers.end(); ++from) {
    const auto& own = (*from)->reader;
    for (auto to = readers.begin(); to != from && !(*from)->streams.empty() && !own.is_refused(); ++to) {
      const auto& other = (*to)->reader;
      if ((*to)->streams.empty() || other.is_refused() || !other.covers(own.position()))
        continue;
      for (const auto& [id, one] : std::map{(*from)->streams}) {
        const auto distance_bytes = offsets_ahead(one->events.position(), other.position()) * source.bytes_per_offset;
        if (one->events.item() == own.end_item()
            && distance_bytes <= std::min(one->wait_max_bytes, static_cast<double>(window_max_bytes)))
          join(*one, **to);
      }
    }
  }
}

void stream_hub::leave_if_held_up(stream& one) {
  const auto& reader = one.from->reader;
  auto is_beyond_end = false;
  auto is_stuck = false;
  if (one.is_waiting() && !reader.is_refused())
    for (const auto partition : partitions_ahead(one.events.position(), reader.position())) {
      is_beyond_end = is_beyond_end || reader.has_reached_end_of(partition);
      is_stuck = is_stuck || !reader.has_moved_in(partition);
    }
  one.ticks_held_up = is_beyond_end || is_stuck ? one.ticks_held_up + 1 : 0;
  const auto distance_bytes = bytes_ahead(one.source, one.events.position(), reader.position());
  const auto is_too_far = distance_bytes > 2 * join_max_bytes; // the records are larger than they were estimated to be
  if (one.ticks_held_up < held_up_ticks_max && !is_too_far)
    return;
  // Only a reader at the stream's own position gets the leader's word on it. Otherwise a nearer one may get through.
  if (!is_too_far)
    one.wait_max_bytes = is_beyond_end ? 0 : std::min(one.wait_max_bytes, distance_bytes) / 2;
  detach(one);
  wake(one);
}

void stream_hub::join(stream& one, shared_reader& to) {
  detach(one);
  one.from = &to;
  one.has_had_reader = true;
  one.events.start_at(to.reader.entry_item());
  to.streams.emplace(one.id, &one);
  wake(one);
}

void stream_hub::detach(stream& one) {
  if (one.from != nullptr)
    one.from->streams.erase(one.id);
  one.from = nullptr;
  one.ticks_held_up = 0;
}

// --- memory ---

/// Drops what every stream has passed, and beyond the size of a window, also what only the slower ones need.
void stream_hub::trim(shared_reader& from, history passed) {
  auto& reader = from.reader;
  if (reader.first_item() == reader.end_item())
    return;
  auto slowest = reader.end_item();
  std::uint64_t fastest = 0;
  for (const auto& [id, one] : from.streams) {
    slowest = std::min(slowest, one->events.item());
    fastest = std::max(fastest, one->events.item());
  }
  for (auto first = reader.first_item(); first < reader.end_item(); ++first) {
    const auto is_history = passed == history::keep && round_ - reader.item(first).round < history_rounds;
    const auto is_unused = first < slowest && !is_history;
    const auto is_too_much = first < fastest && reader.record_bytes() > window_max_bytes;
    if (!is_unused && !is_too_much)
      break;
    reader.drop_first_item();
  }
  if (slowest < reader.first_item())
    for (const auto& [id, one] : std::map{from.streams})
      if (one->events.item() < reader.first_item())
        detach(*one);
}

std::size_t stream_hub::cost_bytes_of(const shared_reader& one) const {
  if (one.reader.end_item() == 0 && round_ - one.start_round < start_rounds)
    return start_cost_bytes;
  return window_cost_factor * one.reader.record_bytes() + one.reader.event_bytes();
}

/// Also counts the memory of the others.
void stream_hub::close_unused_readers() {
  for (auto& [id, source] : sources_)
    std::erase_if(source.readers, [](const auto* one) { return one->streams.empty(); });
  std::erase_if(sources_, [](const auto& entry) { return entry.second.readers.empty(); });
  std::erase_if(readers_, [](const auto& entry) { return entry.second.streams.empty(); });
  reader_bytes_ = 0;
  for (const auto& [id, one] : readers_)
    reader_bytes_ += cost_bytes_of(one);
}

/// Until the readers take less than `target_bytes`, largest first: detaches the streams that are not at the end of the
/// window, and whose clients have taken nothing for that many rounds.
void stream_hub::detach_lagging(std::int64_t idle_rounds_min, std::size_t target_bytes) {
  if (reader_bytes_ < target_bytes)
    return;
  std::vector<shared_reader*> largest;
  for (auto& [id, one] : readers_)
    if (round_ - one.start_round >= protected_rounds)
      largest.push_back(&one);
  std::ranges::stable_sort(largest, std::greater{}, [this](const auto* one) { return cost_bytes_of(*one); });
  for (auto* from : largest) {
    if (reader_bytes_ < target_bytes)
      break;
    reader_bytes_ -= cost_bytes_of(*from);
    for (const auto& [id, one] : std::map{from->streams}) {
      const auto is_lagging = !one->is_waiting() && one->events.item() < from->reader.end_item();
      if (is_lagging && round_ - one->read_round >= idle_rounds_min)
        detach(*one);
    }
    trim(*from, history::drop);
    reader_bytes_ += cost_bytes_of(*from);
  }
  close_unused_readers();
}

/// A stream keeps the event that it is sending even without a reader. If those take too much, the streams of the
/// clients that have stalled for longest end. Above twice the limit, so do those of clients that merely read slowly.
void stream_hub::limit_unsent_events() {
  std::vector<stream*> senders;
  std::map<const std::string*, std::size_t> senders_of;
  unsent_event_bytes_ = 0;
  for (auto& [id, one] : streams_)
    if (const auto& event = one.events.unsent_event()) {
      senders.push_back(&one);
      if (++senders_of[event.get()] == 1)
        unsent_event_bytes_ += event->size();
    }
  if (unsent_event_bytes_ <= limit_bytes_)
    return;
  std::ranges::stable_sort(senders, {}, &stream::read_round);
  for (auto* one : senders) {
    const auto is_stalled = round_ - one->read_round >= abortable_rounds;
    if (senders_of.size() == 1 || unsent_event_bytes_ <= (is_stalled ? limit_bytes_ : 2 * limit_bytes_))
      break;
    const auto* event = one->events.unsent_event().get();
    if (--senders_of.at(event) == 0) {
      unsent_event_bytes_ -= event->size();
      senders_of.erase(event);
    }
    one->events.abort();
    detach(*one);
  }
}

// --- time ---

void stream_hub::balance() {
  ++round_;
  limit_unsent_events();
  for (auto& [id, source] : sources_)
    merge_readers(source);
  for (auto& [id, one] : readers_)
    trim(one, history::keep);
  close_unused_readers();
  std::erase_if(queue_, [this](stream_id id) { return !streams_.contains(id) || streams_.at(id).events.is_ending(); });
  const auto wanted_bytes = std::min(queue_.size() * start_cost_bytes, limit_bytes_ / 2);
  detach_lagging(stalled_rounds, limit_bytes_ - wanted_bytes);
  detach_lagging(0, limit_bytes_);
  serve_queue();
}

void stream_hub::end_disallowed() {
  for (auto& [id, one] : streams_)
    if (!one.events.is_ending() && !one.is_allowed()) {
      one.events.end();
      detach(one);
      wake(one);
    }
}

void stream_hub::tick() {
  end_disallowed();
  for (auto& [id, one] : streams_) {
    if (one.from != nullptr)
      leave_if_held_up(one);
    if (--one.ticks_to_heartbeat <= 0 && one.is_waiting()) {
      one.events.send_position();
      wake(one);
    }
  }
  for (auto& [id, one] : readers_)
    one.reader.tick();
  restart_consumers();
}

} // namespace troupe::http_listener
