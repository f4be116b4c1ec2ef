#include "actors/worker/handler/event_observer.hpp"

#include "actors/worker/handler/request_calls.hpp"
#include "runtime/worker/intake/record_origin.hpp"
#include "runtime/worker/placement/homes.hpp"

namespace troupe::worker {

namespace {

std::size_t partition_hash_of(const message& input) {
  return std::hash<std::string_view>{}(input.topic()) + static_cast<std::size_t>(input.partition());
}

} // namespace

void event_observer::adopt(troupe::detail::any_handler& handler, const handler_traits& traits) {
  handler_ = &handler;
  counts_at_source_ = traits.closes_in_rounds;
  const auto& settings = state_.settings;
  const auto is_shared = settings.homes > 1 && has_forwarded(state_.stores);
  time_.event_time.start({.closes_in_rounds = traits.closes_in_rounds,
                          .has_time_of = traits.has_time_of,
                          .takes_windows = handler.has_closed() && !traits.ignores_event_time,
                          .has_repartition_topic = settings.has_repartition_topic(),
                          .repartitions = settings.repartitions,
                          .merges_forwarded = settings.merges_forwarded},
                         is_shared, wall_now(state_));
  state_.stores.accept();
}

void event_observer::note_read(const message& input) {
  if (time_.tables.is_used() || state_.settings.has_repartition_topic() || state_.takes_windows)
    time_.event_time.note_read(partition_hash_of(input), input.offset(), input.key());
}

event_instant event_observer::advance_to(const message& input, arrival kind) {
  counted_time_.reset();
  // Before time_of(), which may fail.
  state_.progress.is_ask.store(kind == arrival::ask && ask_id(state_, input), std::memory_order_relaxed);
  const event_instant time{handler_->time_of(input)};
  const auto is_ask = expects_reply(kind);
  const auto are_events_asks = time_.tables.are_events_asks();
  // An ask has its caller's clock, so it is no event until end_record() finds that the handler has made it one.
  const auto has_callers_time = is_ask && time.value() == input.timestamp();
  if (has_callers_time && !are_events_asks)
    return time;
  note_event(input, time, is_ask && are_events_asks);
  state_.stores.accept(); // the watermark stays moved if the call is rolled back
  return time;
}

void event_observer::count_forwarded(const message& input, arrival kind) {
  const auto is_first_read = !state_.has_come_back && kind != arrival::replayed_row;
  if (!counts_at_source_ || !is_first_read || state_.progress.is_ask)
    return;
  const watermark::record record{.time = event_instant{handler_->time_of(input)},
                                 .source = {.partition = partition_hash_of(input)},
                                 .is_forwarded = true};
  time_.event_time.advance(record, wall_now(state_), next_time_);
}

void event_observer::end_record(arrival kind) {
  if (!time_.call.is_event || !state_.record_time_ms || state_.record == nullptr)
    return;
  time_.event_time.note_record_event();
  // advance_to() has left out an ask, and the first record that uses event time has found no watermark.
  if (expects_reply(kind) || !counted_time_)
    note_event(*state_.record, event_instant{*state_.record_time_ms}, expects_reply(kind));
}

void event_observer::end_row() {
  const auto is_result = state_.record != nullptr;
  if (is_result && time_.call.is_event)
    time_.event_time.note_result_event(event_instant{state_.record->timestamp()});
}

void event_observer::note_event(const message& input, event_instant time, bool is_ask) {
  if (!time_.tables.is_used() && !state_.settings.has_repartition_topic())
    return;
  const watermark::record record{
      .time = time,
      .source = {.partition = partition_hash_of(input), .has_come_back = state_.has_come_back},
      .is_ask = is_ask,
      .has_counted = state_.has_come_back && counts_at_source_ && origin_of(batch_cursor::record_of(input))};
  if (time_.event_time.advance(record, wall_now(state_), next_time_))
    counted_time_ = time;
}

} // namespace troupe::worker
