// Which database an actor uses, and whether this node lets it.
#pragma once

#include "actors/builtin/option_reader.hpp"
#include "runtime/postgres/address.hpp"

namespace troupe::builtin {

struct node_permissions;

/// The options `url`, `password_file` and `ca_file`.
struct postgres_access {
  explicit postgres_access(option_reader& read);

  /// The keywords and values for libpq. Reads the files each time, so that a password can be replaced while the actor
  /// runs. Throws postgres_error unless the node allows the URL and can read the files.
  std::map<std::string, std::string> connection_keywords(const node_permissions& node) const;

  std::string url; ///< has no password, so it may be shown
  postgres::address address;
  std::string password_file;
  std::string ca_file;
};

} // namespace troupe::builtin
