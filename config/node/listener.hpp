// Addresses of listeners: how they are written on the command line, and which ones are refused.
#pragma once

#include "config/text/mistake.hpp"
#include "runtime/net/address.hpp"
#include <troupe/node_options.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace troupe::config {

constexpr std::size_t listeners_max = 100;

using net::address;
using net::is_loopback;
using net::is_unspecified;
using net::parse_address;
using net::parse_addresses;
using net::written_address;

std::string to_string(const listener_options& listener);

/// "[PROTOCOL://]HOST:PORT[,name=NAME][,insecure][,advertised=HOST:PORT]".
checked<listener_options> parse_listener(std::string_view text, const std::string& source);

/// What speaks against listening on all of these together: an address beyond loopback that is not marked
/// insecure, one that no client could connect to, one that is there twice. `places` has one entry for each
/// listener, or is empty; without a line the words are those of the command line.
mistakes check_listeners(const std::vector<listener_options>& listeners, const std::vector<place>& places);

} // namespace troupe::config
