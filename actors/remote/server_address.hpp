// The client's names for the types of runtime/net.
#pragma once

#include "runtime/net/socket.hpp"

namespace troupe::remote {

using server_address = net::address;
using net::begin_connect;
using net::resolve;
using net::socket_address;

} // namespace troupe::remote
