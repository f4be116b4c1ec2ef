// Builds a new manifest for a tiered partition from the objects that the store still has. A damaged backup is
// dropped, so that the leader writes it again.
#pragma once

#include "actors/operations/tier/live_store.hpp"
#include "runtime/tier/catalog.hpp"

namespace troupe::operations {

struct offset_range {
  offset base;
  offset end;

  friend bool operator==(const offset_range&, const offset_range&) = default;
};

struct new_object {
  std::string key;
  bytes content{};
  std::string source{}; ///< instead: the object that it is a copy of
};

struct repair_plan {
  std::string cause;                ///< what is wrong now
  std::vector<offset_range> lost{}; ///< consumers will skip them
  /// Above the old end: a newer head, on which `troupe tier attach` then decides.
  offset newer_end = no_offset;
  /// To be committed. It ends where the leader's log has the rest, if that is lower or `raises_end`.
  metadata::tier_state state{};
  std::vector<new_object> objects{};     ///< to be stored before
  std::vector<std::string> dead_heads{}; ///< to be removed afterwards
  bool raises_end = false;               ///< up to where the leader's log starts
};

/// Nothing if the partition needs no repair. `seed` makes the new keys unique. The `damaged` objects count as missing.
result<std::optional<repair_plan>> plan_repair(objects::object_store& store, const std::string& folder,
                                               const live_partition& partition, metadata::writer_token writer,
                                               std::uint64_t seed, timestamp_ms now,
                                               const std::set<std::string>& damaged = {});

} // namespace troupe::operations
