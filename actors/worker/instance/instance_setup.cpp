#include "actors/worker/instance/instance_setup.hpp"

#include "actors/worker/any_thread/actor_topics.hpp"
#include "actors/worker/any_thread/input_progress.hpp"

namespace troupe::worker {

namespace {

constexpr std::int64_t transaction_margin_ms = 15'000;
constexpr std::int64_t transaction_timeout_max_ms = 900'000; // the default of transaction.max.timeout.ms

/// `inputs` counts the instance's partitions, without those of the repartition and replay topics.
peer_wait peer_wait_of(const instance_settings& instance, std::size_t inputs) {
  const auto& actor = *instance.actor;
  if (!actor.has_lanes())
    return peer_wait::never;
  if (actor.repartitions())
    return actor.type.traits().ignores_order || (instance.homes == 1 && inputs == 1) ? peer_wait::asks
                                                                                     : peer_wait::always;
  for (const auto image = instance.image(); const auto& topic : actor.definition.inputs)
    if (topic != actor.replay_topic && partition_count(*image, topic) != instance.homes)
      return peer_wait::always;
  return inputs > 1 ? peer_wait::from_start : peer_wait::while_forwarding;
}

} // namespace

std::int64_t transaction_timeout_of(const placed_settings& actor) {
  auto timeout_ms = transaction_margin_ms;
  if (actor.is_exactly_once() || actor.forwards) // the transaction is open while the handler runs
    timeout_ms += actor.definition.handler_timeout_ms + actor.definition.commit_interval_ms;
  return std::min(timeout_ms, transaction_timeout_max_ms);
}

std::shared_ptr<intake> make_intake(const instance_settings& instance) {
  const auto& actor = *instance.actor;
  const auto& topics = actor.definition.inputs;
  const auto& traits = actor.type.traits();
  intake_settings settings;
  for (std::size_t rank = 0; rank < topics.size(); ++rank)
    for (const auto& input : instance.partitions)
      if (input.topic == topics[rank])
        settings.partitions.push_back(
            {.input = input,
             .rank = static_cast<std::uint8_t>(rank),
             .is_repartition = actor.has_repartition_topic() && rank + 1 == topics.size(),
             .forwarding_lane = actor.has_lanes() ? forwarding_lane_of(actor, instance.homes) : 0,
             .has_time_of = traits.has_time_of && !traits.ignores_order,
             .partitions = instance.partitions.size()});
  auto is_input = [&](const lane_settings& one) {
    return !one.is_repartition && one.input.topic != actor.replay_topic;
  };
  const auto inputs = static_cast<std::size_t>(std::ranges::count_if(settings.partitions, is_input));
  const auto has_several_topics = topics.size() > (actor.replay_topic.empty() ? 1U : 2U);
  settings.merges = !actor.has_lanes() && (inputs > 1 || actor.repartitions());
  settings.awaits_upstream = actor.definition.wait_for_upstream;
  // A single partition has its order already, so only its timers wait for the earlier actors.
  const auto needs_order = settings.awaits_upstream || (actor.has_changelog() && !actor.repartitions());
  settings.needs_rounds = instance.image && (!instance.tables.empty() || (inputs > 1 && needs_order));
  settings.max_wait_ms = actor.definition.wait_limit_ms();
  settings.peers = peer_wait_of(instance, inputs);
  // A reset of some keys needs the intake to put their inputs first.
  const auto may_get_repeats = !actor.replay_topic.empty() && may_store_by_key(traits);
  const auto is_needed =
      actor.has_repartition_topic() || may_get_repeats || settings.needs_rounds || (has_several_topics && inputs > 1);
  return is_needed && !settings.partitions.empty() ? std::make_shared<intake>(settings) : nullptr;
}

handler_settings stream_handler_settings(const instance_settings& instance, progress_tracker& progress,
                                         std::shared_ptr<const input_marks> marks) {
  auto settings = handler_settings_of(instance);
  settings.calls.marks = std::move(marks);
  if (instance.image
      && (instance.actor->has_changelog() || !instance.tables.empty() || instance.actor->definition.wait_for_upstream))
    settings.progress = &progress;
  return settings;
}

} // namespace troupe::worker
