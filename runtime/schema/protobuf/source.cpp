#include "runtime/schema/protobuf/source.hpp"

#include "runtime/base/text.hpp"
#include "runtime/schema/protobuf/source_limits.hpp"

#include <algorithm>

#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/stubs/strutil.h>

namespace troupe::schema::protobuf {

namespace {

constexpr std::string_view blank_characters = " \t\r\n";
constexpr std::string_view editions_refusal =
    R"(Protobuf editions are not supported: use syntax = "proto3" or "proto2")";

class first_syntax_error final : public pb::io::ErrorCollector {
public:
  void AddError(int line, int column, const std::string& why) override {
    if (message.empty())
      message = place_in_text(line, column) + library_message(why);
  }

  std::string message;
};

/// libprotobuf parses nested messages and option values recursively, so their depth is checked first.
result<void> check_tokens(std::string_view text) {
  pb::io::ArrayInputStream input{text.data(), static_cast<int>(text.size())};
  first_syntax_error failure;
  pb::io::Tokenizer tokens{&input, &failure};
  int depth = 0;
  int dots = 0;
  for (bool is_first = true; tokens.Next() && failure.message.empty(); is_first = false) {
    const auto& token = tokens.current();
    auto refuse = [&](errc code, std::string_view why) {
      return fail(code, place_in_text(token.line, token.column).append(why));
    };
    if (is_first && token.text == "edition")
      return refuse(errc::malformed, editions_refusal);
    if (token.type == pb::io::Tokenizer::TYPE_IDENTIFIER && token.text.size() > name_max_bytes)
      return refuse(errc::too_large, "a name is longer than " + std::to_string(name_max_bytes) + " bytes");
    if (token.type != pb::io::Tokenizer::TYPE_SYMBOL)
      continue;
    const auto symbol = token.text.front();
    depth = std::max(depth + (symbol == '{' || symbol == '<') - (symbol == '}' || symbol == '>'), 0);
    dots = symbol == '.' || symbol == '(' || symbol == ')' ? dots + (symbol == '.') : 0;
    if (depth > nesting_max || dots > 2 * nesting_max)
      return refuse(errc::too_large, "nested more than " + std::to_string(nesting_max) + " levels deep");
  }
  if (!failure.message.empty())
    return fail(errc::malformed, failure.message);
  return {};
}

/// Options that Protobuf gained after 3.21. They do not affect records.
bool is_newer_option(const pb::UninterpretedOption& option) {
  constexpr std::array names{"debug_redact", "declaration", "deprecated_legacy_json_field_conflicts",
                             "retention",    "targets",     "verification"};
  return option.name_size() > 0 && !option.name(0).is_extension()
         && std::ranges::find(names, option.name(0).name_part()) != names.end();
}

/// Only a parser leaves options uninterpreted, and libprotobuf trusts their text.
bool has_uninterpreted_option(const pb::Message& element) {
  const auto& reflection = *element.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(element, &fields);
  return std::ranges::any_of(fields, [&](const pb::FieldDescriptor* field) {
    if (field->message_type() == pb::UninterpretedOption::descriptor())
      return true;
    if (!field->message_type() || !field->is_repeated())
      return field->message_type() && has_uninterpreted_option(reflection.GetMessage(element, field));
    for (int i = 0; i < reflection.FieldSize(element, field); ++i)
      if (has_uninterpreted_option(reflection.GetRepeatedMessage(element, field, i)))
        return true;
    return false;
  });
}

} // namespace

void drop_options(pb::Message& element, const std::function<bool(const pb::UninterpretedOption&)>& is_dropped) {
  const auto& reflection = *element.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(element, &fields);
  for (const auto* field : fields) {
    if (!field->message_type())
      continue;
    if (!field->is_repeated()) {
      drop_options(*reflection.MutableMessage(&element, field), is_dropped);
    } else if (field->message_type() == pb::UninterpretedOption::descriptor()) {
      auto options = reflection.GetMutableRepeatedFieldRef<pb::UninterpretedOption>(&element, field);
      int kept = 0;
      for (int i = 0; i < options.size(); ++i)
        if (!is_dropped(options.Get(i, nullptr)))
          options.SwapElements(kept++, i);
      while (options.size() > kept)
        options.RemoveLast();
    } else {
      for (int i = 0; i < reflection.FieldSize(element, field); ++i)
        drop_options(*reflection.MutableRepeatedMessage(&element, field, i), is_dropped);
    }
  }
}

std::string place_in_text(int line, int column) {
  return line < 0 ? "" : "line " + std::to_string(line + 1) + ", column " + std::to_string(column + 1) + ": ";
}

std::string library_message(std::string_view text) {
  constexpr std::size_t max_bytes = 400;
  return printable(text.substr(0, max_bytes)) + (text.size() > max_bytes ? "..." : "");
}

bool is_serialized(std::string_view text) noexcept {
  const auto first = text.find_first_not_of(blank_characters);
  if (first == std::string_view::npos)
    return false;
  return std::ranges::all_of(text.substr(first, text.find_last_not_of(blank_characters) + 1 - first), [](char c) {
    return pb::ascii_isalnum(c) || std::string_view{"+/=\r\n"}.find(c) != std::string_view::npos;
  });
}

result<std::unique_ptr<source>> read_text(std::string_view text) {
  if (text.find_first_not_of(blank_characters) == std::string_view::npos)
    return fail(errc::malformed, "the schema is empty");
  if (auto checked = check_tokens(text); !checked)
    return fail(std::move(checked));
  pb::io::ArrayInputStream input{text.data(), static_cast<int>(text.size())};
  first_syntax_error failure;
  pb::io::Tokenizer tokens{&input, &failure};
  auto read = std::make_unique<source>();
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&failure);
  parser.RecordSourceLocationsTo(&read->places);
  if (!parser.Parse(&tokens, &read->file) || !failure.message.empty())
    return fail(errc::malformed, failure.message);
  read->file.clear_source_code_info();
  if (auto checked = check_limits(read->file); !checked)
    return fail(std::move(checked));
  drop_options(read->file, is_newer_option);
  return read;
}

result<std::unique_ptr<source>> read_serialized(std::string_view base64) {
  auto read = std::make_unique<source>();
  std::string data;
  if (!pb::Base64Unescape({base64.data(), base64.size()}, &data) || !read->file.ParseFromString(data)
      || has_uninterpreted_option(read->file))
    return fail(errc::malformed, "the schema is neither .proto text nor a base64 FileDescriptorProto");
  if (read->file.syntax() == "editions")
    return fail(errc::malformed, std::string{editions_refusal});
  read->file.clear_source_code_info();
  if (auto checked = check_limits(read->file); !checked)
    return fail(std::move(checked));
  return read;
}

} // namespace troupe::schema::protobuf
