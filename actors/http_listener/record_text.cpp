#include "actors/http_listener/record_text.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/crypto.hpp"

#include <troupe/messages.hpp>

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

std::string record_event(partition_id partition, const client::received_record& record) {
  auto out = "data: {\"partition\":" + std::to_string(partition.value());
  out.append(",\"offset\":").append(std::to_string(record.offset.value()));
  out.append(",\"timestamp\":").append(std::to_string(record.timestamp.value()));
  append_bytes_member("key", record.key, out.append(1, ','));
  append_value_member(record.value, out.append(1, ','));
  out += ",\"headers\":[";
  for (const auto& header : record.headers()) {
    if (header.key == cause_header) // it names actors and topics that a browser need not know
      continue;
    append_bytes_member("key", header.key, out.append(out.back() == '[' ? "{" : ",{"));
    append_bytes_member("value", header.value, out.append(1, ','));
    out += '}';
  }
  out += "]}\n";
  return out;
}

std::string_view content_type_of(std::string_view value) {
  return is_json_structure(value) ? "application/json"
         : is_utf8(value)         ? "text/plain; charset=utf-8"
                                  : "application/octet-stream";
}

} // namespace troupe::http_listener
