// What the members of a consumer group write for each other (the "consumer" protocol): which topics each wants, and
// what their leader gives it to read. Brokers pass it on and never look.
#pragma once

#include "runtime/base/types.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::command {

using partitions_by_topic = std::map<std::string, std::vector<partition_id>>;

/// Nothing if it is none: other kinds of groups put there what they like.
std::optional<partitions_by_topic> read_assignment(std::string_view data);
std::string write_assignment(const partitions_by_topic& given);

/// The topics that a member wants.
std::optional<std::vector<std::string>> read_subscription(std::string_view data);
std::string write_subscription(const std::vector<std::string>& topics);

using assignments_by_member = std::map<std::string, partitions_by_topic>;

/// As Kafka's assignor "range" does it: each member that wants a topic gets a range of its partitions, the first ones
/// one more if it does not come out even. `sizes`: how many partitions each topic has.
assignments_by_member assign_ranges(const std::map<std::string, std::vector<std::string>>& topics_by_member,
                                    const std::map<std::string, std::int32_t>& sizes);

} // namespace troupe::command
