// Converts PostgreSQL's text of a value to JSON, for the snapshot and the stream alike.
#pragma once

#include "runtime/postgres/pgoutput.hpp"

namespace troupe::postgres {

/// The settings of a session whose text this converter reads.
constexpr std::string_view text_settings = "SET DateStyle = 'ISO, YMD'; SET TimeZone = 'UTC'; "
                                           "SET IntervalStyle = 'iso_8601'; SET bytea_output = 'hex'; "
                                           "SET extra_float_digits = 3; ";

enum class scalar_kind : std::uint8_t { text, integer, number, boolean, json, timestamp };

/// For a type that is neither a domain nor an array.
scalar_kind kind_of(oid type);

struct value_type {
  scalar_kind scalar = scalar_kind::text;
  /// 1 for an array of any dimensions. More for an array of a domain that is an array itself.
  int array_levels = 0;
  char delimiter = ','; ///< between the elements of an array
};

/// Whatever does not fit its type, such as NaN or a date before Christ, becomes a string. False if it is not UTF-8.
bool append_json(std::string& out, std::string_view text, const value_type& type);

} // namespace troupe::postgres
