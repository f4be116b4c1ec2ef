// Reads groups' committed offsets with any version of OffsetFetch that names topics.
#pragma once

#include "runtime/wire/offset_fetch.hpp"

#include <troupe/group_types.hpp>

namespace troupe::client {

/// Later versions of OffsetCommit and OffsetFetch identify topics by id.
constexpr wire::api_version offsets_by_name_version = 9;

/// Asks for all offsets of at least one group. Until version 7, only the first group is sent.
wire::offset_fetch_request fetch_all_offsets(const std::vector<std::string>& groups, bool require_stable);

struct fetched_offsets {
  std::string group; ///< empty until version 7
  std::int16_t error_code = 0;
  offset_map offsets{};                             ///< a partition without a commit is left out
  std::map<named_partition, std::int16_t> errors{}; ///< of the partitions whose commit is unknown

  /// The group's error, or else a partition's. Unless it is zero, `offsets` is incomplete.
  std::int16_t first_error_code() const {
    return error_code != 0 || errors.empty() ? error_code : errors.begin()->second;
  }
};

/// One entry for each group; never empty.
std::vector<fetched_offsets> offsets_in(const wire::offset_fetch_response& response);

} // namespace troupe::client
