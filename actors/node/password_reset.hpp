// Resets a password without a login, for root or the node's own user on the node's machine.
//
// The command listens on a Unix socket in the data directory, and the node connects when it finds one. So a request
// needs write access to that directory, is never stored, and has no effect once its command has ended.
#pragma once

#include "actors/security/node_security.hpp"

#include <functional>
#include <memory>

#include <caf/fwd.hpp>

namespace troupe {

struct password_reset {
  std::string user;
  security::secret password;
  bool is_dry_run = false;
};

/// The command's side. Blocks until the node that runs on `data_directory` has responded.
result<void> request_password_reset(const std::string& data_directory, const password_reset& request);

/// The node's side, on a thread that runs until the process ends. Call the result with the native listener whenever the
/// node becomes ready.
std::function<void(const caf::actor&)> serve_password_resets(const std::string& data_directory,
                                                             std::shared_ptr<const security::node_security> services);

} // namespace troupe
