// What follows if an actor handles an input again, or out of its order.
#pragma once

#include <troupe/admin.hpp>

namespace troupe::operations {

struct repeat_receiver {
  std::string name;
  std::string type;
};

/// The actors that its outputs reach, from the first stage to the last. That includes itself if they can come back.
result<std::vector<repeat_receiver>> receivers_of(admin_client& admin, const std::string& name);

result<bool> is_compacted_topic(admin_client& admin, const std::string& topic);

/// The sinks and compacted topics in which an old input of the actor may replace the result of a newer one, each as
/// "actor 'NAME'" or "topic 'NAME'". It leaves out those that the user may not see.
result<std::vector<std::string>> overwritten_by_replay(admin_client& admin, const std::string& name);

} // namespace troupe::operations
