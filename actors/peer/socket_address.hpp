// Where a peer can be reached: names, addresses and sockets of the machine.
#pragma once

#include "actors/interface/peer_messages.hpp"
#include "runtime/net/socket.hpp"

#include <string>
#include <vector>

namespace troupe::peer {

using net::begin_connect;
using net::listen_at;
using net::port_of;
using net::resolve;
using net::socket_address;

/// "host:port", as people write it.
std::string to_string(const std::string& host, std::uint16_t port);

/// What `resolve` gave for the host, or why a node without TLS does not talk to it.
result<std::vector<socket_address>> only_loopback(result<std::vector<socket_address>> addresses,
                                                  const std::string& host);

} // namespace troupe::peer
