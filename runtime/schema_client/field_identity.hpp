// One spelling for the values of a field that count as equal, so that they make the same key wherever it is taken.
#pragma once

#include "runtime/schema/json/value.hpp"

namespace troupe::schema_client {

/// As JSON, with the members sorted. Writers differ on 200 and 200.0, so both become 200.
inline std::string normalized_json(const schema::json::value& field) {
  auto text = to_text(field, schema::json::spelling::sorted);
  if (field.is(schema::json::kind::number) && text.find('.') != text.npos && text.find_first_of("eE") == text.npos)
    text.erase(text.find_last_not_of('.', text.find_last_not_of('0')) + 1);
  return text;
}

/// The same, but a string has no quotes.
inline std::string identity_of(const schema::json::value& field) {
  return field.is(schema::json::kind::string) ? field.text : normalized_json(field);
}

} // namespace troupe::schema_client
