#include "actors/http_listener/stream_hub.hpp"

#include "runtime/base/limits.hpp"

#include <algorithm>
#include <unordered_set>

#include <nlohmann/json.hpp>

namespace troupe::http_listener {

namespace {

constexpr std::size_t piece_bytes = 16 * limits::kib;
constexpr std::size_t window_max_bytes = limits::mib;
/// A consumer holds about twice as much as it has delivered.
constexpr std::size_t window_cost_factor = 3;
/// Stands for the first batch of a new reader, until that arrives or the reader is this old.
constexpr std::size_t start_cost_bytes = limits::mib;
constexpr int start_age = 10;
/// A younger reader is not closed, so that each start makes some progress.
constexpr int closable_age = 2;
/// Well below the idle timeouts of proxies.
constexpr int heartbeat_ticks = 15;

std::string named_event(const std::string& name, const nlohmann::ordered_json& data) {
  return "event: " + name + "\ndata: " + data.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n';
}

/// An event without data only moves the client's Last-Event-ID.
void append_with_id(const stream_position& position, std::string_view lines, std::string& out) {
  append_event_id(position, out.append("id: "));
  out.append(1, '\n').append(lines).append(1, '\n');
}

} // namespace

std::size_t stream_hub::reader::cost_bytes() const noexcept {
  return end_item() == 0 && age < start_age ? start_cost_bytes : window_cost_factor * window_bytes;
}

stream_hub::stream_id stream_hub::add(stream_request request) {
  streams_.emplace(++last_id_, stream{std::move(request)});
  return last_id_;
}

void stream_hub::remove(stream_id id) {
  detach(streams_.at(id));
  streams_.erase(id);
}

std::string stream_hub::next(stream_id id) {
  auto& one = streams_.at(id);
  std::string piece;
  if (one.has_ended)
    return piece;
  if (one.ticks_to_heartbeat <= 0)
    append_with_id(one.position, "retry: 1000\n", piece);
  if (one.reader == 0 && !one.is_queued && !attach(one, queue_.empty())) {
    one.is_queued = true;
    queue_.insert(one.has_had_reader ? queue_.end() : queue_.begin(), id);
  }
  if (one.reader != 0)
    read(one, piece);
  one.is_waiting = piece.empty();
  if (!piece.empty())
    one.ticks_to_heartbeat = heartbeat_ticks;
  return piece;
}

bool stream_hub::await(stream_id id, std::function<void()> wake) {
  auto& one = streams_.at(id);
  one.wake = std::move(wake);
  return !one.has_ended;
}

void stream_hub::wake(stream& one) {
  if (one.wake)
    std::exchange(one.wake, nullptr)();
}

bool stream_hub::attach(stream& one, bool may_start) {
  auto found = std::ranges::find_if(readers_, [&](const auto& entry) {
    return entry.second.user == one.user && entry.second.position == one.position && !entry.second.has_stopped;
  });
  if (found == readers_.end()) {
    if (!may_start || used_bytes_ >= limit_bytes_)
      return false;
    const auto id = ++last_id_;
    found = readers_.emplace(id, reader{one.user, one.position, one.open(id, one.position)}).first;
    used_bytes_ += found->second.cost_bytes();
  }
  join(one, found->first);
  return true;
}

void stream_hub::join(stream& one, reader_id to) {
  detach(one);
  auto& joined = readers_.at(one.reader = to);
  one.item = joined.end_item();
  one.has_had_reader = true;
  joined.streams.insert(&one);
  wake(one);
}

void stream_hub::detach(stream& one) {
  if (one.reader != 0)
    readers_.at(std::exchange(one.reader, 0)).streams.erase(&one);
  one.record.reset();
}

void stream_hub::read(stream& one, std::string& piece) {
  auto& from = readers_.at(one.reader);
  while (one.item < from.end_item() && !one.has_ended) {
    const auto& item = from.window[one.item - from.first_item];
    for (auto& record = one.record ? *one.record : one.record.emplace(item.records.begin());
         record != item.records.end(); ++record) {
      if (piece.size() >= piece_bytes)
        return;
      one.position.set(item.partition, record->offset + 1);
      if (!one.key || record->key == *one.key)
        append_record_event(one.position, item.partition, *record, piece);
    }
    one.record.reset();
    ++one.item;
    one.has_ended = item.next == no_offset;
    if (!one.has_ended)
      one.position.set(item.partition, item.next);
    if (!item.event.empty())
      append_with_id(one.position, item.event, piece);
  }
  if (from.acknowledge)
    std::exchange(from.acknowledge, nullptr)();
}

void stream_hub::deliver(reader_id to, client::record_batch records, std::function<void()> acknowledge) {
  if (auto found = readers_.find(to); found != readers_.end()) {
    found->second.acknowledge = std::move(acknowledge);
    append(found->second, {records.partition(), records.next_offset(), std::move(records)});
  }
}

void stream_hub::deliver(reader_id to, const client::partition_notice& notice) {
  using enum client::partition_notice::kind;
  window_item item{notice.partition, notice.what == stopped ? no_offset : notice.next};
  const auto partition = notice.partition.value();
  if (notice.what == stopped)
    item.event = named_event("stopped", {{"partition", partition}, {"error", notice.why.message()}});
  else if (notice.what == reset || notice.what == truncated)
    item.event =
        named_event("reset", {{"partition", partition}, {"from", notice.from.value()}, {"to", notice.next.value()}});
  if (auto found = readers_.find(to); found != readers_.end())
    append(found->second, std::move(item));
}

void stream_hub::append(reader& to, window_item item) {
  trim(to);
  if (item.next == no_offset)
    to.has_stopped = true;
  else
    to.position.set(item.partition, item.next);
  to.window_bytes += to.window.emplace_back(std::move(item)).size_bytes();
  offer_last_item(to);
}

/// A waiting stream whose key is not in the item passes it without reading its records.
void stream_hub::offer_last_item(reader& from) {
  const auto& item = from.window.back();
  std::unordered_set<std::string_view> keys;
  if (std::ranges::any_of(from.streams, [](const auto* one) { return one->key.has_value(); }))
    for (const auto& record : item.records)
      if (record.key)
        keys.insert(*record.key);
  auto is_passed = false;
  for (auto* one : from.streams)
    if (one->key && one->is_waiting && one->item + 1 == from.end_item() && item.event.empty()
        && !keys.contains(*one->key)) {
      ++one->item;
      one->position.set(item.partition, item.next);
      is_passed = true;
    } else {
      wake(*one);
    }
  if (is_passed && from.acknowledge)
    std::exchange(from.acknowledge, nullptr)();
}

/// Drops what every stream has passed, and beyond the size of a window, also what only the slower ones need.
void stream_hub::trim(reader& from) {
  if (from.window.empty())
    return;
  auto slowest = from.end_item();
  std::uint64_t fastest = 0;
  for (const auto* one : from.streams) {
    slowest = std::min(slowest, one->item);
    fastest = std::max(fastest, one->item);
  }
  while (from.first_item < slowest || (from.first_item < fastest && from.window_bytes > window_max_bytes)) {
    from.window_bytes -= from.window.front().size_bytes();
    from.window.pop_front();
    ++from.first_item;
  }
  if (slowest < from.first_item)
    for (auto* one : std::set{from.streams})
      if (one->item < from.first_item)
        detach(*one);
}

void stream_hub::merge_readers() {
  std::map<std::pair<std::uint64_t, stream_position>, reader_id> oldest;
  for (auto& [id, from] : readers_) {
    const auto to = from.has_stopped ? id : oldest.try_emplace({from.user, from.position}, id).first->second;
    if (to != id)
      for (auto* one : std::set{from.streams})
        if (one->item == from.end_item())
          join(*one, to);
  }
}

void stream_hub::balance() {
  merge_readers();
  used_bytes_ = 0;
  for (auto& [id, from] : readers_) {
    ++from.age;
    trim(from);
    used_bytes_ += from.cost_bytes();
  }
  for (auto next = readers_.begin(); next != readers_.end();) {
    auto& from = next->second;
    if (used_bytes_ >= limit_bytes_ && from.age >= closable_age
        && std::ranges::none_of(from.streams, &stream::is_waiting))
      while (!from.streams.empty())
        detach(**from.streams.begin());
    used_bytes_ -= from.streams.empty() ? from.cost_bytes() : 0;
    next = from.streams.empty() ? readers_.erase(next) : std::next(next);
  }
  for (const auto id : std::exchange(queue_, {}))
    if (auto found = streams_.find(id); found != streams_.end()) {
      found->second.is_queued = !attach(found->second, true);
      if (found->second.is_queued)
        queue_.push_back(id);
    }
}

void stream_hub::tick() {
  for (auto& [id, one] : streams_) {
    one.has_ended = one.has_ended || !one.is_allowed();
    if (--one.ticks_to_heartbeat <= 0 || one.has_ended)
      wake(one);
  }
}

} // namespace troupe::http_listener
