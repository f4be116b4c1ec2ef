// Partitions, offsets and member identities, as consumer groups and transactions use them.
#pragma once

#include "runtime/base/types.hpp"

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace troupe::client {

struct named_partition {
  std::string topic{};
  partition_id partition{};

  auto operator<=>(const named_partition&) const = default;
  /// "orders-3"
  std::string to_string() const { return topic + "-" + std::to_string(partition.value()); }
};

using partition_set = std::set<named_partition>;

struct group_offset {
  offset next = no_offset;                   ///< the first offset that has not been handled
  leader_epoch last_epoch = no_leader_epoch; ///< of the record before it, to detect truncation
  std::string metadata{};

  bool operator==(const group_offset&) const = default;
};

using offset_map = std::map<named_partition, group_offset>;

/// What the coordinator checks before it accepts a commit (Java: ConsumerGroupMetadata). With only `group_id` set, the
/// commit comes from outside the group.
struct group_identity {
  std::string group_id{};
  std::int32_t generation = -1; ///< or the member epoch
  std::string member_id{};
  std::optional<std::string> instance_id{};

  bool operator==(const group_identity&) const = default;
};

} // namespace troupe::client
