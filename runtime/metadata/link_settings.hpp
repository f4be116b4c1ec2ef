// A cluster link's settings, and the rules for them and its name.
#pragma once

#include <troupe/error.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace re2 {
class RE2;
}

namespace troupe::metadata {

constexpr std::size_t links_max = 100;

/// What an operator chooses. Patterns are regular expressions that match a whole name.
struct link_settings {
  std::string source{};        ///< "HOST:PORT,HOST:PORT"
  std::string source_config{}; ///< a client.properties file in every broker's link_config_directory; empty: none
  std::vector<std::string> topics{".*"};
  std::vector<std::string> excluded_topics{};
  std::vector<std::string> groups{".*"};
  std::vector<std::string> excluded_groups{};
  std::vector<std::string> acl_principals{}; ///< whose ACLs are copied
  std::int64_t bytes_per_second = 0;         ///< for the whole link; 0: no limit
  std::int16_t replication_factor = -1;      ///< of new mirrors; -1: this cluster's default
  bool keeps_deleted = false;                ///< the source's log start and later retention changes are not followed
  std::int64_t sync_interval_ms = 1'000;     ///< between two rounds of copying topics, configs, groups and ACLs

  bool operator==(const link_settings&) const = default;
};

/// Error invalid_request, here and below.
result<void> validate_link_name(std::string_view name);
/// Does not look into `source`, which the broker parses when it connects.
result<void> validate(const link_settings& settings);

/// Selects names by regular expressions (RE2) that match the whole name.
class name_filter {
public:
  /// An invalid pattern matches nothing.
  explicit name_filter(const std::vector<std::string>& included, const std::vector<std::string>& excluded = {});

  bool matches(std::string_view name) const;

private:
  std::vector<std::shared_ptr<const re2::RE2>> included_;
  std::vector<std::shared_ptr<const re2::RE2>> excluded_;
};

} // namespace troupe::metadata
