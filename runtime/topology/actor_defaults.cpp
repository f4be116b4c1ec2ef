#include "runtime/topology/actor_defaults.hpp"

#include "runtime/metadata/configs/share_config.hpp"

namespace troupe::topology {

namespace {

/// A transaction cannot take back a line in a file or a request to a service.
bool has_results_in_topics(const metadata::actor_definition& actor, const handler_traits& traits) {
  const auto acts_outside = traits.writes_files || traits.posts_records;
  return !acts_outside || !actor.outputs.empty();
}

void default_guarantee(metadata::actor_definition& actor, const defaults_context& context) {
  if (!actor.is_queue() && has_results_in_topics(actor, context.traits.value_or(handler_traits{})))
    actor.guarantee.default_to(metadata::actor_guarantee::exactly_once);
}

void default_retries(metadata::actor_definition& actor, const defaults_context& context) {
  if (actor.is_queue() && !actor.max_attempts.is_set() && context.level >= metadata::metadata_level::failed_jobs_topics)
    actor.retry_for_ms.default_to(metadata::default_retry_for_ms);
}

void default_on_gap(metadata::actor_definition& actor, const defaults_context& context) {
  if (!actor.is_queue() && !actor.inputs.empty() && context.level >= metadata::metadata_level::stops_at_gaps)
    actor.on_gap.default_to(metadata::actor_on_gap::stop);
}

} // namespace

metadata::actor_definition with_defaults(metadata::actor_definition declared, const defaults_context& context) {
  default_guarantee(declared, context);
  default_retries(declared, context);
  default_on_gap(declared, context);
  return declared;
}

} // namespace troupe::topology
