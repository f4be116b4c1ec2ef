// Seeded random Avro schemas, changes to them, and records.
#pragma once

#include "runtime/base/random.hpp"

#include <optional>
#include <string>
#include <utility>

namespace schema_tests {

/// A schema and a changed copy, in either order. Some are invalid, for example by repeating a name.
std::pair<std::string, std::string> random_avro_pair(troupe::random_source& random);

/// A record of a valid schema in Avro's JSON encoding, unless the schema's recursion found no end.
std::optional<std::string> random_avro_record(troupe::random_source& random, const std::string& schema_text);

} // namespace schema_tests
