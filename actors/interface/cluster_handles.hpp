// The handles in cluster_access. Their messages are only declared, because this header is installed.
#pragma once

#include <caf/all.hpp>

namespace troupe {

struct view_subscription;   // broker_view.hpp
struct controller_request;  // controller_messages.hpp
struct controller_reply;    // controller_messages.hpp
struct producer_id_request; // metadata_messages.hpp

/// Knows where partitions are: a node's partition manager, or the gateway to a node elsewhere.
using view_source = caf::typed_actor<caf::reacts_to<view_subscription>>;

using controller_actor = caf::typed_actor<caf::reacts_to<controller_request>>;

/// Gives producer ids away from blocks that the controller allocates.
using producer_id_actor = caf::typed_actor<caf::reacts_to<producer_id_request>, caf::reacts_to<controller_reply>>;

} // namespace troupe
