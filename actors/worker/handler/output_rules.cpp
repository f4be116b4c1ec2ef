#include "actors/worker/handler/output_rules.hpp"

#include "actors/worker/handler/instance_time.hpp"
#include "runtime/base/cursor.hpp"
#include "runtime/record/batch_format.hpp"

namespace troupe::worker {

namespace {

/// An inherited time must still be accepted after its way to the broker, which may take this long.
constexpr std::int64_t write_margin_ms = 60'000;

/// Empty if the output has a time of its own, or is to get the clock's.
std::optional<event_instant> inherited_time(const call_state& call, const client::new_record& output,
                                            bool feeds_windows) {
  const auto given_ms = output.timestamp.value();
  if (given_ms >= 0) {
    // A copy of the record has its time, and so has the response to the call that was made for it.
    const auto is_copy = call.record != nullptr && (given_ms == call.record->timestamp() || call.progress.timer != 0);
    if (is_copy && call.settings.passes_time_on)
      return event_instant{given_ms};
    return std::nullopt;
  }
  auto cause_ms = call.record_time_ms;
  if (!cause_ms && call.settings.passes_time_on)
    cause_ms = call.timer_due_ms;
  if (cause_ms >= 0 && (feeds_windows || passes_time_on(call.settings)))
    return event_instant{*cause_ms};
  return std::nullopt;
}

void check_own_time(const topic_limits& limits, std::string_view topic, event_instant time, const call_state& call) {
  if (!limits.before_ms && !limits.after_ms)
    return;
  const auto age_ms = as_event_time(wall_now(call)) - time;
  auto refusal = [&](const char* side, std::int64_t limit_ms) {
    return refused_output{topic, "the timestamp " + std::to_string(time.value()) + " is further from the clock than "
                                     + "message.timestamp." + side + ".max.ms (" + std::to_string(limit_ms)
                                     + ") allows"};
  };
  if (limits.before_ms && age_ms > *limits.before_ms)
    throw refusal("before", *limits.before_ms);
  const auto after_ms = limits.after_ms.value_or(no_timestamp_limit_ms);
  if (-age_ms > after_ms)
    throw refusal("after", after_ms);
}

/// Of a batch with only this output. An actor's producer does not compress, so no batch with it is smaller.
std::size_t least_batch_bytes(const client::new_record& output) {
  constexpr std::size_t attributes_and_deltas_bytes = 3;
  auto with_length = [](std::size_t bytes) { return varlong_size(static_cast<std::int64_t>(bytes)) + bytes; };
  auto size_of = [&](const auto& field) { return with_length(field ? field->size() : 0); };
  auto size_bytes = attributes_and_deltas_bytes + size_of(output.key) + size_of(output.value)
                    + varlong_size(std::ssize(output.headers));
  for (const auto& header : output.headers)
    size_bytes += with_length(header.key.size()) + size_of(header.value);
  return record::position::records + with_length(size_bytes);
}

/// A record that fits only without its cause is worth more than the cause, which is its last header.
/// Returns least_batch_bytes() of what remains.
std::size_t drop_cause_that_overflows(const topic_limits& limits, client::new_record& output) {
  const auto size_bytes = least_batch_bytes(output);
  const auto overflows = limits.batch_bytes && std::cmp_greater(size_bytes, *limits.batch_bytes);
  if (!overflows || output.headers.empty() || output.headers.back().key != cause_header)
    return size_bytes;
  output.headers.pop_back();
  return least_batch_bytes(output);
}

void check_contents(const topic_limits& limits, std::string_view topic, const client::new_record& output,
                    std::size_t size_bytes) {
  if (limits.needs_key && !output.key)
    throw refused_output{topic, "it is compacted, so each record needs a key"};
  if (limits.batch_bytes && std::cmp_greater(size_bytes, *limits.batch_bytes))
    throw refused_output{topic, "the record is too large: it takes at least " + std::to_string(size_bytes)
                                    + " bytes, and max.message.bytes is " + std::to_string(*limits.batch_bytes)};
}

} // namespace

bool passes_time_on(const call_settings& settings) {
  const auto& actor = settings.definition;
  return actor.timestamps == metadata::actor_timestamps::input
         || (settings.passes_time_on && !actor.states_default_timestamps);
}

void output_rules::follow(const call_settings& settings) {
  if (!settings.actors)
    return;
  const auto& actor = settings.definition;
  if (const auto catalog = settings.actors->topics(); catalog && catalog != catalog_.lock()) {
    catalog_ = catalog;
    follow_topics(settings, *catalog);
    can_store_turns_ = catalog->image->level() >= metadata::metadata_level::cycle_turns;
  }
  if (const auto graph = settings.actors->graph(); graph && graph != graph_.lock()) {
    graph_ = graph;
    if (!settings.actors->topics()) // a test_handler, which behaves as a finalized cluster does
      can_store_turns_ = true;
    protects_windows_ = actor.timestamps != metadata::actor_timestamps::input
                        && std::ranges::any_of(graph->downstream_of(actor.name), &actor_graph::actor::may_have_windows);
    feeds_windows_ = !actor.states_default_timestamps && graph->feeds_windows(actor.name);
    const auto topics = graph->outputs_in_cycle(actor.name);
    cycle_outputs_ = {topics.begin(), topics.end()};
  }
}

void output_rules::load(const time_mark& mark) {
  turns_.load(mark.turns);
  cycling_since_ = mark.cycling_since;
  floor_ = mark.output_floor;
}

void output_rules::store(time_mark& mark, steady_instant now) {
  mark.turns = turns_.mark(now);
  mark.cycling_since = can_store_turns_ ? std::nullopt : cycling_since_;
  mark.output_floor = can_store_turns_ ? std::nullopt : floor_;
}

void output_rules::follow_topics(const call_settings& settings, const topic_catalog& catalog) {
  const auto& actor = settings.definition;
  std::int64_t inputs_after_ms = 0;
  for (const auto& topic : actor.inputs)
    if (topic != metadata::repartition_topic(actor.name) && topic != settings.replay_topic)
      inputs_after_ms =
          std::max(inputs_after_ms, catalog.likely_limits_of(topic).after_ms.value_or(no_timestamp_limit_ms));
  for (const auto& topic : actor.outputs) {
    topic_rules rules{.likely = catalog.likely_limits_of(topic), .known = catalog.known_limits_of(topic)};
    // What a broker has accepted for an input is not too far ahead here either, whatever this node's clock says.
    if (rules.likely.after_ms >= inputs_after_ms)
      rules.likely.after_ms.reset();
    topics_[topic] = rules;
  }
}

std::optional<event_instant> output_rules::time_without_turns(const call_state& call, std::string_view topic,
                                                              event_instant inherited) {
  if (cycle_outputs_.contains(topic)) {
    if (!cycling_since_)
      cycling_since_ = as_event_time(wall_now(call));
    return std::nullopt;
  }
  // A record that has come round has the clock's time. Its outputs would make those of the older records late.
  if (cycling_since_ && inherited >= *cycling_since_)
    floor_ = std::min(std::max(inherited, floor_.value_or(inherited)), as_event_time(wall_now(call)));
  return std::max(inherited, floor_.value_or(inherited));
}

std::optional<event_instant> output_rules::time_for(const call_state& call, std::string_view topic,
                                                    const topic_limits& limits, event_instant inherited) {
  if (is_late_replay(call))
    return std::nullopt;
  if (protects_windows_ && !can_store_turns_) {
    const auto time = time_without_turns(call, topic, inherited);
    if (!time)
      return std::nullopt;
    inherited = *time;
  }
  if (!limits.before_ms && !limits.after_ms) // saves reading the clock
    return inherited;
  const auto now = as_event_time(wall_now(call));
  if (limits.after_ms && inherited - now > *limits.after_ms)
    return std::nullopt;
  if (!limits.before_ms)
    return inherited;
  const auto age_max_ms = *limits.before_ms - std::min(write_margin_ms, *limits.before_ms / 2);
  if (now - inherited <= age_max_ms)
    return inherited;
  // The clock's time would make the next records of an import late, once they are young enough to keep their own.
  return protects_windows_ ? std::optional{now - age_max_ms} : std::nullopt;
}

void output_rules::apply(const call_state& call, std::string_view topic, client::new_record& output) {
  static const topic_rules unknown;
  const auto found = topics_.find(topic);
  const auto& rules = found != topics_.end() ? found->second : unknown;
  const auto size_bytes = drop_cause_that_overflows(rules.likely, output);
  check_contents(rules.known, topic, output, size_bytes);

  if (const auto inherited = inherited_time(call, output, feeds_windows_ && can_store_turns_)) {
    const auto time = time_for(call, topic, rules.likely, *inherited);
    output.timestamp = time ? timestamp_ms{time->value()} : no_timestamp;
  } else if (output.timestamp.value() >= 0) {
    // A handler's copy of its record is checked only against the limits that the record has not passed already.
    const auto is_copy = call.record != nullptr && output.timestamp.value() == call.record->timestamp();
    auto limits = rules.known;
    if (is_copy && !rules.likely.after_ms)
      limits.after_ms = no_timestamp_limit_ms;
    check_own_time(limits, topic, event_instant{output.timestamp.value()}, call);
  }
  if (can_store_turns_ && output.timestamp.value() >= 0 && cycle_outputs_.contains(topic))
    turns_.note(event_instant{output.timestamp.value()});
}

} // namespace troupe::worker
