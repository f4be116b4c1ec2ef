#include "actors/admin/shown_record.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/record/record_view.hpp"

#include <nlohmann/json.hpp>

namespace troupe::admin {

namespace {

using nlohmann::json;

/// Where a text that was cut ends without half a character.
std::size_t whole_characters(std::string_view text) {
  auto end = text.size();
  while (end > 0 && text.size() - end < 3 && (static_cast<unsigned char>(text[end - 1]) & 0xc0) == 0x80)
    --end;
  return end > 0 && static_cast<unsigned char>(text[end - 1]) >= 0xc0 ? end - 1 : text.size();
}

/// UTF-8 whose only control characters are line ends, tabs and the escapes that set a terminal's colours.
bool is_text(std::string_view data) {
  for (std::size_t i = 0; i < data.size(); ++i) {
    auto byte = static_cast<unsigned char>(data[i]);
    auto starts_colour = data.substr(i, 2) == "\033[" || data.substr(i, 2) == "\033(";
    if (byte < 0x20 && !starts_colour && byte != '\n' && byte != '\t' && byte != '\r')
      return false;
  }
  return is_utf8(data);
}

/// null, or what it is as text, or as hexadecimal digits, with its whole size.
json to_json(const std::optional<shown_bytes>& data) {
  if (!data)
    return nullptr;
  std::string_view content = data->content;
  if (content.size() < data->size_bytes)
    content = content.substr(0, whole_characters(content) - (content.ends_with('\033') ? 1 : 0));
  json out{{"size_bytes", data->size_bytes}};
  if (is_text(content))
    out["text"] = content;
  else
    out["hex"] = strings::hex(content.substr(0, data->max_bytes / 4));
  if (const auto& decoding = data->decoding; decoding && !decoding->error.empty())
    out["decode_error"] = decoding->error;
  else if (decoding)
    out["decoded"] = {{"schema_id", decoding->schema_id},
                      {"json", decoding->json.substr(0, decoding->json.size() < decoding->json_bytes
                                                            ? whole_characters(decoding->json)
                                                            : std::string::npos)},
                      {"json_bytes", decoding->json_bytes}};
  return out;
}

} // namespace

shown_record show_record(std::int32_t partition, offset at, timestamp_ms when, const record::record_view& record,
                         std::size_t max_bytes, std::size_t headers_max) {
  auto shown = [&](std::string_view data) {
    return shown_bytes{std::string{data.substr(0, max_bytes)}, data.size(), max_bytes};
  };
  auto nullable = [&](const std::optional<std::string_view>& data) {
    return data ? std::optional{shown(*data)} : std::nullopt;
  };
  shown_record out{partition, at, when, nullable(record.key), nullable(record.value), {}};
  for (auto& header : record.headers()) {
    if (out.headers.size() == headers_max)
      break;
    out.headers.emplace_back(shown(header.key), nullable(header.value));
  }
  return out;
}

json record_json(const shown_record& record) {
  auto headers = json::array();
  for (auto& [key, value] : record.headers)
    headers.push_back({{"key", to_json(std::optional{key})}, {"value", to_json(value)}});
  return {{"partition", record.partition}, {"offset", record.at.value()},    {"timestamp_ms", record.when.value()},
          {"key", to_json(record.key)},    {"value", to_json(record.value)}, {"headers", std::move(headers)}};
}

} // namespace troupe::admin
