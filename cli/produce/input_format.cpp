#include "cli/produce/input_format.hpp"

#include "runtime/base/input_file.hpp"
#include "runtime/security/crypto.hpp"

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

/// -1 stands for none.
std::int64_t input_number(const nlohmann::json& object, const std::string& name, std::uint64_t most) {
  const auto* number = input_field(object, name);
  if (!number)
    return -1;
  if (number->is_number_unsigned() ? number->get<std::uint64_t>() > most : *number != -1)
    throw std::invalid_argument{'"' + name + "\" must be an integer from 0 to " + std::to_string(most)};
  return number->get<std::int64_t>();
}

client::new_record record_of_json(std::string_view text, bool keeps_partition) {
  if (is_json_too_deep(text))
    throw std::invalid_argument{"the JSON is nested deeper than " + std::to_string(input_depth_max) + " levels"};
  auto object = nlohmann::json::parse(text, nullptr, false);
  if (!object.is_object())
    throw std::invalid_argument{"not a JSON object"};
  if (!object.contains("value") && !object.contains("value_base64"))
    throw std::invalid_argument{"the object has no \"value\"; to send the line itself, leave out --input-format"};
  client::new_record record{input_bytes(object, "key"), input_bytes(object, "value")};
  record.timestamp = timestamp_ms{input_number(object, "timestamp", INT64_MAX)};
  if (keeps_partition)
    record.partition = partition_id{static_cast<std::int32_t>(input_number(object, "partition", INT32_MAX))};
  if (const auto* headers = input_field(object, "headers"))
    for (const auto& header : *headers) {
      auto key = input_bytes(header, "key");
      if (!headers->is_array() || !key)
        throw std::invalid_argument{R"("headers" must be an array of objects with "key" and "value")"};
      record.headers.push_back({std::string{key->view()}, input_bytes(header, "value")});
    }
  return record;
}

} // namespace

result<std::string_view> input_format::clean(std::string_view line, bool is_first) const {
  if (is_raw || kind == input_kind::whole)
    return line;
  auto has_utf16_mark = line.starts_with("\xff\xfe") || line.starts_with("\xfe\xff");
  if (is_first && has_utf16_mark && line.substr(2, 2).find('\0') != line.npos)
    return fail(errc::wrong_format, "the input is UTF-16: convert it with `iconv -f UTF-16 -t UTF-8`, or use --raw");
  if (is_first && line.starts_with("\xef\xbb\xbf"))
    line.remove_prefix(3);
  if (line.ends_with('\r'))
    line.remove_suffix(1);
  return line;
}

result<client::new_record> input_format::parse(std::string_view text) const try {
  auto at = key_separator.empty() ? text.npos : text.find(key_separator);
  auto record = kind == input_kind::json_lines ? record_of_json(text, keeps_partitions)
                : at == text.npos              ? client::make_record(text)
                                  : client::make_record(text.substr(0, at), text.substr(at + key_separator.size()));
  if (empty_is_null && record.value && record.value->empty())
    record.value.reset();
  return record;
} catch (const std::invalid_argument& problem) {
  return fail(errc::malformed, problem.what());
}

} // namespace troupe::command
