// How a broker may reach a link's source, and whether that is one that it can copy.
#pragma once

#include "runtime/metadata/link_state.hpp"
#include "runtime/wire/api_versions.hpp"
#include "runtime/wire/describe_cluster.hpp"
#include <troupe/client_security.hpp>

namespace troupe::mirror {

struct source_access {
  std::vector<std::string> servers{};
  security::client_security security{};
};

/// Reads the link's properties file from `directory`, the node's link_config_directory. If the file has
/// bootstrap.servers, the link may name no others: its secrets are for those. Error: invalid_config.
result<source_access> read_source_access(const metadata::link_settings& settings, const std::string& directory);

/// -1 if the source lacks the API.
wire::api_version max_version_of(const wire::api_versions_response& source, wire::api_key key);
/// Error: unsupported_version.
result<void> check_source_version(const wire::api_versions_response& source);
/// Empty, or a warning that the source lists only some groups to this user. The request must ask for the authorized
/// operations.
std::string hidden_groups_warning(const wire::describe_cluster_response& source);
/// Whether the source is Troupe: see metadata::link_source.
bool may_have_legacy_batches(const wire::api_versions_response& source);

} // namespace troupe::mirror
