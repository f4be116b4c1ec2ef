// What follows if an actor handles an input again, or out of its order.
#pragma once

#include <troupe/admin.hpp>

#include <set>

namespace troupe::operations {

struct repeat_receiver {
  std::string name;
  std::string type;
};

/// The actors that its outputs reach, from the first stage to the last. That includes itself if they can come back.
result<std::vector<repeat_receiver>> receivers_of(admin_client& admin, const std::string& name);

result<bool> is_compacted_topic(admin_client& admin, const std::string& topic);

/// Names the sinks, tables and compacted topics in which a replayed letter of the actor may replace the result of a
/// newer input. What cannot be checked is named too.
std::vector<std::string> letter_overwrite_warnings(admin_client& admin, const std::string& name);
/// The same for the topics to which a queue's replay writes.
std::vector<std::string> job_overwrite_warnings(admin_client& admin, const std::set<std::string>& topics);

} // namespace troupe::operations
