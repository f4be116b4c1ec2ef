// What a controller in a test starts from.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/metadata/records.hpp"

namespace troupe::metadata {

/// An image with nothing but the lowest metadata.version that is served. Forming the cluster raises it to the latest.
inline image_ptr lowest_served_image() {
  const std::vector<record> level{feature_level_record{std::string{metadata_version_feature},
                                                       static_cast<std::int16_t>(metadata_level::lowest_served)}};
  return apply(metadata_image::empty(), level, metadata_version{0}).value().image;
}

} // namespace troupe::metadata
