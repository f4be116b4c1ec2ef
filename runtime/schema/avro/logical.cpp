#include "runtime/schema/avro/logical.hpp"

#include "runtime/schema/json/number.hpp"
#include "runtime/schema/limits.hpp"

#include <cmath>

namespace troupe::schema::avro {

namespace {

struct logical_rule {
  std::string_view name;
  kind base;
  logical_type logical;
  std::size_t scale = 0;
  std::size_t size = 0;
};

constexpr logical_rule logical_rules[]{
    {"big-decimal", kind::bytes, logical_type::big_decimal},
    {"uuid", kind::fixed, logical_type::uuid, 0, 16},
    {"duration", kind::fixed, logical_type::duration, 0, 12},
    {"date", kind::int32, logical_type::date},
    {"time-millis", kind::int32, logical_type::time, 3},
    {"time-micros", kind::int64, logical_type::time, 6},
    {"timestamp-millis", kind::int64, logical_type::timestamp, 3},
    {"timestamp-micros", kind::int64, logical_type::timestamp, 6},
    {"timestamp-nanos", kind::int64, logical_type::timestamp, 9},
    {"local-timestamp-millis", kind::int64, logical_type::local_timestamp, 3},
    {"local-timestamp-micros", kind::int64, logical_type::local_timestamp, 6},
    {"local-timestamp-nanos", kind::int64, logical_type::local_timestamp, 9},
};

/// 0 if the member is absent and -1 if it is no integer.
std::int64_t integer_member(const json::value& source, std::string_view key) {
  const auto* member = source.find(key);
  if (!member)
    return 0;
  return member->is(json::kind::number) ? json::number::of(*member).to_integer().value_or(-1) : -1;
}

void read_decimal_type(const json::value& source, node& type) {
  auto precision = integer_member(source, "precision");
  auto scale = integer_member(source, "scale");
  auto most = static_cast<double>(limits::decimal_digits);
  if (type.type == kind::fixed)
    most = std::min(most, (8 * static_cast<double>(type.size) - 1) * std::log10(2.0));
  if (precision < 1 || static_cast<double>(precision) > most || scale < 0 || scale > precision
      || type.size > limits::decimal_digits)
    return;
  type.logical = logical_type::decimal;
  type.precision = static_cast<std::size_t>(precision);
  type.scale = static_cast<std::size_t>(scale);
}

} // namespace

void read_logical_type(const json::value& source, node& type) {
  const auto* name = source.find_string("logicalType");
  if (!name)
    return;
  if (*name == "decimal" && (type.type == kind::bytes || type.type == kind::fixed))
    return read_decimal_type(source, type);
  for (const auto& rule : logical_rules) {
    if (rule.name == *name && rule.base == type.type && rule.size == type.size) {
      type.logical = rule.logical;
      type.scale = rule.scale;
    }
  }
}

} // namespace troupe::schema::avro
