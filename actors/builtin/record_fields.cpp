#include "actors/builtin/record_fields.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/worker/replies.hpp"

#include <troupe/schema_codec.hpp>

namespace troupe::builtin {

json::value& record_fields::document_with(const field_path& field) {
  auto& document = field.is_on_key ? key_ : value_;
  const auto is_null = field.is_on_key ? !input_.has_key() : !input_.has_value();
  if (!document)
    document = schema_client::document_of(
        is_null ? "null" : (field.is_on_key ? input_.key<decoded_text>() : input_.value<decoded_text>()).text);
  if (!field.steps.empty() && document->is(json::kind::string)) {
    const auto parsed = json::parse(document->text, json::input::schemaless_record);
    reject(field, parsed ? "it is a string" : parsed.error().detail);
  }
  return *document;
}

json::value& record_fields::get(const field_path& field) {
  const auto* found = schema_client::find_field(document_with(field), field.steps);
  if (!found)
    reject(field, "the field is missing");
  if (std::string printed; field.steps.empty() && !json::print_string(printed, found->text))
    reject(field, "it is not UTF-8");
  return const_cast<json::value&>(*found);
}

std::string record_fields::number(const field_path& field) {
  const auto& found = get(field);
  if (found.is(json::kind::number))
    return found.text;
  auto digits = strings::trim(found.text);
  std::string text = digits.starts_with('-') ? "-" : "";
  if (digits.starts_with('-') || digits.starts_with('+'))
    digits.remove_prefix(1);
  while (digits.size() > 1 && digits[0] == '0' && digits[1] >= '0' && digits[1] <= '9')
    digits.remove_prefix(1);
  if (!schema_client::is_number_text(text.append(digits)))
    reject(field, describe(found) + " is not a number");
  return text;
}

std::string record_fields::key_from(const std::vector<field_path>& fields) {
  auto part = [&](const field_path& field) {
    const auto& found = get(field);
    auto text =
        found.is(json::kind::string) && fields.size() == 1 ? found.text : to_text(found, json::spelling::sorted);
    // Writers differ on 200 and 200.0, which must be one key.
    if (found.is(json::kind::number) && text.find('.') != text.npos && text.find_first_of("eE") == text.npos)
      text.erase(text.find_last_not_of('.', text.find_last_not_of('0')) + 1);
    return text;
  };
  return fields.size() == 1 ? part(fields.front()) : '[' + strings::join(fields, ",", part) + ']';
}

bool record_fields::meets(const std::vector<field_condition>& conditions) {
  return std::ranges::all_of(conditions, [this](const auto& one) { return one.holds_in(document_with(one.field)); });
}

void record_fields::reject(const field_path& field, const std::string& why) const {
  throw decode_error{"a record with the field '" + printable(field.name) + "'",
                     field.is_on_key ? input_.key() : input_.value(), why};
}

bool is_ask(const message& input, const context& in) {
  const auto header = input.header(detail::ask_header);
  return header && worker::ask_id_of(*header, in.name());
}

void erase_header(outgoing_message& record, std::string_view name) {
  std::erase_if(record.headers, [name](const message_header& header) { return header.key == name; });
}

} // namespace troupe::builtin
