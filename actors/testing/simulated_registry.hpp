// The built-in schema registry's core, in memory and without actors, so that a handler can call it in virtual time.
#pragma once

#include "actors/worker/handler/registry_link.hpp"
#include "runtime/registry/registry.hpp"

namespace troupe::testing {

class simulated_registry : public std::enable_shared_from_this<simulated_registry> {
public:
  /// It keeps this registry alive, and has caches of its own.
  std::shared_ptr<detail::registry_link> link();

  /// Whether or not it is reachable.
  detail::registry_address::response respond(const std::string& method, const std::string& target,
                                             const std::string& body);

  bool is_reachable = true;

private:
  registry::registry_state state_;
};

} // namespace troupe::testing
