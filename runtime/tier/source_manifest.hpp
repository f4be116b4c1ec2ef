// Finds a restored partition's objects again after its source has replaced and removed the manifest that was restored.
#pragma once

#include "runtime/tier/catalog.hpp"

namespace troupe::tier {

/// Completes with the source's newest manifest, without what lies above the end of `restored`.
///
/// A tiered partition gets one missing object in the place of those that the source has deleted meanwhile, so that the
/// copy reports their offsets as lost. A backup must be whole.
///
/// Error not_found if no head of the source continues `restored`; otherwise those of the store.
void load_source_manifest(objects::object_store& store, const metadata::tier_state& restored,
                          objects::completion<manifest> done);

} // namespace troupe::tier
