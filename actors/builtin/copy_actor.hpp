// The type `copy`, which filters, parses, re-keys and trims records.
#pragma once

#include "actors/builtin/line_parser.hpp"
#include "actors/builtin/record_fields.hpp"

namespace troupe::builtin {

/// The steps apply in the order of the members.
struct copy_options {
  explicit copy_options(option_reader& read);

  std::unique_ptr<RE2> filter;
  std::unique_ptr<RE2> key_filter;
  std::unique_ptr<RE2> exclude;
  line_parser lines;
  null_rules nulls;
  std::vector<field_path> numbers;
  std::vector<field_condition> where;
  std::vector<field_path> key;
  std::vector<field_path> fields;
  std::vector<field_path> drop;

  /// For a tombstone whose row may have passed the tests of the value. A definition without the option tests it like an
  /// empty value.
  enum class tombstone_rule : std::uint8_t { test, drop, keep, fail };
  tombstone_rule tombstones = tombstone_rule::test;
};

handler_type copy_type();

} // namespace troupe::builtin
