#include "cli/produce/input_format.hpp"

#include "cli/common/time_unit.hpp"
#include "runtime/base/file_format.hpp"
#include "runtime/base/input_file.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema/limits.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/text.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <stdexcept>

namespace troupe::command {

namespace {

// The functions for JSON throw std::invalid_argument.

/// Null if the field is missing or null.
const nlohmann::json* input_field(const nlohmann::json& object, const std::string& name) {
  auto found = object.find(name);
  return found == object.end() || found->is_null() ? nullptr : &*found;
}

std::optional<bytes> input_bytes(const nlohmann::json& object, const std::string& name) {
  if (const auto* text = input_field(object, name)) {
    if (!text->is_string())
      throw std::invalid_argument{'"' + name + "\" must be a string or null"};
    return bytes::copy_of(text->get_ref<const std::string&>());
  }
  const auto* encoded = input_field(object, name + "_base64");
  if (!encoded)
    return std::nullopt;
  if (encoded->is_string())
    if (auto data = security::from_base64(encoded->get_ref<const std::string&>()))
      return bytes::copy_of(*data);
  throw std::invalid_argument{'"' + name + "_base64\" is not valid base64"};
}

/// Of the JSON string that starts at `at`; beyond the text if there is none.
std::size_t closing_quote(std::string_view text, std::size_t at) {
  for (++at; at < text.size() && text[at] != '"';)
    at += text[at] == '\\' ? 2 : 1;
  return at;
}

/// The text of the top-level member `name` of a valid JSON object. Printing the parsed member would round its numbers.
std::string_view member_text(std::string_view object, const std::string& name) {
  std::string_view found;
  std::size_t depth = 0;
  std::size_t member_start = 0;
  std::size_t colon = 0;
  for (std::size_t at = 0; at < object.size(); ++at) {
    auto c = object[at];
    if (c == '"')
      at = closing_quote(object, at);
    if (depth == 1 && c == ':')
      colon = at;
    if (depth == 1 && (c == ',' || c == '}') && colon > member_start) {
      auto key = nlohmann::json::parse(object.substr(member_start, colon - member_start)).get<std::string>();
      if (key == name || (found.empty() && security::is_same_name(key, name)))
        found = object.substr(colon + 1, at - colon - 1);
    }
    if (c == '{' || c == '[')
      ++depth;
    if (depth == 1 && (c == ',' || c == '{'))
      member_start = at + 1;
    if ((c == '}' || c == ']') && --depth == 0)
      break;
  }
  return found;
}

std::optional<bytes> input_part(const nlohmann::json& object, std::string_view text, const std::string& name,
                                bool is_json) {
  const auto* part = input_field(object, name);
  if (!is_json && part && !part->is_string() && object.contains(name + "_schema_id"))
    throw std::invalid_argument{'"' + name + "\" was decoded with a schema: name a subject with --" + name + "-schema"};
  if (!is_json && (!part || part->is_string()))
    return input_bytes(object, name);
  if (is_json && input_field(object, name + "_base64"))
    throw std::invalid_argument{'"' + name + "_base64\" cannot be encoded with a schema: give JSON in \"" + name + '"'};
  return part ? std::optional{bytes::copy_of(strings::trim(member_text(text, name)))} : std::nullopt;
}

/// -1 stands for none.
std::int64_t input_number(const nlohmann::json& object, const std::string& name, std::uint64_t most) {
  const auto* number = input_field(object, name);
  if (!number)
    return -1;
  if (number->is_number_unsigned() ? number->get<std::uint64_t>() > most : *number != -1)
    throw std::invalid_argument{'"' + name + "\" must be an integer from 0 to " + std::to_string(most)};
  return number->get<std::int64_t>();
}

/// Gives the fields their lower-case names. One that exists in both spellings keeps the other, and so counts as
/// unknown.
void normalize_fields(nlohmann::json& object, std::vector<std::string>& warnings) {
  static constexpr std::array<std::string_view, 11> known{"topic",   "partition",     "offset",         "timestamp",
                                                          "key",     "value",         "key_base64",     "value_base64",
                                                          "headers", "key_schema_id", "value_schema_id"};
  if (!object.is_object())
    return;
  std::vector<std::string> others;
  for (const auto& field : object.items())
    if (std::ranges::find(known, field.key()) == known.end())
      others.push_back(field.key());
  for (const auto& name : others) {
    auto lower = strings::lower(name);
    if (std::ranges::find(known, lower) != known.end() && !object.contains(lower))
      object[lower] = std::move(object[name]);
    else
      warnings.push_back("the field \"" + printable(name.substr(0, 100)) + "\" is ignored");
  }
}

void check_timestamp_unit(std::int64_t timestamp, std::vector<std::string>& warnings) {
  if (auto unit = suspected_time_unit(timestamp); !unit.empty())
    warnings.push_back("\"timestamp\" looks like " + std::string{unit} + ", but is read as milliseconds since 1970"
                       + (unit == "seconds" ? "; retention may delete the record at once" : ""));
}

/// Parsed JSON can take thirty times the memory of its text. An empty array or object counts twice.
bool is_json_too_wide(std::string_view text) {
  if (text.size() <= schema::limits::record_values)
    return false;
  std::size_t values = 0;
  for (std::size_t at = 0; at < text.size(); ++at)
    if (text[at] == '"')
      at = closing_quote(text, at);
    else if (text[at] == ',' || text[at] == '[' || text[at] == '{')
      ++values;
  return values > schema::limits::record_values;
}

client::new_record record_of_json(std::string_view text, const input_format& format,
                                  std::vector<std::string>& warnings) {
  if (is_json_too_deep(text))
    throw std::invalid_argument{"the JSON is nested deeper than " + std::to_string(input_depth_max) + " levels"};
  if (is_json_too_wide(text))
    throw std::invalid_argument{"the JSON has more than " + std::to_string(schema::limits::record_values)
                                + " values: split the record, or give its value as one string"};
  auto object = nlohmann::json::parse(text, nullptr, false);
  if (!object.is_object())
    throw std::invalid_argument{"not a JSON object"};
  normalize_fields(object, warnings);
  if (!object.contains("value") && !object.contains("value_base64"))
    throw std::invalid_argument{"the object has no \"value\"; to send the line itself, leave out --input-format"};
  client::new_record record{input_part(object, text, "key", format.has_json_key),
                            input_part(object, text, "value", format.has_json_value)};
  record.timestamp = timestamp_ms{input_number(object, "timestamp", INT64_MAX)};
  check_timestamp_unit(record.timestamp.value(), warnings);
  if (format.keeps_partitions)
    record.partition = partition_id{static_cast<std::int32_t>(input_number(object, "partition", INT32_MAX))};
  if (auto headers = object.find("headers"); headers != object.end())
    for (auto& header : *headers) {
      normalize_fields(header, warnings);
      auto key = input_bytes(header, "key");
      if (!headers->is_array() || !key)
        throw std::invalid_argument{R"("headers" must be an array of objects with "key" and "value")"};
      record.headers.push_back({std::string{key->view()}, input_bytes(header, "value")});
    }
  return record;
}

} // namespace

bool input_format::is_filler(std::string_view line) const {
  auto holds_json = kind == input_kind::json_lines || (kind == input_kind::lines && has_json_value && !empty_is_null);
  return holds_json && line.find_first_not_of(" \t") == line.npos;
}

result<std::string_view> input_format::clean(std::string_view line, bool is_first) const {
  if (is_raw || kind == input_kind::whole)
    return line;
  if (auto format = is_first ? compressor_of(line) : ""; !format.empty())
    return fail(errc::wrong_format, "the input is compressed: pipe it through `"
                                        + (format == "zip" ? "funzip" : std::string{format} + " -dcf")
                                        + "`, or use --input-format whole");
  if (is_first && is_utf16(line))
    return fail(errc::wrong_format, "the input is UTF-16: convert it with `iconv -f UTF-16 -t UTF-8`, or use --raw");
  if (is_first)
    line = without_byte_order_mark(line);
  if (line.ends_with('\r'))
    line.remove_suffix(1);
  return line;
}

result<client::new_record> input_format::parse(std::string_view text, std::vector<std::string>* warnings) const try {
  std::vector<std::string> unwanted;
  auto at = key_separator.empty() ? text.npos : text.find(key_separator);
  auto record = kind == input_kind::json_lines ? record_of_json(text, *this, warnings ? *warnings : unwanted)
                : at == text.npos              ? client::make_record(text)
                                  : client::make_record(text.substr(0, at), text.substr(at + key_separator.size()));
  if (empty_is_null && record.value && record.value->empty())
    record.value.reset();
  return record;
} catch (const std::invalid_argument& problem) {
  return fail(errc::malformed, problem.what());
}

} // namespace troupe::command
