// The text formats of a Kafka client's configuration: Java properties, and the JAAS entry inside them.
#pragma once

#include "runtime/base/error.hpp"

#include <map>

namespace troupe::security {

struct property {
  std::string value;    ///< with Java's escapes decoded
  std::string verbatim; ///< as librdkafka reads it
  unsigned line = 0;
};

using property_map = std::map<std::string, property, std::less<>>;

/// Keys are converted to lower case. The last value of a repeated key counts.
property_map parse_properties(std::string_view text);

/// The options of `LoginModule required key="value" ...;`. The error does not quote the text.
result<std::map<std::string, std::string>> parse_jaas_options(std::string_view text);

} // namespace troupe::security
