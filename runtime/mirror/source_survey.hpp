// What a link's coordinator has read from the source and from its own cluster in one round.
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/wire/describe_configs.hpp"
#include "runtime/wire/describe_links.hpp"
#include "runtime/wire/metadata.hpp"

#include <map>

namespace troupe::mirror {

using metadata::named_partition;
using offset_table = std::map<named_partition, offset>;

struct group_offset {
  offset at;
  std::string metadata{};

  bool operator==(const group_offset&) const = default;
};

struct surveyed_group {
  bool is_share_group = false;
  bool has_members = false;
  std::map<named_partition, group_offset> offsets{};
  error failure{}; ///< of the group as a whole
  std::map<named_partition, error> unreadable{};
  bool is_read = false;  ///< its coordinator has responded, so the group has no offsets for other partitions
  bool is_listed = true; ///< in this round or an earlier one; otherwise it may not exist
};

using group_table = std::map<std::string, surveyed_group>;

struct source_survey {
  std::map<std::string, wire::metadata_response::metadata_response_topic> topics{};
  std::map<std::string, wire::describe_configs_response::describe_configs_result> configs{};
  std::map<std::string, wire::described_mirror> mirrors{}; ///< what a Troupe source says of topics that exist here too
  offset_table source_ends{};
  offset_table source_stable{};
  offset_table local_ends{};
  offset_table source_starts{}; ///< this and the next: only for a failback
  offset_table local_starts{};
  /// For a failback: where the local records of the epoch end that the other cluster had last copied.
  std::map<named_partition, std::pair<leader_epoch, offset>> epoch_ends{};
  group_table source_groups{};
  group_table local_groups{};
};

inline offset offset_in(const offset_table& table, const named_partition& partition) {
  auto found = table.find(partition);
  return found == table.end() ? no_offset : found->second;
}

} // namespace troupe::mirror
