// The peers' names for types of runtime/net.
#pragma once

#include "runtime/net/refusal_log.hpp"

namespace troupe::peer {

using net::refusal_log;

} // namespace troupe::peer
