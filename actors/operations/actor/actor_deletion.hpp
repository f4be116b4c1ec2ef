// Deletes one actor, with or without its state.
#pragma once

#include "actors/operations/actor/actor_reset.hpp"

namespace troupe::operations {

struct actor_deletion {
  metadata::actor_definition actor;
  bool deletes_state = false;
  // Its state. The two belong together: with only one of them, a new actor would miss inputs or apply them twice.
  std::vector<std::string> groups{};
  std::vector<std::string> topics{};
  std::vector<std::string> unowned_topics{}; ///< these have the names of its topics, and always stay
  bool is_forced = false;                    ///< it is deleted even if its retire() fails
};

/// Changes nothing. Refuses to delete a topic that another actor or a share group uses.
result<actor_deletion> plan_actor_deletion(admin_client& admin, const std::string& name, bool deletes_state);
/// The dry run.
result<void> check_may_delete_actor(admin_client& admin, const actor_deletion& plan);
/// The definition goes last, so an interrupted deletion leaves a paused actor, and can be repeated.
/// Returns why retire() has failed in a forced deletion, or else empty text.
result<std::string> run_actor_deletion(admin_client& admin, const actor_deletion& plan);

/// The last step of a deletion with state. A later queue of this name reads the jobs again, so the dead letters of a
/// queue are dismissed first, if the user may replay them.
result<void> delete_actor_and_offsets(admin_client& admin, const std::string& name);

} // namespace troupe::operations
