// A host and a port as users write them. Nothing here does I/O.
#pragma once

#include <troupe/error.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::net {

struct address {
  std::string host;
  std::uint16_t port = 0;

  friend auto operator<=>(const address&, const address&) = default;
  /// "127.0.0.1:9092", "[::1]:9092"
  std::string to_string() const;
  /// An address to connect to, so its port is not 0. Errors: invalid_argument.
  static result<address> parse(std::string_view text);
};

/// "HOST:PORT" or "[IPV6]:PORT".
std::optional<address> parse_address(std::string_view text);
/// A comma-separated list, which may be empty.
std::optional<std::vector<address>> parse_addresses(std::string_view text);

/// "HOST:PORT", or "[HOST]:PORT" for an IPv6 address.
std::string written_address(std::string_view host, std::uint16_t port);

/// 127.0.0.0/8, ::1 and localhost.
bool is_loopback(std::string_view host);

/// A wildcard address, to which no client can connect.
bool is_unspecified(std::string_view host);

/// The standard spelling of an IP address, with IPv4-mapped addresses as IPv4. Nothing for a host name.
std::optional<std::string> canonical_ip(const std::string& host);

} // namespace troupe::net
