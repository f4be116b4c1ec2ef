// Names and validation of client quotas.
#pragma once

#include "runtime/metadata/security_types.hpp"
#include <troupe/error.hpp>

#include <array>

namespace troupe::security {

using metadata::quota_entity;
using metadata::quota_record;
using metadata::quota_type;

/// Kafka's config keys, in the order of quota_type.
constexpr std::array<std::string_view, 5> quota_names{"producer_byte_rate", "consumer_byte_rate", "request_percentage",
                                                      "controller_mutation_rate", "connection_creation_rate"};
/// Stands for the default entity in commands and topology files.
constexpr std::string_view default_entity_name = "<default>";

struct entity_part {
  std::string_view type; ///< Kafka's entity type
  std::optional<std::string> quota_entity::*name;
};
constexpr std::array<entity_part, 3> entity_parts{
    {{"user", &quota_entity::user}, {"client-id", &quota_entity::client_id}, {"ip", &quota_entity::ip}}};

constexpr std::string_view quota_name(quota_type type) { return quota_names.at(static_cast<std::size_t>(type)); }
/// Error: invalid_request, with the valid keys.
result<quota_type> parse_quota_type(std::string_view key);

/// "user=alice client-id=<default>"
std::string to_text(const quota_entity& entity);

/// Validates the change and writes its IP address in canonical form. Error: invalid_request.
result<quota_record> normalize(quota_record change);

} // namespace troupe::security
