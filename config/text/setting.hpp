// A key and its value as text: a line of a properties file, an environment variable or --set.
#pragma once

#include "config/text/mistake.hpp"

#include <string>
#include <vector>

namespace troupe::config {

struct setting {
  std::string name;
  std::string value;
  place at;
};

using setting_list = std::vector<setting>;

/// What happens to a key that neither Troupe nor its table of Kafka's keys knows.
enum class unknown_keys {
  refuse,
  warn,          ///< Kafka starts with such keys, because plug-ins define their own
  warn_of_typos, ///< most TROUPE_* variables are not meant as options
};

} // namespace troupe::config
