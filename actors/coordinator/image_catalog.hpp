// Shows a metadata image to the pure cores of groups.
#pragma once

#include "runtime/coordinator/cluster_catalog.hpp"
#include "runtime/metadata/image.hpp"

namespace troupe {

coordinator::catalog_ptr catalog_of(metadata::image_ptr image);

/// False if the delta changes nothing that a catalog shows, as with new leaders or ISRs.
bool is_outdated(const coordinator::cluster_catalog& catalog, const metadata::metadata_image& image,
                 const metadata::metadata_delta& delta);

} // namespace troupe
