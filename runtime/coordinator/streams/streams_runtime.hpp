// The part of a streams group that is not stored. After a failover it is derived or reported again.
#pragma once

#include "runtime/coordinator/consumer/consumer_state.hpp"
#include "runtime/coordinator/group_context.hpp"
#include "runtime/coordinator/streams/topology.hpp"

namespace troupe::coordinator {

/// The names in streams_settings::tags.
std::vector<std::string_view> tag_keys(const streams_settings& settings);

/// `group` always has a topology.
class streams_runtime {
public:
  struct offset_report {
    std::vector<wire::streams_task_offset> offsets;
    std::vector<wire::streams_task_offset> end_offsets;
  };

  const result<task_layout>& layout(const consumer_state& group, const group_context& context);
  /// Of what the assignment depends on, besides the members. 0 if the group is not ready.
  std::int64_t hash_inputs(const consumer_state& group, const group_context& context);
  /// The result has every member.
  std::map<std::string, partition_set> compute_targets(const consumer_state& group, const group_context& context);

  std::map<std::string, offset_report> reports; ///< by member
  std::int64_t first_assignment_ms = INT64_MIN; ///< the end of the initial delay
  std::optional<std::string> shutdown_requester;
  std::set<std::string> stopping_members; ///< those that the group had when it was asked to shut down
  /// Identifies the current owners to clients. Random, so that a failover does not repeat it; reset by every change.
  std::optional<std::int32_t> endpoints_epoch;

private:
  result<task_layout> layout_;
  std::int64_t catalog_version_ = -1; ///< of the layout
};

} // namespace troupe::coordinator
