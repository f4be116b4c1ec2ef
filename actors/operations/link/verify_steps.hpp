// The steps of `troupe link verify`.
#pragma once

#include "actors/operations/link/source_reading.hpp"
#include "actors/operations/number_text.hpp"
#include "runtime/mirror/report/overview.hpp"

#include <algorithm>

namespace troupe::operations {

struct link_difference {
  std::string kind; ///< "topic", "partitions", "config", "record", "group" or "failure"
  std::string topic;
  std::string message;
  std::int32_t partition = -1;
  offset at = no_offset;
  std::string group{};
};

/// A mirror whose source topic still exists.
struct topic_pair {
  wire::described_mirror described;
  admin_client::topic_info source{};
  admin_client::topic_info mirror{};
  described_configs source_configs{};
  described_configs mirror_configs{};
  bool follows = false; ///< it is neither paused nor promoted

  std::int64_t records = 0; ///< found equal
  std::int64_t compacted = 0;
  std::int64_t lag = 0;

  const std::string& name() const { return described.name; }
  /// Those that both sides have, and that were copied.
  std::size_t shared_partitions() const {
    return std::min({source.partitions.size(), mirror.partitions.size(), described.partitions.size()});
  }
};

/// All that the link copies besides records.
struct structure_comparison {
  wire::described_link link{};
  std::vector<topic_pair> topics{}; ///< by name
  std::vector<link_difference> differences{};
  std::vector<std::string> errors{}; ///< what could not be compared
  std::vector<std::string> notes{};
  std::int64_t groups = 0; ///< whose offsets were compared
};

struct verified_link {
  admin_client& source;
  admin_client& destination;
  std::string name;
  std::vector<std::string> topics; ///< patterns; empty: all
};

/// Repeats the comparison for a few sync rounds while it finds differences that the link may be about to remove.
result<structure_comparison> compare_structure(const verified_link& link);

/// Adds the counts to the topics, and each partition's first difference.
void compare_records(const verified_link& link, bool is_sampled, progress_sink& shown, structure_comparison& found);

} // namespace troupe::operations
