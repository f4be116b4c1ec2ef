// The configs that an actor needs before its instances can start.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"
#include "runtime/metadata/image.hpp"

namespace troupe::worker {

/// Checks that the changelog is compacted, or sets the configs of a queue's share group. Calls `done` in `self`,
/// possibly at once. After a transient error, call it again.
void require_configs(caf::event_based_actor* self, const placed_settings& actor, const metadata::metadata_image& image,
                     const std::function<void(const error&)>& done);

/// Calls `done` in `self`, with an empty string if the config is not set or cannot be read.
void read_topic_config(caf::event_based_actor* self, const placed_settings& actor, const std::string& topic,
                       std::string_view key, const std::function<void(const std::string&)>& done);

} // namespace troupe::worker
