// Finds the folders of other partitions in which a partition's state has objects.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/tier/catalog.hpp"

namespace troupe::tier {

using folder_set = std::set<std::string>;

/// The folder of the topic that this one was restored from, or nothing. A manifest can also name the folders of that
/// topic's own sources, but a restored topic never deletes anything there.
std::string source_folder_of(const metadata::topic& restored);

/// Whether the state of the partition in `folder` may lead to other folders. If not, its manifest need not be read.
bool may_borrow(const metadata::tier_state& state, const std::string& folder);

/// Those that show without reading a page. `listed` is the manifest of `state`.
folder_set visibly_borrowed_folders(const manifest& listed, const metadata::tier_state& state,
                                    const std::string& own_folder);
/// Also those that its pages might name.
folder_set possibly_borrowed_folders(const manifest& listed, const metadata::tier_state& state,
                                     const std::string& own_folder);

/// Reads the manifest and as many pages as it takes, one at a time. A damaged page may name any folder of the manifest.
/// Fails if the manifest is damaged, or the store is unavailable. `state` has records.
void load_borrowed_folders(objects::object_store& store, const metadata::tier_state& state,
                           const std::string& own_folder, objects::completion<folder_set> done);

} // namespace troupe::tier
