// Changes to the offsets of a consumer group or a share group, for the command line and the console.
#pragma once

#include "actors/admin_client/start_point.hpp"
#include "actors/operations/discards.hpp"

#include <variant>

namespace troupe::operations {

/// The committed offsets, or a share group's start offsets.
result<admin_client::topic_offsets> offsets_of_group(admin_client& admin, const admin_client::group_listing& group);

/// Of deleting the offsets for these topics; for all if none is given.
discard_list offset_discards(admin_client& admin, const std::string& group,
                             const std::vector<std::string>& topics = {});

/// Refuses offsets that belong to the state of an actor. Without them, it would take the topic for a new input.
result<void> check_offsets_are_separable(admin_client& admin, const std::string& group,
                                         const std::vector<std::string>& topics);

result<void> delete_group(admin_client& admin, const std::string& group, bool is_dry_run);

struct offset_shift {
  std::int64_t records = 0;
};

struct offset_reset {
  std::string group{};
  std::variant<admin_requests::start_point, offset_shift, admin_client::topic_offsets> target{};
  std::vector<std::string> topics{};      ///< empty: all that have offsets
  std::vector<std::int32_t> partitions{}; ///< empty: all
  bool is_queue = false;                  ///< a missing group becomes a share group
};

struct offset_reset_plan {
  std::string group{};
  bool exists = false;
  bool is_share = false;
  admin_client::topic_offsets before{}; ///< has each partition of `after`, if only with no_offset
  admin_client::topic_offsets after{};
  bool has_state = false; ///< the group is an actor's, and its commits refer to state

  /// The records that an actor's state has had, and would get again.
  std::int64_t repeats_in_state() const;
  discard_list discards() const;
  result<void> apply(admin_client& admin, bool is_dry_run) const;
};

/// Changes nothing. Every new offset lies within its log.
result<offset_reset_plan> plan_offset_reset(admin_client& admin, const offset_reset& request,
                                            const std::function<bool()>& has_time = {});

} // namespace troupe::operations
