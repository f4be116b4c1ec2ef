#include "actors/builtin/record_fields.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema/framing.hpp"
#include "runtime/schema_client/field_identity.hpp"
#include "runtime/worker/asks/replies.hpp"

#include <troupe/schema_codec.hpp>

namespace troupe::builtin {

namespace {

void replace_null_spellings(json::value& node, const std::vector<std::string>& spellings) {
  if (spellings.empty())
    return;
  for (auto& item : node.items)
    replace_null_spellings(item, spellings);
  if (node.type < json::kind::array && std::ranges::count(spellings, node.text) > 0) {
    node.type = json::kind::null;
    node.text = "null";
  }
}

} // namespace

void record_fields::reset(const message& input) {
  input_ = input;
  is_key_decoded_ = is_value_decoded_ = has_parsed_value_ = false;
}

void record_fields::release() {
  if (reader_.release(key_, value_) || (input_.has_value() && input_.value().size() > kept_json_max_bytes)) {
    value_ = {};
    reset({});
  }
}

void record_fields::revisit(const message& input) {
  // `input_` pins its bytes, so their address identifies them.
  const auto keeps_value = is_value_decoded_ && input.has_value() && input.value().data() == input_.value().data();
  reset(input);
  is_value_decoded_ = keeps_value;
}

void record_fields::swap_value(json::value& value) {
  std::swap(value_, value);
  replace_null_spellings(value_, nulls_.spellings);
  is_value_decoded_ = true;
  has_parsed_value_ = true;
}

json::value& record_fields::document_with(const field_path& field) {
  if (field.is_on_key && !is_key_decoded_) {
    reader_.read(input_.has_key() ? input_.key<decoded_text>().text : "null", key_);
    is_key_decoded_ = true;
  } else if (!field.is_on_key && !is_value_decoded_) {
    reader_.read(input_.has_value() ? input_.value<decoded_text>().text : "null", value_);
    replace_null_spellings(value_, nulls_.spellings);
    is_value_decoded_ = true;
  }
  auto& document = field.is_on_key ? key_ : value_;
  if (!field.steps.empty() && document.is(json::kind::string)) {
    const auto parsed = json::parse(document.text, json::input::schemaless_record);
    reject(field, parsed ? "it is a string" : parsed.error().detail);
  }
  return document;
}

const json::value& record_fields::document_with_header(const field_path& field) {
  if (const auto text = input_.header(schema_client::header_name_of(field).value())) {
    header_ = schema_client::header_document(field, *text);
    return header_;
  }
  return document_with({}); // a value that is not JSON lacks the field, which is no error for a header
}

json::value* record_fields::find(const field_path& field) {
  const auto* found = schema_client::find_field(document_with(field), field.steps);
  if (std::string printed; field.steps.empty() && !json::print_string(printed, found->text))
    reject(field, "it is not UTF-8");
  return const_cast<json::value*>(found);
}

json::value& record_fields::get(const field_path& field) {
  if (auto* found = find(field))
    return *found;
  if (std::ranges::none_of(nulls_.optional, [&](const auto& one) {
        return one.is_on_key == field.is_on_key && one.steps == field.steps;
      }))
    reject(field, "the field is missing");
  return missing_;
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
    reject(field, describe(found) + " is not a number; list it in options.nulls if it stands for no value");
  return text;
}

std::string record_fields::identity(const field_path& field) { return schema_client::identity_of(get(field)); }

std::string record_fields::key_from(const std::vector<field_path>& fields) {
  if (fields.size() == 1)
    return identity(fields.front());
  return '['
         + strings::join(fields, ",", [this](const auto& field) { return schema_client::normalized_json(get(field)); })
         + ']';
}

bool record_fields::meets(const std::vector<field_condition>& conditions) {
  auto reads_inside_value = [](const auto& one) { return std::ranges::any_of(one.fields(), is_inside_value); };
  if (!has_parsed_value_ && is_blank_line(input_) && std::ranges::any_of(conditions, reads_inside_value))
    return false;
  auto documents = [this](const field_path& field) -> const json::value& {
    return schema_client::header_name_of(field) ? document_with_header(field) : document_with(field);
  };
  return std::ranges::all_of(conditions, [&](const auto& one) { return one.holds(documents); });
}

void record_fields::reject(const field_path& field, const std::string& why) const {
  throw decode_error{"a record with the field '" + printable(field.name) + "'",
                     field.is_on_key ? input_.key() : input_.value(), why};
}

bool is_blank_line(const message& input) {
  // With its schema in a header, a binary record may consist of the same bytes.
  return input.has_value() && input.value().find_first_not_of(" \t\r\n") == std::string_view::npos
         && !input.header(schema::value_schema_id_header);
}

bool is_ask(const message& input, const context& in) {
  const auto header = input.header(detail::ask_header);
  return header && worker::ask_id_of(*header, in.name());
}

bool has_no_registry(const schema_unavailable& thrown) {
  return std::string_view{thrown.what()}.find("schema_registry_listener") != std::string_view::npos;
}

void erase_header(outgoing_message& record, std::string_view name) {
  std::erase_if(record.headers, [name](const message_header& header) { return header.key == name; });
}

} // namespace troupe::builtin
