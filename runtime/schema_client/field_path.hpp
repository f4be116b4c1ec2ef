// Names a field in the JSON key or value of a record: customer.country, items.0.name, key.id.
//
// A path starts in the value, unless it starts with `key` or `value`. In an array, a number selects an element.
#pragma once

#include "runtime/schema/json/value.hpp"

namespace troupe::schema_client {

struct field_path {
  bool is_on_key = false;
  std::string steps{}; ///< empty: the whole key or value
  std::string name{};  ///< as it was written

  /// Error: invalid_argument, with advice as its detail.
  static result<field_path> parse(std::string_view text);
};

/// The member or element that `steps` starts with, which it then removes from `steps`. Null if there is none.
/// A name may itself contain dots. Of the members `log` and `log.level`, the shortest that leads to the field counts.
const schema::json::value* take_step(const schema::json::value& node, std::string_view& steps);

/// Null if the document lacks the field.
const schema::json::value* find_field(const schema::json::value& document, std::string_view steps);

enum class field_choice : bool { keep, drop };

/// Keeps only these fields, or drops them. In an array, a step that is no number applies to every element.
void choose_fields(schema::json::value& document, const std::vector<std::string_view>& paths, field_choice choice);

schema::json::value json_node(schema::json::kind type, std::string_view text = {}, std::string_view key = {});

/// Text that is not JSON becomes one string. JSON may have bytes of Latin-1.
schema::json::value document_of(std::optional<std::string_view> text);

} // namespace troupe::schema_client
