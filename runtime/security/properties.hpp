// The text formats of a Kafka client's configuration: Java properties, and the JAAS entry inside them.
#pragma once

#include <troupe/client_security.hpp>

#include <map>

namespace troupe::security {

struct property {
  std::string value;    ///< in UTF-8, with Java's escapes decoded
  std::string verbatim; ///< as librdkafka reads it
  unsigned line = 0;
  std::string written_key{}; ///< for errors, if the file has it under another key
};

using property_map = std::map<std::string, property, std::less<>>;

/// Keys are converted to lower case. The last value of a repeated key counts.
property_map parse_properties(std::string_view text);

/// Also resolves the references to config providers. Errors name the file.
result<property_map> read_properties(const std::string& path);

/// As read_client_properties(), for the properties that were read from `path`.
result<client_properties> to_client_properties(const std::string& path, property_map properties);

/// The options of `LoginModule required key="value" ...;`. The error does not quote the text.
result<std::map<std::string, std::string>> parse_jaas_options(std::string_view text);

/// The names and passwords of PlainLoginModule's user_NAME options, in the KafkaServer sections of a JAAS file.
std::map<std::string, std::string> parse_jaas_users(std::string_view text);

} // namespace troupe::security
