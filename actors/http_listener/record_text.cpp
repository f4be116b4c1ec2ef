#include "actors/http_listener/record_text.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>

#include <nlohmann/json.hpp>

namespace troupe::http_listener {

namespace {

bool is_json_structure(std::string_view text) {
  const auto inner = strings::trim(text);
  // The library would take a NUL for the end of the text.
  return (inner.starts_with('{') || inner.starts_with('[')) && inner.find('\0') == inner.npos
         && nlohmann::json::accept(inner);
}

/// "name":null, "name":"text" or "name_base64":"..."
void append_bytes_member(std::string_view name, std::optional<std::string_view> data, std::string& out) {
  out.append(1, '"').append(name);
  if (!data)
    out += "\":null";
  else if (is_utf8(*data))
    out.append("\":").append(nlohmann::json(*data).dump());
  else
    out.append("_base64\":\"").append(security::to_base64(*data)).append(1, '"');
}

/// JSON is copied and not parsed, which would round large numbers. It has line ends only between its tokens.
void append_value_member(std::optional<std::string_view> value, std::string& out) {
  if (!value || !is_json_structure(*value))
    return append_bytes_member("value", value, out);
  out += "\"value\":";
  const auto start = std::ssize(out);
  out += *value;
  std::replace_if(
      out.begin() + start, out.end(), [](char c) { return c == '\r' || c == '\n'; }, ' ');
}

} // namespace

void stream_position::set(partition_id partition, offset next) {
  const auto index = static_cast<std::size_t>(partition.value());
  offsets.resize(std::max(offsets.size(), index + 1));
  offsets[index] = next.value();
}

void append_event_id(const stream_position& position, std::string& out) {
  out += position.topic.to_string();
  for (const auto next : position.offsets)
    out.append(1, '.').append(std::to_string(next));
}

std::optional<stream_position> parse_event_id(std::string_view text) {
  const auto parts = strings::split(text, '.');
  const auto topic = topic_id::parse(parts.front());
  if (!topic || parts.size() < 2)
    return std::nullopt;
  stream_position position{*topic, {}};
  for (std::size_t i = 1; i < parts.size(); ++i)
    if (position.offsets.emplace_back(strings::to_number<std::int64_t>(parts[i]).value_or(-1)) < 0)
      return std::nullopt;
  return position;
}

void append_record_event(const stream_position& after, partition_id partition, const client::received_record& record,
                         std::string& out) {
  append_event_id(after, out.append("id: "));
  out.append("\ndata: {\"partition\":").append(std::to_string(partition.value()));
  out.append(",\"offset\":").append(std::to_string(record.offset.value()));
  out.append(",\"timestamp\":").append(std::to_string(record.timestamp.value()));
  append_bytes_member("key", record.key, out.append(1, ','));
  append_value_member(record.value, out.append(1, ','));
  out += ",\"headers\":[";
  for (const auto& header : record.headers()) {
    append_bytes_member("key", header.key, out.append(out.back() == '[' ? "{" : ",{"));
    append_bytes_member("value", header.value, out.append(1, ','));
    out += '}';
  }
  out += "]}\n\n";
}

std::string_view content_type_of(std::string_view value) {
  return is_json_structure(value) ? "application/json"
         : is_utf8(value)         ? "text/plain; charset=utf-8"
                                  : "application/octet-stream";
}

std::vector<std::string_view> record_lines(std::string_view body, std::size_t max) {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  if (body.starts_with(byte_order_mark))
    body.remove_prefix(byte_order_mark.size());
  std::vector<std::string_view> lines;
  while (!body.empty() && lines.size() <= max) {
    auto line = body.substr(0, body.find('\n'));
    body.remove_prefix(std::min(line.size() + 1, body.size()));
    if (line.ends_with('\r'))
      line.remove_suffix(1);
    if (!strings::trim(line).empty())
      lines.push_back(line);
  }
  return lines;
}

} // namespace troupe::http_listener
