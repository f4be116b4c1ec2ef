// The records of _schemas, in the format of Confluent's registry. docs/design/formats.md has the fields.
#pragma once

#include "runtime/registry/stored.hpp"

#include <nlohmann/json_fwd.hpp>

namespace troupe::registry {

enum class record_type : std::uint8_t { schema, config, mode, delete_subject, clear_subject, noop };

struct record_key {
  record_type type = record_type::noop;
  std::string subject{};    ///< empty: global
  std::int32_t version = 0; ///< only of a schema
};

/// The subject of the NOOP record whose value is the highest id that was ever used.
constexpr std::string_view highest_id_subject = "__troupe_highest_id";

/// The spelling that Confluent's registry writes. Compaction compares keys byte by byte.
std::string encode_key(const record_key& key);
std::string encode_version(const stored_version& version);
std::string encode_config(const std::string& subject, const stored_config& config);
std::string encode_mode(const std::string& subject, std::string_view mode);
std::string encode_subject_deletion(const std::string& subject, std::int32_t last_version);
std::string encode_highest_id(std::int32_t id);

/// Errors: malformed; unsupported_version for an unknown type and for a subject in a context.
result<record_key> decode_key(std::string_view text);
/// These fail with malformed.
result<stored_version> decode_version(const record_key& key, std::string_view value);
result<stored_config> decode_config(std::string_view value);
result<std::string> decode_mode(std::string_view value);
result<std::int32_t> decode_subject_deletion(std::string_view value);
result<std::int32_t> decode_highest_id(std::string_view value);

/// The members that records and responses have in common.
nlohmann::json content_json(const schema_content& content);
nlohmann::json version_json(const stored_version& version);
nlohmann::json config_json(const stored_config& config);
/// Takes the first of those out of a record or a request. It leaves the GUID and the search key unset.
result<schema_content> take_content(nlohmann::json& object);

} // namespace troupe::registry
