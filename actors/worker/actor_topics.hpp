// The topics that an actor needs before its instances can start.
#pragma once

#include "actors/worker/placed_settings.hpp"
#include "runtime/metadata/image.hpp"

namespace troupe::worker {

struct changelog_shape {
  std::int32_t partitions = 1;
  std::int16_t replication_factor = -1;
  bool exists = false;
  bool is_repartition = false; ///< of that topic instead, once the changelog is in place
};

/// The changelog to create or grow; nothing if all is in place. The error's detail says what an operator must fix.
result<std::optional<changelog_shape>> missing_changelog(const placed_settings& actor,
                                                         const metadata::metadata_image& image);

/// Calls `done` in `self`, with an error message or an empty string.
void create_changelog(caf::event_based_actor* self, const placed_settings& actor, const changelog_shape& shape,
                      std::function<void(const std::string&)> done);

} // namespace troupe::worker
