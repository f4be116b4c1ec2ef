// Deletes one actor, with or without its state, and tells that state from a user's topic of the same name.
#pragma once

#include "actors/operations/actor/actor_reset.hpp"

namespace troupe::operations {

struct actor_deletion {
  metadata::actor_definition actor;
  bool deletes_state = false;
  // Its state. The two belong together: with only one of them, a new actor would miss inputs or apply them twice.
  std::vector<std::string> groups{};
  std::vector<std::string> topics{};
};

/// Changes nothing. Refuses to delete a topic that another actor uses, or that has records and may be a user's.
result<actor_deletion> plan_actor_deletion(admin_client& admin, const std::string& name, bool deletes_state);
/// The dry run.
result<void> check_may_delete_actor(admin_client& admin, const actor_deletion& plan);
/// The definition goes last, so an interrupted deletion leaves a paused actor, and can be repeated.
result<void> run_actor_deletion(admin_client& admin, const actor_deletion& plan);

/// Corrects a reset where the actor's commits mislead. It spares a user's NAME-changelog or NAME-repartition, and
/// includes the actor's own repartition topic. `may_keep_state` is false if the actor's type is known to keep no state.
actor_reset identify_state(admin_client& admin, actor_reset plan, bool may_keep_state);

} // namespace troupe::operations
