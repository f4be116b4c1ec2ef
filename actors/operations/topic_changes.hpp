// Deleting topics and adding partitions, for the command line and the console.
#pragma once

#include "actors/operations/discards.hpp"

namespace troupe::command {

/// What DeleteTopics would answer, apart from permissions. That request has no dry run.
result<admin_client::outcomes> expected_topic_deletions(admin_client& admin, const std::vector<std::string>& names);

/// The actors whose state would stay behind. None if the change would be refused, or the user may not see actors.
discard_list partition_discards(admin_client& admin, const std::string& topic, std::int32_t partitions);

} // namespace troupe::command
