// Loads what the store knows of a partition.
#pragma once

#include "runtime/object_store/object_store.hpp"
#include "runtime/tier/manifest.hpp"

namespace troupe::tier {

/// The state in the highest head; an unused one if there is none.
void load_newest_head(objects::object_store& store, const std::string& folder,
                      objects::completion<metadata::tier_state> done);
void load_manifest(objects::object_store& store, const std::string& key, objects::completion<manifest> done);
void load_page(objects::object_store& store, const manifest& of, const part& page, objects::completion<part_list> done);
/// The manifest's parts, followed by the data objects of all its pages. May call `done` before it returns.
void load_all_parts(objects::object_store& store, const manifest_ptr& of, objects::completion<part_list> done);

} // namespace troupe::tier
