// Bounds on schemas and records of every format. Input beyond one of them fails with errc::too_large.
#pragma once

#include <cstddef>

namespace troupe::schema::limits {

/// The text of one schema, without its references.
inline constexpr std::size_t schema_bytes = std::size_t{8} << 20;
/// The JSON values in one Avro schema or JSON Schema.
inline constexpr std::size_t schema_values = 500'000;
/// The subschemas of one JSON Schema.
inline constexpr std::size_t subschemas = 100'000;
/// The distinct regular expressions of one JSON Schema, and their total size.
inline constexpr std::size_t patterns = 1000;
inline constexpr std::size_t pattern_bytes = std::size_t{64} << 10;
/// The schemas that one schema refers to, directly or not.
inline constexpr std::size_t references = 1000;
/// Nested objects, arrays and messages in a schema or a record.
inline constexpr std::size_t depth = 200;
/// The JSON text of one record, read or written, and its encoded payload.
inline constexpr std::size_t record_bytes = std::size_t{64} << 20;
/// The JSON values in one record.
inline constexpr std::size_t record_values = 4'000'000;
/// The digits of an Avro decimal.
inline constexpr std::size_t decimal_digits = 1000;
/// The pairs of types that one compatibility check compares.
inline constexpr std::size_t comparison_steps = 2'000'000;
/// The incompatibilities that one compatibility check reports.
inline constexpr std::size_t incompatibilities = 100;

} // namespace troupe::schema::limits
