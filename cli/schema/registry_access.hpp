// Finds the schema registry that a command is to use, and decides which credentials go to it.
#pragma once

#include "cli/common/outcome.hpp"
#include "cli/common/session.hpp"
#include "runtime/schema_client/registry_client.hpp"

namespace CLI {
class Option;
}

namespace troupe::command {

struct registry_source {
  std::string urls{};            ///< empty: those of the properties file, or else what the brokers name
  std::string properties_file{}; ///< its schema.registry.* keys apply
  /// Sent only to a registry that a broker names as its own.
  security::client_security cluster_credentials{};
};

struct opened_registry {
  schema_client::registry_client client;
  bool is_built_in = false;
};

/// --registry
CLI::Option* add_registry_option(CLI::App& app, std::string& urls);

/// With TROUPE_SCHEMA_REGISTRY in place of empty `urls`.
registry_source registry_source_of(const session& connected, const std::string& urls);

/// The client is for one thread. `admin` must outlive it, and lends it its timeout. Error: not_found if there is no
/// registry.
result<opened_registry> open_registry(const registry_source& source, admin_client& admin);

/// Runs `body`, and connects to the brokers only if they have to name the registry.
int with_registry(const streams& to, const connection_arguments& connection, const std::string& urls,
                  const std::function<int(const schema_client::registry_client&)>& body);

} // namespace troupe::command
