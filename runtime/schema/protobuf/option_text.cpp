#include "runtime/schema/protobuf/option_text.hpp"

#include "runtime/base/text.hpp"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/stubs/strutil.h>
#include <google/protobuf/text_format.h>

namespace troupe::schema::protobuf {

namespace {

namespace pb = google::protobuf;

/// `index` is -1 unless the option is repeated.
std::string option_value(const pb::Message& options, const pb::FieldDescriptor& option, int index) {
  if (option.cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING)
    return string_literal(index < 0 ? options.GetReflection()->GetString(options, &option)
                                    : options.GetReflection()->GetRepeatedString(options, &option, index));
  pb::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  printer.SetHideUnknownFields(true);
  std::string text;
  printer.PrintFieldValueToString(options, &option, index, &text);
  if (!option.enum_type() && (text == "inf" || text == "-inf"))
    return text.replace(text.size() - 3, 3, "1e999"); // libprotobuf reads no other spelling in an option
  return option.message_type() ? "{ " + text + "}" : text;
}

std::string default_value(const pb::FieldDescriptor& field) {
  if (field.cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING)
    return string_literal(field.default_value_string());
  pb::FieldDescriptorProto declared;
  field.CopyTo(&declared);
  return declared.default_value();
}

} // namespace

std::string default_json_name(const std::string& name) {
  std::string converted;
  for (std::size_t i = 0; i < name.size(); ++i)
    if (name[i] != '_')
      converted += i > 0 && name[i - 1] == '_' ? pb::ascii_toupper(name[i]) : name[i];
  return converted;
}

std::string string_literal(std::string_view text) {
  std::string literal = "\"";
  while (!text.empty()) {
    auto character = first_character(text);
    auto is_readable = character && character->size_bytes > 1 && !is_control(character->code_point);
    std::string part{text.substr(0, is_readable ? character->size_bytes : 1)};
    literal += is_readable ? part : pb::CEscape(part);
    text.remove_prefix(part.size());
  }
  return literal + '"';
}

std::vector<std::string> option_text::of(const pb::Message& options) {
  const auto data = options.SerializePartialAsString();
  if (data.empty())
    return {};
  // Custom options are unknown fields until they are parsed with the pool's own copy of descriptor.proto.
  std::unique_ptr<pb::Message> own;
  if (const auto* type = pool_.FindMessageTypeByName(options.GetDescriptor()->full_name())) {
    own.reset(factory_.GetPrototype(type)->New());
    if (!own->ParsePartialFromString(data))
      own.reset();
  }
  const auto& known = own ? *own : options;
  std::vector<const pb::FieldDescriptor*> fields;
  known.GetReflection()->ListFields(known, &fields);
  std::vector<std::string> assignments;
  for (const auto* option : fields) {
    if (option->is_extension() && !own)
      continue; // one that this program was compiled with
    auto name = option->is_extension() ? "(" + option->full_name() + ")" : option->name();
    for (int i = 0; i < (option->is_repeated() ? known.GetReflection()->FieldSize(known, option) : 1); ++i)
      assignments.push_back(name + " = " + option_value(known, *option, option->is_repeated() ? i : -1));
  }
  return assignments;
}

std::vector<std::string> option_text::of(const pb::FieldDescriptor& field) {
  auto assignments = of(field.options());
  if (!field.is_extension() && field.json_name() != default_json_name(field.name()))
    assignments.insert(assignments.begin(), "json_name = " + string_literal(field.json_name()));
  if (field.has_default_value())
    assignments.insert(assignments.begin(), "default = " + default_value(field));
  return assignments;
}

} // namespace troupe::schema::protobuf
