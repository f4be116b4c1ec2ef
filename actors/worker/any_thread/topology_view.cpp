#include "actors/worker/any_thread/topology_view.hpp"

#include "actors/worker/any_thread/actor_topics.hpp"

namespace troupe::worker {

namespace {

std::optional<std::int64_t> time_limit_of(std::int64_t config_ms) {
  if (config_ms == no_timestamp_limit_ms)
    return std::nullopt;
  return config_ms;
}

} // namespace

std::int32_t topic_catalog::partitions_of(const std::string& topic) const { return partition_count(*image, topic); }

topic_limits topic_catalog::likely_limits_of(const std::string& topic) const {
  const auto* found = image->find_topic(topic);
  if (found == nullptr)
    return {};
  const auto options = defaults->resolve(found->configs, image->overrides_of(node), topic);
  topic_limits limits{.batch_bytes = options.max_message_bytes, .needs_key = options.cleanup_compact};
  if (options.message_timestamp_type == metadata::timestamp_type::create_time) {
    limits.before_ms = time_limit_of(options.message_timestamp_before_max_ms);
    limits.after_ms = time_limit_of(options.message_timestamp_after_max_ms);
  }
  return limits;
}

topic_limits topic_catalog::known_limits_of(const std::string& topic) const {
  auto limits = likely_limits_of(topic);
  const auto* found = image->find_topic(topic);
  if (is_broker || found == nullptr)
    return limits;
  if (!found->configs.contains("message.timestamp.before.max.ms"))
    limits.before_ms.reset();
  if (!found->configs.contains("message.timestamp.after.max.ms"))
    limits.after_ms.reset();
  if (!found->configs.contains("max.message.bytes"))
    limits.batch_bytes.reset();
  if (!found->configs.contains("cleanup.policy"))
    limits.needs_key = false;
  return limits;
}

actor_graph::actor graph_actor_of(const metadata::actor_definition& definition,
                                  const std::optional<handler_traits>& known_traits) {
  const auto traits = known_traits.value_or(handler_traits{});
  // A join needs no closed(), so any type with state may depend on the timestamps of its input.
  const auto ignores_timestamps = traits.is_stateless || traits.ignores_event_time || traits.has_time_of;
  return {.name = definition.name,
          .inputs = definition.inputs,
          .outputs = definition.outputs,
          .is_queue = definition.is_queue(),
          .is_paused = definition.paused,
          .stamps_with_input_time = definition.timestamps == metadata::actor_timestamps::input,
          .tables = definition.wait_for_upstream ? definition.tables : std::vector<std::string>{},
          .is_singleton = definition.placement == metadata::actor_placement::singleton,
          .waits_for_upstream = definition.wait_for_upstream,
          .is_delay = traits.delays_records,
          .sends_as_calls_end = traits.sends_as_calls_end,
          .may_have_windows = !ignores_timestamps,
          .is_aggregate = traits.windows_show_results,
          .windows_by_timestamp = traits.windows_show_results && definition.options.contains("window")
                                  && !definition.options.contains("time")};
}

} // namespace troupe::worker
