#include "runtime/mirror/source_access.hpp"

#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/metadata/security_types.hpp"

#include <algorithm>
#include <filesystem>

namespace troupe::mirror {

namespace {

constexpr wire::api_version topic_ids_metadata_version = 10;
constexpr wire::api_version diverging_epoch_fetch_version = 12;

std::vector<std::string> server_list(std::string_view text) {
  auto parts = metadata::split_list(text);
  return {parts.begin(), parts.end()};
}

result<std::string> config_path(const std::string& name, const std::string& directory) {
  namespace fs = std::filesystem;
  if (directory.empty())
    return fail(errc::invalid_config,
                "the link names a properties file, but the node option link_config_directory is not set");
  std::error_code ignored;
  auto root = fs::absolute(directory, ignored).lexically_normal();
  auto path = (root / name).lexically_normal();
  auto inside = path.lexically_relative(root);
  if (inside.empty() || *inside.begin() == ".." || name.find('\0') != std::string::npos)
    return fail(errc::invalid_config,
                name + " is outside link_config_directory (" + directory + "); put the file there on every broker");
  return path.string();
}

} // namespace

result<source_access> read_source_access(const metadata::link_settings& settings, const std::string& directory) {
  source_access access{server_list(settings.source)};
  if (settings.source_config.empty())
    return access;
  auto read = config_path(settings.source_config, directory).and_then(security::read_client_properties);
  if (!read)
    return fail(errc::invalid_config, read.error().detail);
  auto allowed = server_list(read->bootstrap_servers);
  for (const auto& server : access.servers)
    if (!allowed.empty() && std::ranges::count(allowed, server) == 0)
      return fail(errc::invalid_config, server + " is not among the bootstrap.servers of " + settings.source_config);
  access.security = std::move(read->security);
  return access;
}

wire::api_version max_version_of(const wire::api_versions_response& source, wire::api_key key) {
  auto found = std::ranges::find(source.api_keys, static_cast<std::int16_t>(key),
                                 &wire::api_versions_response::api_version_range::api_key);
  return found == source.api_keys.end() ? wire::api_version{-1} : found->max_version;
}

result<void> check_source_version(const wire::api_versions_response& source) {
  if (max_version_of(source, wire::api_key::metadata) < 0)
    return fail(errc::unsupported_version, "the address is a controller's; name a broker's listener");
  if (max_version_of(source, wire::api_key::metadata) < topic_ids_metadata_version
      || max_version_of(source, wire::api_key::fetch) < diverging_epoch_fetch_version)
    return fail(errc::unsupported_version, "the source is older than Kafka 2.8, so its topics have no ids");
  return {};
}

std::string hidden_groups_warning(const wire::describe_cluster_response& source) {
  constexpr auto describe_bit = 1U << static_cast<unsigned>(metadata::acl_operation::describe);
  if (source.error_code != 0 || (static_cast<std::uint32_t>(source.cluster_authorized_operations) & describe_bit) != 0)
    return {};
  return "the link's user lacks Describe on the source cluster, so groups that it may not describe are left out "
         "unnoticed";
}

// Troupe 0.1.0 has no transactions, and releases after 0.2.0 have APIs of their own. 0.2.0 has KIP-848 with
// metadata.version 8, which no Kafka has.
bool may_have_legacy_batches(const wire::api_versions_response& source) {
  auto has = [&](wire::api_key key) { return max_version_of(source, key) >= 0; };
  auto has_low_level = std::ranges::any_of(source.supported_features, [](const auto& feature) {
    return feature.name == "metadata.version" && feature.max_version == 8;
  });
  return !has(wire::api_key::end_txn) || has(wire::api_key::describe_links)
         || (has(wire::api_key::consumer_group_heartbeat) && has_low_level);
}

} // namespace troupe::mirror
