#include "runtime/topology/actor_defaults.hpp"

#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/topology/builtin_plan.hpp"

namespace troupe::topology {

namespace {

/// A transaction cannot take back a line in a file or a request to a service.
bool has_results_in_topics(const metadata::actor_definition& actor, const handler_traits& traits) {
  const auto acts_outside = traits.writes_files || traits.posts_records;
  return !acts_outside || !actor.outputs.empty() || traits.acts_exactly_once;
}

void default_guarantee(metadata::actor_definition& actor, const defaults_context& context) {
  if (!actor.is_queue() && has_results_in_topics(actor, context.traits.value_or(handler_traits{})))
    actor.guarantee.default_to(metadata::actor_guarantee::exactly_once);
}

/// Each commit of a sink that rolls files ends a gzip member, and small members hardly compress.
void default_commit_interval(metadata::actor_definition& actor, const defaults_context& context) {
  constexpr std::int64_t rolling_commit_interval_ms = 1'000;
  const auto rolls_files = context.traits && context.traits->writes_files && context.traits->acts_exactly_once;
  if (rolls_files && !actor.has_commit_interval())
    actor.commit_interval_ms = rolling_commit_interval_ms;
}

void default_retries(metadata::actor_definition& actor, const defaults_context& context) {
  if (actor.is_queue() && !actor.max_attempts.is_set() && context.level >= metadata::metadata_level::failed_jobs_topics)
    actor.retry_for_ms.default_to(metadata::default_retry_for_ms);
}

void default_on_gap(metadata::actor_definition& actor, const defaults_context& context) {
  if (!actor.is_queue() && !actor.inputs.empty() && context.level >= metadata::metadata_level::stops_at_gaps)
    actor.on_gap.default_to(metadata::actor_on_gap::stop);
}

/// The rounds of a type that closes its windows in rounds wait for the earlier actors anyway.
void default_upstream_wait(metadata::actor_definition& actor, const defaults_context& context) {
  const auto traits = context.traits.value_or(handler_traits{});
  const auto depends_on_order = (!traits.is_stateless || !actor.tables.empty()) && !traits.closes_in_rounds;
  // While its program is down, it is unknown whether the type has timers.
  const auto* stored = context.stored;
  const auto has_waited =
      !context.traits && stored != nullptr && stored->type == actor.type && stored->wait_for_upstream;
  if (has_waited
      || (context.actors != nullptr && !actor.is_queue() && depends_on_order
          && may_be_overtaken(actor, traits, *context.actors)))
    actor.wait_for_upstream.default_to(true);
}

/// With the clock's time, the results of a backlog would all count in the later windows of the present.
void default_timestamps(metadata::actor_definition& actor, const defaults_context& context) {
  const auto sends_windows = context.traits && context.traits->windows_show_results;
  if (sends_windows && !actor.states_default_timestamps && context.actors != nullptr
      && is_rolled_up(actor, *context.actors))
    actor.timestamps = metadata::actor_timestamps::input;
}

/// Any stream may have records that an operator skips, which go where late ones do. One that has another use for the
/// name NAME-failed could not write them, so it keeps them only if it may have late records. A join needs no closed(),
/// so any type with state may.
void default_late_records(metadata::actor_definition& actor, const defaults_context& context) {
  const auto traits = context.traits.value_or(handler_traits{});
  const auto may_have_late_records = !traits.is_stateless && !traits.ignores_event_time && !traits.has_late_output;
  const auto is_stream = !actor.is_queue() && !actor.inputs.empty();
  const auto is_name_free =
      !metadata::names_topic(actor, metadata::owned_topic(actor.name, metadata::topic_role::failed));
  const auto needs_failed_topic = actor.dead_letter_topic.empty() && is_name_free;
  if (is_stream && (may_have_late_records || needs_failed_topic)
      && context.level >= metadata::metadata_level::late_letters)
    actor.late_records.default_to(metadata::actor_late_records::keep);
}

/// Only a format with %Z and no zone to look its names up in can have one read as UTC.
void default_unknown_zones(metadata::actor_definition& actor, const defaults_context& context) {
  auto& options = actor.options;
  const auto format = options.find("time_format");
  const auto reads_zone_names = format != options.end() && format->second.find("%Z") != std::string::npos;
  const auto has_zone = options.contains("input_time_zone") || options.contains("time_zone");
  const auto aggregates = context.traits && context.traits->windows_show_results;
  if (aggregates && reads_zone_names && !has_zone && context.level >= metadata::metadata_level::unknown_zones)
    options.try_emplace("unknown_zones", "fail");
}

/// A tombstone has no value to test. To drop it may leave a row behind, and to pass it may show a key to the wrong
/// readers, so the user must choose. An actor that has tested them as empty values goes on, because it would otherwise
/// stall.
void default_tombstones(metadata::actor_definition& actor, const defaults_context& context) {
  const auto tests_values = [](const metadata::actor_definition& one) {
    return one.options.contains("where") || one.options.contains("filter") || one.options.contains("exclude");
  };
  const auto* stored = context.stored;
  const auto has_tested = stored != nullptr && stored->type == actor.type && tests_values(*stored)
                          && !stored->options.contains("tombstones");
  if (context.traits && context.traits->sends_whole_records && tests_values(actor) && !has_tested
      && context.level >= metadata::metadata_level::kept_tombstones)
    actor.options.try_emplace("tombstones", "fail");
}

} // namespace

metadata::actor_definition with_defaults(metadata::actor_definition declared, const defaults_context& context) {
  default_guarantee(declared, context);
  default_commit_interval(declared, context);
  default_retries(declared, context);
  default_on_gap(declared, context);
  default_upstream_wait(declared, context);
  default_timestamps(declared, context);
  default_late_records(declared, context);
  default_unknown_zones(declared, context);
  default_tombstones(declared, context);
  return declared;
}

} // namespace troupe::topology
