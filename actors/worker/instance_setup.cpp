#include "actors/worker/instance_setup.hpp"

#include "actors/worker/registry_link.hpp"

namespace troupe::worker {

handler_settings handler_settings_of(const instance_settings& instance) {
  const auto& actor = *instance.actor;
  call_settings calls{actor.definition, instance.number, actor.cluster->clock, actor.has_changelog()};
  calls.actors = actor.actors;
  calls.schemas = schemas_for_handler(actor.schemas, actor.definition.handler_timeout_ms);
  calls.tables = instance.tables;
  calls.cluster = actor.cluster;
  calls.repartitions = actor.repartitions();
  calls.forwards = actor.forwards;
  calls.is_entity = actor.type.traits().is_entity;
  calls.homes = instance.homes;
  calls.idempotency_ms = bounded_delay(actor.type.traits().idempotency_retention).count();
  return {actor.type, std::move(calls), instance.history, actor.has_own_threads, actor.trials};
}

processor_settings instance_processor_settings(const instance_settings& instance, progress_tracker& progress,
                                               std::shared_ptr<const input_marks> marks) {
  processor_settings settings{.handler = handler_settings_of(instance), .stream = {.is_job = !instance.actor->node}};
  settings.handler.calls.marks = std::move(marks);
  if (instance.image && instance.actor->has_changelog() && !instance.actor->definition.inputs.empty())
    settings.handler.progress = &progress;
  for (const auto& topic : instance.actor->definition.inputs)
    for (const auto& input : instance.partitions)
      if (input.topic == topic)
        settings.stream.merged_inputs.push_back(input);
  // A singleton's partitions of one topic are merged only for the watermark's sake. One input does not wait for
  // forwarded records.
  if (auto& all = settings.stream.merged_inputs;
      all.size() < (instance.actor->forwards ? 3U : 2U)
      || (all.front().topic == all.back().topic && !instance.actor->type.traits().keeps_time))
    all.clear();
  return settings;
}

} // namespace troupe::worker
