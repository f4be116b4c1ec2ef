// The secrets in an actor's definition: the user and the query of each URL, and the values of options.headers.
//
// DescribeConfigs masks them. A client gets them back with one of these among the request's configuration keys:
//
//     unmasked_key      all of them, if it may alter the cluster, and so could run any code with them
//     known_value_key   one value, if the client shows that it knows the value already
#pragma once

#include "runtime/metadata/actor_definition.hpp"

namespace troupe::metadata {

constexpr std::string_view unmasked_key = "troupe.unmasked";

/// `digest` is the SHA-256 of the value, in hexadecimal. Only the first such key for an option counts.
inline std::string known_value_key(const std::string& key, const std::string& digest) { return key + '=' + digest; }

/// `key` is that of a config, such as "options.url".
std::string masked_value(std::string_view key, const std::string& value);
actor_configs masked_configs(const actor_definition& actor);

/// Whether the value is what a listing shows in place of a secret.
bool is_masked(std::string_view key, const std::string& value);

} // namespace troupe::metadata
