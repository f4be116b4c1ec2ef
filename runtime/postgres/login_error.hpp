// What a user reads when a connection to PostgreSQL fails.
#pragma once

#include "runtime/postgres/address.hpp"

namespace troupe::postgres {

/// A message of libpq or the server as one printable line of limited length.
std::string one_line(std::string_view message);

/// The cause in libpq's verbose message about a failed connection, followed by the remedy if one is known.
std::string explain_login_error(std::string_view message, const address& to, bool is_replication);

} // namespace troupe::postgres
