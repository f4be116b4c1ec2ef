// A JSON tree that keeps the order of members and the digits of numbers, and finds members in logarithmic time.
#pragma once

#include "runtime/schema/name_index.hpp"
#include <troupe/error.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace troupe::schema::json {

enum class kind : std::uint8_t { null, boolean, number, string, array, object };

struct value {
  kind type = kind::null;
  std::string key;          // the name that this value has in its object
  std::string text;         // the content of a string, or the spelling of another scalar
  std::vector<value> items; // elements or members
  name_index members;

  bool is(kind wanted) const noexcept { return type == wanted; }
  bool is_true() const noexcept { return type == kind::boolean && text == "true"; }

  /// Null if this is no object or has no such member.
  const value* find(std::string_view name) const;

  /// The member, if it is a string.
  const std::string* find_string(std::string_view name) const;

  /// Must follow a change to an object's `items`. Returns the position of a repeated key.
  std::optional<std::size_t> index_members() { return members.build(items, &value::key); }
};

enum class input : std::uint8_t { schema, schema_with_comments, record, schemaless_record };

/// Applies the limits and the error code of the kind of input. Repeated keys are an error in a record.
/// The other kinds keep the last.
result<value> parse(std::string_view text, input what);

enum class spelling : std::uint8_t {
  as_written,
  sorted,    // members by key
  canonical, // also one spelling for each number, so that equal values have equal text
};

/// Appends the value without spaces.
void print(std::string& out, const value& printed, spelling how = spelling::as_written);
std::string to_text(const value& printed, spelling how = spelling::as_written);

/// Appends a string literal in which control characters are escaped. False if `text` is not UTF-8.
bool print_string(std::string& out, std::string_view text);

/// Appends the shortest digits that read back as `real`, or the string "NaN", "Infinity" or "-Infinity".
void print_real(std::string& out, float real);
void print_real(std::string& out, double real);

/// For messages: a short scalar as it is, or "an object" or "an array".
std::string describe(const value& described);

/// The JSON Pointer from `root` to a value inside it, as "#/properties/id". Searches the whole tree.
std::optional<std::string> pointer_to(const value& root, const value& inner);

} // namespace troupe::schema::json
