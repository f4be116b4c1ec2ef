#include "cli/schema/schema_input.hpp"

#include "cli/common/json.hpp"
#include "config/text/text.hpp"
#include "runtime/base/input_file.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema/limits.hpp"

#include <algorithm>
#include <filesystem>
#include <re2/re2.h>

namespace troupe::command {

namespace {

std::string as_identifier(std::string_view text) {
  auto word = strings::lower(config::trim(text));
  std::ranges::replace(word, '-', '_');
  std::ranges::replace(word, ' ', '_');
  return word;
}

/// Avro schemas are often in .json files too.
std::optional<schema::format> format_of_content(const std::string& text) {
  static const RE2 protobuf{R"((?m)^\s*(syntax\s*=|(message|enum)\s+\w+\s*\{))"};
  auto document = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false, /*ignore_comments=*/true);
  if (document.is_discarded())
    return RE2::PartialMatch(text, protobuf) ? std::optional{schema::format::protobuf} : std::nullopt;
  if (document.is_string() || document.is_array())
    return schema::format::avro;
  auto has_any = [&](std::initializer_list<const char*> keys) {
    return std::ranges::any_of(keys, [&](const char* key) { return document.contains(key); });
  };
  if (has_any({"fields", "symbols", "logicalType", "size", "values"}) && !has_any({"$schema"}))
    return schema::format::avro;
  if (has_any({"$schema", "$id", "$ref", "properties", "additionalProperties", "oneOf", "anyOf", "allOf"})
      || (has_any({"type"}) && document["type"] == "object"))
    return schema::format::json;
  return std::nullopt;
}

result<schema::format> infer_format(const std::string& text, const std::string& path) {
  auto extension = strings::lower(std::filesystem::path{path}.extension().string());
  if (extension == ".avsc" || extension == ".avro")
    return schema::format::avro;
  if (extension == ".proto")
    return schema::format::protobuf;
  if (extension == ".avdl")
    return fail(errc::invalid_argument, "Avro IDL is not a registry format: convert it with `avro-tools idl2schemata`");
  if (auto found = format_of_content(text))
    return *found;
  if (extension == ".json" && !nlohmann::json::accept(text))
    return schema::format::json; // whose parser names the place of the syntax error
  return fail(
      errc::invalid_argument,
      "cannot tell the schema's format: set it to avro, protobuf or json, with --type or a topology's 'format'");
}

result<void> clean_schema_text(std::string& text) {
  text = std::string{without_byte_order_mark(text)};
  RE2::GlobalReplace(&text, "\r\n?", "\n");
  if (text.find_first_not_of(" \t\n") == text.npos)
    return fail(errc::invalid_argument, "the schema is empty");
  auto lines = config::split_trimmed(text, '\n');
  if (auto bad = std::ranges::find_if_not(lines, is_utf8); bad != lines.end())
    return fail(errc::invalid_argument,
                "line " + std::to_string(bad - lines.begin() + 1) + " is not UTF-8 text: save the file as UTF-8");
  return {};
}

} // namespace

result<schema::compatibility> parse_level(std::string_view text) {
  if (auto level = schema::parse_compatibility(as_identifier(text)))
    return *level;
  return fail(errc::invalid_argument, "'" + std::string{text}
                                          + "' is not a compatibility level: use none, backward, forward or full, "
                                            "the last three also with _transitive");
}

result<schema::format> parse_format_name(std::string_view text) {
  auto word = as_identifier(text);
  if (word == "json_schema" || word == "jsonschema")
    return schema::format::json;
  if (auto format = schema::parse_format(word == "proto" ? "protobuf" : word))
    return *format;
  return fail(errc::invalid_argument, "'" + std::string{text} + "' is not a format: use avro, protobuf or json");
}

result<schema_client::schema_source> schema_of_text(std::string text, const std::string& path,
                                                    std::string_view format) {
  if (auto cleaned = clean_schema_text(text); !cleaned)
    return fail(std::move(cleaned));
  auto type = format.empty() ? infer_format(text, path) : parse_format_name(format);
  if (!type)
    return fail(std::move(type));
  return schema_client::schema_source{*type, std::move(text)};
}

result<schema_client::schema_source> read_schema_file(const std::string& path, std::string_view format) {
  auto name = path == "-" ? "standard input" : path;
  auto text = read_input_file(path == "-" ? "/dev/stdin" : path, {.max_bytes = schema::limits::schema_bytes});
  if (!text)
    return fail(errc::invalid_argument, "cannot read " + name + ": " + text.error().detail);
  auto source = schema_of_text(std::move(*text), path, format);
  if (!source)
    source.error().detail.insert(0, name + ": ");
  return source;
}

} // namespace troupe::command
