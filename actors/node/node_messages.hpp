// The interface of a node's root actor.
#pragma once

#include "actors/broker/broker.hpp"

namespace troupe {

/// Ends the node in order. Later ones change nothing.
struct stop_node {};

using node_supervisor_actor =
    broker_parent::extend<caf::reacts_to<metadata_update>, caf::reacts_to<quorum_leader>, caf::reacts_to<stop_node>,
                          caf::reacts_to<controller_reply>, caf::replies_to<find_child>::with<caf::strong_actor_ptr>>;

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::stop_node)
