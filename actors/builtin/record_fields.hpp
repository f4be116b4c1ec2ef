// The fields of one record. Its key and its value are each decoded when they are first used.
#pragma once

#include "actors/builtin/json_reader.hpp"
#include "actors/builtin/option_reader.hpp"

#include <troupe/handler.hpp>

namespace troupe::builtin {

/// The options `optional` and `nulls`.
struct null_rules {
  null_rules() = default;
  explicit null_rules(option_reader& read) : optional(read.fields("optional")), spellings(read.list("nulls")) {}

  std::vector<field_path> optional;   ///< null where they are missing
  std::vector<std::string> spellings; ///< of null, in any field of the value
};

/// Every function throws decode_error if the record lacks what it needs.
class record_fields {
public:
  explicit record_fields(message input, null_rules nulls = {}) : input_(std::move(input)), nulls_(std::move(nulls)) {}

  /// Frees the memory of a long record when it goes out of scope.
  auto releaser() {
    auto release = [](record_fields* self) { self->release(); };
    return std::unique_ptr<record_fields, decltype(release)>{this};
  }
  /// Continues with another record, and reuses the memory of this one.
  void reset(const message& input);
  /// Likewise, but keeps the decoded value if `input` is the current record again.
  void revisit(const message& input);
  /// Takes `value` in place of the record's own, and leaves it unspecified.
  void swap_value(json::value& value);

  const message& input() const { return input_; }
  /// The key or the value, whichever has the field. Text that is not JSON has no fields.
  json::value& document_with(const field_path& field);
  /// For `header.NAME`: a document with that header or, if the record has none, the value. Valid until the next call.
  const json::value& document_with_header(const field_path& field);
  /// Null if the field is missing.
  json::value* find(const field_path& field);
  json::value& get(const field_path& field);
  /// As JSON spells it. The field may also be a string with a number.
  std::string number(const field_path& field);
  /// One spelling for values that count as equal, such as 200, 200.0 and "200".
  std::string identity(const field_path& field);
  /// The identity of one field, or a JSON array of several.
  std::string key_from(const std::vector<field_path>& fields);
  /// False for a blank line if a condition names a field inside the value.
  bool meets(const std::vector<field_condition>& conditions);

  [[noreturn]] void reject(const field_path& field, const std::string& why) const;

private:
  void release();

  message input_;
  null_rules nulls_;
  json_reader reader_;
  json::value key_;
  json::value value_;
  json::value header_;
  json::value missing_ = schema_client::json_node(json::kind::null, "null");
  bool is_key_decoded_ = false;
  bool is_value_decoded_ = false;
  bool has_parsed_value_ = false; ///< from swap_value()
};

/// Whether a tombstone lacks the field.
inline bool is_inside_value(const field_path& field) { return !field.is_on_key && !field.steps.empty(); }
/// Whether the value is a blank line, which is skipped wherever a field of it is needed.
bool is_blank_line(const message& input);
/// Whether a caller has sent the record as an ask to this actor.
bool is_ask(const message& input, const context& in);
/// Whether no registry is configured at all, so that waiting for one would not help.
bool has_no_registry(const schema_unavailable& thrown);
void erase_header(outgoing_message& record, std::string_view name);

} // namespace troupe::builtin
