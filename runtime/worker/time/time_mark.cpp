#include "runtime/worker/time/time_mark.hpp"

namespace troupe::worker {

namespace {

template <class Instant>
std::optional<Instant> time_in_word(std::int64_t word) {
  if (word == 0)
    return std::nullopt;
  return Instant{word};
}

template <class Instant>
std::int64_t word_for(std::optional<Instant> time) {
  return to_ms(time).value_or(0);
}

} // namespace

time_mark time_mark_of(const input_mark& words) {
  time_mark time{.latest = time_in_word<event_instant>(words.seen),
                 .leap = time_in_word<event_instant>(words.leap),
                 .lone_while = time_in_word<event_instant>(words.lone),
                 .closed_until = time_in_word<event_instant>(words.closed),
                 .close_request = time_in_word<event_instant>(words.close),
                 .has_record_events = words.events != 0,
                 .is_shared = words.shared != 0,
                 .source_reached = time_in_word<wall_instant>(words.reached),
                 .held_since = time_in_word<wall_instant>(words.held),
                 .committed_at = time_in_word<wall_instant>(words.held_at),
                 .dropped_late_records = words.dropped,
                 .dropped_epoch = words.dropped_epoch,
                 .is_direct = words.direct != 0,
                 .cycling_since = time_in_word<event_instant>(words.cycled),
                 .output_floor = time_in_word<event_instant>(words.floor)};
  if (words.open_end != 0)
    time.next_window = {event_instant{words.open_start}, event_instant{words.open_end}};
  return time;
}

void store_time_mark(const time_mark& time, input_mark& words) {
  words.seen = word_for(time.latest);
  words.leap = word_for(time.leap);
  words.lone = word_for(time.lone_while);
  words.closed = word_for(time.closed_until);
  words.close = word_for(time.close_request);
  words.open_start = time.next_window ? time.next_window->start.value() : 0;
  words.open_end = time.next_window ? time.next_window->end.value() : 0;
  words.events = time.has_record_events ? 1 : 0;
  words.shared = time.is_shared ? 1 : 0;
  words.reached = word_for(time.source_reached);
  words.held = word_for(time.held_since);
  words.held_at = word_for(time.committed_at);
  words.dropped = time.dropped_late_records;
  words.dropped_epoch = time.dropped_epoch;
  words.direct = time.is_direct ? 1 : 0;
  words.cycled = word_for(time.cycling_since);
  words.floor = word_for(time.output_floor);
}

std::optional<event_instant> latest_event_time(const input_mark& words) {
  return time_in_word<event_instant>(std::max(words.seen, words.time));
}

void forget_event_times(input_mark& words) {
  words.time = 0;
  words.seen = 0;
  words.leap = 0;
  words.closed = 0;
  words.shared = 0;
  words.cycled = 0;
  words.floor = 0;
}

} // namespace troupe::worker
