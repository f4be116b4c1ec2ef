#include "runtime/postgres/values.hpp"

#include "runtime/schema/json/value.hpp"

#include <algorithm>

namespace troupe::postgres {

namespace {

using schema::json::print_string;

bool is_digit(char c) { return c >= '0' && c <= '9'; }

/// PostgreSQL writes every finite number as JSON does.
bool is_finite_number(std::string_view text) { return !text.empty() && is_digit(text.back()); }

/// The server has checked the syntax. Without the blanks, a record stays on one line.
void append_compact_json(std::string& out, std::string_view text) {
  auto is_in_string = false;
  auto is_escaped = false;
  for (const auto c : text) {
    const auto is_blank = c == ' ' || c == '\t' || c == '\r' || c == '\n';
    if (is_in_string || !is_blank)
      out += c;
    if (c == '"' && !is_escaped)
      is_in_string = !is_in_string;
    is_escaped = c == '\\' && !is_escaped;
  }
}

/// From 2026-01-31 12:00:00.123456+00.
bool append_timestamp(std::string& out, std::string_view text) {
  const auto start = out.size();
  if (!print_string(out, text))
    return false;
  const auto blank = out.find(' ', start);
  if (blank == out.npos || text.ends_with(" BC"))
    return true;
  out[blank] = 'T';
  if (text.ends_with("+00"))
    out.insert(out.size() - 1, ":00");
  return true;
}

bool append_scalar(std::string& out, std::string_view text, scalar_kind kind) {
  if (kind == scalar_kind::timestamp)
    return append_timestamp(out, text);
  if (kind == scalar_kind::json)
    append_compact_json(out, text);
  else if (kind == scalar_kind::boolean)
    out += text == "t" ? "true" : "false";
  else if ((kind == scalar_kind::integer || kind == scalar_kind::number) && is_finite_number(text))
    out += text;
  else
    return print_string(out, text);
  return true;
}

/// Removes an element from `rest`, which starts with its opening quote.
std::optional<std::string> take_quoted_element(std::string_view& rest) {
  std::string element;
  for (std::size_t at = 1; at < rest.size(); ++at) {
    if (rest[at] == '"') {
      rest.remove_prefix(at + 1);
      return element;
    }
    if (rest[at] == '\\' && at + 1 < rest.size())
      ++at;
    element += rest[at];
  }
  return std::nullopt;
}

bool append_element(std::string& out, std::string_view& rest, const value_type& type, char delimiter) {
  if (rest.starts_with('"')) {
    const auto element = take_quoted_element(rest);
    return element && append_json(out, *element, type);
  }
  const auto element = rest.substr(0, rest.find_first_of(std::string{delimiter, '}'}));
  rest.remove_prefix(element.size());
  if (element != "NULL")
    return append_json(out, element, type);
  out += "null";
  return true;
}

/// From {{1,2},{3,NULL}}. JSON has no place for lower bounds, as in [0:1]={1,2}.
bool append_array(std::string& out, std::string_view rest, const value_type& type) {
  rest.remove_prefix(std::min(rest.find('{'), rest.size()));
  const value_type element_type{type.scalar, type.array_levels - 1, type.delimiter};
  for (auto depth = 0; !rest.empty();) {
    if (rest.front() == '{') {
      out += '[';
      ++depth;
    } else if (rest.front() == '}') {
      out += ']';
      if (--depth == 0)
        return rest.size() == 1;
    } else if (rest.front() == type.delimiter) {
      out += ',';
    } else if (append_element(out, rest, element_type, type.delimiter)) {
      continue;
    } else {
      return false;
    }
    rest.remove_prefix(1);
  }
  return false;
}

} // namespace

scalar_kind kind_of(oid type) {
  // The ids of built-in types never change.
  switch (type.value()) {
  case 16: // boolean
    return scalar_kind::boolean;
  case 20: // bigint
  case 21: // smallint
  case 23: // integer
    return scalar_kind::integer;
  case 700:  // real
  case 701:  // double precision
  case 1700: // numeric
    return scalar_kind::number;
  case 114:  // json
  case 3802: // jsonb
    return scalar_kind::json;
  case 1114: // timestamp
  case 1184: // timestamp with time zone
    return scalar_kind::timestamp;
  default:
    return scalar_kind::text;
  }
}

bool append_json(std::string& out, std::string_view text, const value_type& type) {
  if (type.array_levels == 0)
    return append_scalar(out, text, type.scalar);
  const auto start = out.size();
  if (append_array(out, text, type))
    return true;
  out.resize(start);
  return print_string(out, text);
}

} // namespace troupe::postgres
