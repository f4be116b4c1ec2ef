// Finds the folders in the object store that the topics of a running cluster refer to.
#pragma once

#include "actors/operations/tier/backup_reader.hpp"

#include <set>
#include <troupe/admin.hpp>

namespace troupe::operations {

/// These are folders of topics, not of partitions.
struct folder_use {
  std::string own;
  /// That of the topic that it was restored from, if its manifests name it. It is the only one that it can own.
  std::set<std::string> foreign{};
  std::set<std::string> borrowed{}; ///< those in which it still needs objects, which can include its source's sources
  std::string damage{};             ///< why these may be incomplete
};

/// Of all topics, by name, from their current manifests.
result<std::map<std::string, folder_use>> find_folder_use(admin_client& admin, const std::string& cluster,
                                                          const backup_reader& reader);

} // namespace troupe::operations
