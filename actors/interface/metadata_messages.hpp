// What everybody learns from the controller, and its handles. Code that asks it includes controller_messages.hpp.
#pragma once

#include "actors/interface/cluster_handles.hpp"
#include "actors/interface/session_messages.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/image.hpp"

#include <memory>

namespace troupe {

using controller_client = caf::typed_actor<caf::reacts_to<controller_reply>>;

/// Answers producer_id_request: an id that nobody else was given, ever.
struct producer_id_reply {
  request_tag tag;
  errc code = errc::none;
  producer_id id = no_producer_id;
};

using producer_id_client = caf::typed_actor<caf::reacts_to<producer_id_reply>>;

/// Asks for a fresh producer id (KIP-98).
struct producer_id_request {
  request_tag tag;
  producer_id_client reply_to;
};

/// The newest committed metadata. Updates arrive in order, and their deltas leave nothing out. One update may span
/// several entries of the log.
struct metadata_update {
  metadata::image_ptr image;
  std::shared_ptr<const metadata::metadata_delta> delta;
};

using metadata_subscriber = caf::typed_actor<caf::reacts_to<metadata_update>>;

/// Asks for the whole image now and for every update from then on.
struct metadata_subscription {
  metadata_subscriber subscriber;
};

/// Keeps the newest image and hands it to whoever subscribed.
using metadata_cache_actor = caf::typed_actor<caf::reacts_to<metadata_update>, caf::reacts_to<metadata_subscription>>;

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::producer_id_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::producer_id_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::metadata_update)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::metadata_subscription)
