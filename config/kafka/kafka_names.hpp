// Kafka's names for node options, where they differ by more than dots for underscores.
#pragma once

#include "config/options/option_table.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

namespace troupe::config {

struct kafka_alias {
  std::string_view name;   ///< with underscores
  std::string_view option; ///< the node option that it sets
  int rank;                ///< Kafka's precedence: the lowest wins, and the option's own name has 0
  std::int64_t unit_ms;    ///< 0 unless the value is a time in minutes or hours
  std::string_view sentence;
};

std::span<const kafka_alias> kafka_aliases() noexcept;
/// Takes the name with dots or underscores. Null if there is none.
const kafka_alias* find_kafka_alias(std::string_view name);

/// Turns the value of an alias into a value of its option. `written_name` is for the error message.
tl::expected<raw_value, refusal> translate(const kafka_alias& alias, std::string_view written_name,
                                           const raw_value& value);

std::string with_underscores(std::string_view name);
std::string with_dots(std::string_view name);

} // namespace troupe::config
