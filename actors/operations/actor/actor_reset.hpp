// Deletes an actor's state and moves its offsets. A placed actor is paused meanwhile. The name may also be that of a
// stopped cluster::run().
#pragma once

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/start_point.hpp"
#include "runtime/metadata/topic_owner.hpp"

namespace troupe::operations {

struct actor_reset {
  std::string name;
  bool is_queue = false;
  std::optional<admin_client::new_topic> changelog{};   ///< to delete and create again; empty: there is none
  std::optional<admin_client::topic_offsets> offsets{}; ///< empty: keep the committed ones
  std::string dead_letter_topic{}; ///< if the originals of its letters are read again, so that none may be replayed
  bool may_reorder = false;        ///< a key's records may be in several partitions, which are merged by time
  std::vector<std::string> warnings{};
  /// Its repartition and replay topics. Their records are copies, which a reset of the offsets makes obsolete.
  std::vector<metadata::topic_role> emptied_roles{};
  /// One with records that are not known to be the actor's, but that it could go on using; see topic_standing.
  std::optional<metadata::topic_role> unverified_role{};
  std::vector<std::string> risks{}; ///< why the result could be wrong; the user must accept that explicitly
  std::map<metadata::topic_role, topic_id> topic_ids{}; ///< of those that it deletes
};

/// Changes nothing. Without `where`, the offsets stay.
result<actor_reset> plan_actor_reset(admin_client& admin, const std::string& name,
                                     const std::optional<admin_requests::start_point>& where);
/// If it is interrupted, the actor reports lost state until the reset is repeated.
result<void> reset_actor(admin_client& admin, const actor_reset& plan);

} // namespace troupe::operations
