// The data flow of a topology.
#pragma once

#include "runtime/topology/state.hpp"

namespace troupe::topology {

/// An indented tree from each source. A topic or actor that is reached again is not expanded again.
std::string draw_text(const desired_state& desired);
std::string draw_graphviz(const desired_state& desired);

} // namespace troupe::topology
