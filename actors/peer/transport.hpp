// The peers' names for types of runtime/net.
#pragma once

#include "runtime/net/transport.hpp"

namespace troupe::peer {

using net::free_ssl;
using net::io_outcome;
using net::ssl_ptr;
using net::transport;
using net::transport_ptr;

} // namespace troupe::peer
