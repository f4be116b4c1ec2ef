// The JSON bodies of the registry's requests and responses. A server is not trusted to send the right shapes.
#pragma once

#include "runtime/schema_client/registry_client.hpp"

namespace troupe::schema_client {

/// Error: malformed, if the schema is not UTF-8.
reply<std::string> write_source(const schema_source& source);

/// For a status other than 2xx. `server` is a phrase such as "the schema registry at URL".
registry_error read_refusal(const std::string& server, const response& refusal);

// The error of these is invalid_config.
reply<std::vector<std::string>> read_names(std::string_view body);
reply<std::vector<std::int32_t>> read_numbers(std::string_view body);
reply<std::int32_t> read_number(std::string_view body);
reply<std::int32_t> read_id(std::string_view body);
reply<registered_schema> read_schema(std::string_view body);
reply<std::vector<registered_schema>> read_schemas(std::string_view body);
reply<std::vector<subject_version>> read_subject_versions(std::string_view body);
reply<compatibility_verdict> read_verdict(std::string_view body);
/// Nothing if the config sets no level.
reply<std::optional<schema::compatibility>> read_level(std::string_view body);

} // namespace troupe::schema_client
