// Reads a node option that is given under one of Kafka's other names for it.
#pragma once

#include "config/options/option_table.hpp"

#include <expected>
#include <string>
#include <string_view>

namespace troupe::config {

using metadata::kafka_alias;
using metadata::kafka_aliases;
using metadata::with_dots;
using metadata::with_underscores;

/// Takes the name with dots or underscores. Null if there is none.
const kafka_alias* find_kafka_alias(std::string_view name);

/// Turns the value of an alias into a value of its option. `written_name` is for the error message.
std::expected<raw_value, refusal> translate(const kafka_alias& alias, std::string_view written_name,
                                            const raw_value& value);

} // namespace troupe::config
