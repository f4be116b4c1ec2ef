// Checks the objects of one partition against its head.
#pragma once

#include "actors/operations/tier/backup_reader.hpp"

#include <set>

namespace troupe::operations {

struct object_damage {
  std::string key;
  bool is_missing = false;
  offset base = no_offset; ///< no_offset: the head is unreadable, so the offsets are unknown
  offset end = no_offset;
  std::string message{};
  offset object_base = base; ///< lower than `base` if that is of a later block in the object
};

struct partition_check {
  metadata::tier_state state{}; ///< unused if there is no head
  std::vector<object_damage> damage{};
  std::vector<objects::listed_object> own_objects{};
  std::set<std::string> referenced{}; ///< keys, also in the folders of its sources
  std::uint64_t data_objects = 0;
  std::vector<tier::stored_head> other_heads{};
};

struct check_options {
  bool is_full = false; ///< also download and verify every batch
  std::size_t threads = 1;
};

/// An object counts as missing only if a head that was read afterwards still refers to it. Errors are those of the
/// store.
result<partition_check> check_partition(objects::object_store& store, const std::string& folder,
                                        const check_options& options);

} // namespace troupe::operations
