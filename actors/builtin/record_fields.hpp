// The fields of one record. Its key and its value are each decoded when they are first used.
#pragma once

#include "actors/builtin/option_reader.hpp"

#include <troupe/handler.hpp>

namespace troupe::builtin {

namespace json = schema::json;

/// Every function throws decode_error if the record lacks what it needs.
class record_fields {
public:
  /// A `value` replaces that of the record.
  explicit record_fields(message input, std::optional<json::value> value = {})
      : input_(std::move(input)), value_(std::move(value)) {}

  const message& input() const { return input_; }
  /// The key or the value, whichever has the field. Text that is not JSON has no fields.
  json::value& document_with(const field_path& field);
  json::value& get(const field_path& field);
  /// As JSON spells it. The field may also be a string with a number.
  std::string number(const field_path& field);
  /// The text of one field, or a JSON array of several.
  std::string key_from(const std::vector<field_path>& fields);
  bool meets(const std::vector<field_condition>& conditions);

  [[noreturn]] void reject(const field_path& field, const std::string& why) const;

private:
  message input_;
  std::optional<json::value> key_;
  std::optional<json::value> value_;
};

/// Whether a caller has sent the record as an ask to this actor.
bool is_ask(const message& input, const context& in);
void erase_header(outgoing_message& record, std::string_view name);

} // namespace troupe::builtin
