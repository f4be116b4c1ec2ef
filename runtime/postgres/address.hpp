// The URL of a database: postgresql://USER@HOST[:PORT]/DATABASE.
#pragma once

#include <troupe/error.hpp>

namespace troupe::postgres {

struct address {
  std::string user;
  std::string host; ///< in lower case; an IPv6 address has no brackets
  std::uint16_t port = 5432;
  std::string database;

  /// Equal for all spellings of an address. No such text starts with another.
  std::string comparable() const;
  bool is_loopback() const;
};

/// Whether it starts with postgresql:// or postgres://.
bool has_postgres_scheme(std::string_view url);

/// Refuses a password, parameters, a second host and a socket's path. The error does not quote the URL.
result<address> parse_address(std::string_view url);

} // namespace troupe::postgres
