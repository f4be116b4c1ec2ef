// The topics into which Troupe copies records by itself: NAME-failed, NAME-replay and GROUP-failed. A copy is no more
// public than its original.
#pragma once

#include "runtime/metadata/image.hpp"

namespace troupe::metadata {

/// The inputs of the actor whose NAME-failed or NAME-replay has these configs, as views into `image`. Empty if that
/// actor has no definition, and nothing for any other topic.
std::optional<std::vector<std::string_view>> inputs_copied_into(const metadata_image& image,
                                                                const config_overrides& configs);

/// The configs of a new topic. If it takes copies from a topic that stays out of the object store, so does it.
config_overrides with_uploads_of_originals(const metadata_image& image, config_overrides configs);

} // namespace troupe::metadata
