// Which brokers have a cluster's partitions, and which shall: what `troupe cluster reassign` looks at, shows and
// orders.
#pragma once

#include "cli/common/outcome.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/session.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace troupe::command {

/// Replicas are broker ids, the preferred leader first.
struct placed_partition {
  std::string topic;
  partition_id partition;
  std::vector<std::int32_t> before;
  std::vector<std::int32_t> after;

  bool changes() const { return before != after; }
};
/// The partitions of a topic lie together.
using placement = std::vector<placed_partition>;

using copies_under_way = admin_client::reassignments;

/// How many of these partitions are not where they shall be; those whose topic is gone do not count. A node that is
/// behind with the metadata may not know of the copies yet: only where the replicas are decides.
result<std::size_t> count_unfinished(admin_client& client, const placement& all);

/// `before` of all partitions, or of these topics: where they are, or are going. Errors: unknown_topic_or_partition.
result<placement> look_at_replicas(admin_client& client, const std::vector<std::string>& topics);
/// Whether any of them is on this broker, `before`.
bool has_replicas(const placement& all, std::int32_t broker);

/// Has the cluster begin to copy what changes. It goes on by itself. What it refuses is taken out of `all`: why, in one
/// sentence each.
result<std::vector<std::string>> begin_copies(admin_client& client, placement& all);

/// Waits until all are in place. Fails on a signal, or if no partition finishes within `give_up_ms`.
result<void> wait_for_copies(admin_client& client, const placement& all, std::int64_t give_up_ms, progress& shown);

/// A line for each partition that changes: "orders-3  1,2  ->  2,4", or a JSON object.
std::string moves_as_text(const placement& all);
std::string moves_as_json(const placement& all);
/// Prints "orders-3: DONE", an error or a JSON object for each partition, and returns the exit code.
int report_partitions(const streams& to, const result<admin_client::outcomes>& all, bool is_json,
                      std::string_view done);
/// How many replicas and preferred leaderships each broker has, before and after.
std::string shares_as_text(const placement& all);

} // namespace troupe::command
