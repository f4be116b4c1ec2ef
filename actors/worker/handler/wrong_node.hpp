// Lets a built-in handler say that its instance must run on another node.
#pragma once

#include <troupe/handler.hpp>

namespace troupe::worker {

/// The instance moves to a node that has not thrown this. If there is none, it waits as for any needs_operator.
class wrong_node : public needs_operator {
public:
  using needs_operator::needs_operator;
};

} // namespace troupe::worker
