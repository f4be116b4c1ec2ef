// Results as text, so that one check shows either the value or the error.
#pragma once

#include "runtime/schema/schema.hpp"
#include "tests/support/check_contains.hpp"

#include <stdexcept>

namespace schema_tests {

using namespace troupe;
using namespace troupe::schema;

inline schema_ptr must_parse(format type, std::string_view text, const resolved_references& references = {}) {
  auto parsed = parse(type, text, references);
  if (!parsed)
    throw std::runtime_error{parsed.error().detail + " in " + std::string{text.substr(0, 2000)}};
  return *parsed;
}

inline std::string shown(const error& failure) { return std::string{name(failure.code)} + ": " + failure.detail; }

inline std::string shown(const result<std::string>& outcome) { return outcome ? *outcome : shown(outcome.error()); }

/// What a registration would say.
inline std::string verdict(format type, std::string_view text, const resolved_references& references = {}) {
  auto checked =
      parse(type, text, references).and_then([](const schema_ptr& parsed) { return parsed->check_strictly(); });
  return checked ? "valid" : shown(checked.error());
}

/// "KIND path", with "; " between problems.
inline std::string problems(const schema_ptr& reader, const schema_ptr& writer) {
  std::string text;
  for (const auto& problem : can_read(*reader, *writer))
    text += (text.empty() ? "" : "; ") + problem.kind + ' ' + problem.path;
  return text;
}

inline std::string repeated(std::string_view text, std::size_t count) {
  std::string all;
  for (; count > 0; --count)
    all += text;
  return all;
}

/// `pattern` for 1 to `count`, joined by commas. `@` stands for the number and `<` for the one before it.
inline std::string numbered(std::string_view pattern, std::size_t count) {
  std::string all;
  for (std::size_t i = 1; i <= count; ++i) {
    all += i > 1 ? "," : "";
    for (auto c : pattern)
      all += c == '@' || c == '<' ? std::to_string(i - (c == '<')) : std::string(1, c);
  }
  return all;
}

inline schema_ptr avro_of(std::string_view text, const resolved_references& references = {}) {
  return must_parse(format::avro, text, references);
}

/// A copy, since the checks of CAF keep references to their arguments.
inline std::string text_of(const schema_ptr& parsed) { return parsed->text(); }

inline std::string avro_record(std::string_view fields) {
  return R"({"type":"record","name":"R","fields":[)" + std::string{fields} + "]}";
}

inline schema_ptr json_schema_of(std::string_view text, const resolved_references& references = {}) {
  return must_parse(format::json, text, references);
}

} // namespace schema_tests
