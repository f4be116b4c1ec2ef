// Deleting topics and records, and adding partitions, for the command line and the console.
#pragma once

#include "actors/admin_client/start_point.hpp"
#include "actors/operations/discards.hpp"

namespace troupe::operations {

/// What DeleteTopics would answer. That request has no dry run.
result<admin_client::outcomes> expected_topic_deletions(admin_client& admin, const std::vector<std::string>& names);

/// The actors whose state would stay behind. None if the change would be refused, or the user may not see actors.
discard_list partition_discards(admin_client& admin, const std::string& topic, std::int32_t partitions);
/// Raises the count to `partitions`. The caller shows partition_discards() first.
result<admin_client::outcome> add_partitions(admin_client& admin, const std::string& topic, std::int32_t partitions,
                                             bool is_dry_run);

/// The first offsets to keep.
result<admin_client::partition_offsets> deletion_offsets(admin_client& client, const admin_client::topic_info& topic,
                                                         const admin_requests::start_point& where);
result<std::vector<admin_client::deleted_records>> delete_records_before(admin_client& admin,
                                                                         const admin_client::topic_info& topic,
                                                                         const admin_client::partition_offsets& before,
                                                                         bool is_dry_run);

} // namespace troupe::operations
