// Kafka's broker configs that Troupe has no option for: each is ignored or, if that could be unsafe, refused.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace troupe::config {

struct kafka_key_rule {
  std::string_view keys;           ///< shell patterns, separated by spaces
  std::string_view ignored_values; ///< likewise, in lower case; any other value is refused unless it is empty
  std::string_view reason;

  bool ignores(std::string_view value) const;
};

/// The first rule that matches a key applies.
std::span<const kafka_key_rule> kafka_key_rules() noexcept;

/// `key` has dots. Null if no rule matches.
const kafka_key_rule* find_kafka_key_rule(const std::string& key);

} // namespace troupe::config
