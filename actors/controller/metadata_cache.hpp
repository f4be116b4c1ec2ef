// Keeps the newest metadata image and hands it, then every update in order, to whoever subscribed.
//
// Each image has its own copy of the topics that changed, megabytes for a large one. So only a few updates wait in a
// subscriber's mailbox. A subscriber that is further behind gets the newest image next, with the merged delta.
#pragma once

#include "actors/interface/metadata_messages.hpp"

#include <functional>
#include <map>
#include <vector>

namespace troupe {

struct metadata_cache_state {
  static inline const char* name = "metadata_cache";

  metadata_cache_state() = default; // no aggregate: CAF would pass itself as the first member

  metadata::image_ptr image; ///< null until the controller has read its log
  std::vector<metadata_subscriber> subscribers;

  struct backlog {
    std::size_t in_flight = 0;
    std::shared_ptr<const metadata::metadata_delta> delta; ///< from the last update in flight to `image`; null: none
  };
  std::map<caf::actor_id, backlog> backlogs;
};

metadata_cache_actor::behavior_type metadata_cache(metadata_cache_actor::stateful_pointer<metadata_cache_state> self);
/// `observe` sees each update before any subscriber does.
metadata_cache_actor::behavior_type
observed_metadata_cache(metadata_cache_actor::stateful_pointer<metadata_cache_state> self,
                        const std::function<void(const metadata_update&)>& observe);

} // namespace troupe
