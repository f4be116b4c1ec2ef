// The topics and actors in a node's own file. They are created only after the node has become ready.
#pragma once

#include <set>
#include <string>

namespace troupe {

struct declared_names {
  std::set<std::string> topics;
  std::set<std::string> actors;
};

} // namespace troupe
