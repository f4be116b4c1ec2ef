// Loads what the store knows of a partition.
#pragma once

#include "runtime/object_store/object_store.hpp"
#include "runtime/tier/data_object.hpp"
#include "runtime/tier/manifest.hpp"

#include <map>
#include <set>

namespace troupe::tier {

using listing = std::vector<objects::listed_object>;

/// Whether an object is missing or corrupt, as opposed to the store being unavailable.
inline bool is_damage(const error& why) { return why == errc::not_found || why == errc::corrupt; }

/// With its '/'.
inline std::string folder_of_key(const std::string& key) { return key.substr(0, key.rfind('/') + 1); }
/// The cluster_folder() in which a key or a folder lies.
inline std::string cluster_folder_of_key(const std::string& key) { return key.substr(0, key.find('/') + 1); }

void load_state(objects::object_store& store, const std::string& head_key,
                objects::completion<metadata::tier_state> done);
void load_manifest(objects::object_store& store, const std::string& key, objects::completion<manifest> done);
void load_page(objects::object_store& store, const manifest& of, const part& page, objects::completion<part_list> done);
void load_footer(objects::object_store& store, const std::string& key, const part& object,
                 objects::completion<footer> done);
/// The manifest's parts, followed by the data objects of all its pages. May call `done` before it returns.
void load_all_parts(objects::object_store& store, const manifest_ptr& of, objects::completion<part_list> done);

/// A head with all that it leads to, as far as that is readable.
struct stored_head {
  std::string key;
  metadata::tier_state state{};
  manifest_ptr listed{};
  part_list parts{};    ///< as from load_all_parts()
  std::string damage{}; ///< empty: it is whole
  /// If only data objects are missing: the first offset of the first one.
  offset missing_from = no_offset;

  std::set<std::string> keys() const;
};

/// Also looks for its data objects, but does not read them. Errors are those of the store.
void load_head(objects::object_store& store, const std::string& key, objects::completion<stored_head> done);

} // namespace troupe::tier
