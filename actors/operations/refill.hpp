// Replaces one replica's log with a new copy from another broker. See docs/self-healing.md.
#pragma once

#include <troupe/admin.hpp>

#include <functional>

namespace troupe::operations {

struct refill_target {
  std::string topic;
  partition_id partition;
  std::int32_t broker = 0;
};

/// Changes nothing. Returns the partition, or why the replica cannot be refilled.
result<admin_client::topic_info> check_refill(admin_client& admin, const refill_target& target);

/// Reads the replica that will be the source, because the old log may have the last copy of what is damaged there.
/// `goes_on` is told each offset, and may stop it.
result<void> read_refill_source(admin_client& admin, const refill_target& target, const admin_client::topic_info& topic,
                                const std::function<bool(offset)>& goes_on);

/// Returns when the broker has set the old log aside, with the epoch for is_refilled(). The broker does all the rest.
result<leader_epoch> begin_refill(admin_client& admin, const refill_target& target);

result<bool> is_refilled(admin_client& admin, const refill_target& target, leader_epoch emptied_in);

} // namespace troupe::operations
