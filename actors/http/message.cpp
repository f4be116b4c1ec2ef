#include "actors/http/message.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/time_text.hpp"

#include <algorithm>
#include <charconv>
#include <ostream> // Boost 1.74 needs it for status.hpp

#include <boost/beast/http/status.hpp>

namespace troupe::http {

namespace {

/// Empty for an unknown status.
std::string reason_of(unsigned status) {
  const auto known = boost::beast::http::int_to_status(status);
  return known == boost::beast::http::status::unknown ? "" : std::string{boost::beast::http::obsolete_reason(known)};
}

/// Appends `text` with "%41" replaced by "A". False for a malformed escape or "%00".
bool decode_percent(std::string_view text, std::string& out) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += text[i];
      continue;
    }
    auto digits = text.substr(i + 1, 2);
    std::uint8_t byte = 0;
    if (std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16).ptr - digits.data() != 2 || byte == 0)
      return false;
    out += static_cast<char>(byte);
    i += 2;
  }
  return true;
}

bool parse_query(std::string_view rest, std::map<std::string, std::string>& out) {
  while (!rest.empty()) {
    auto end = std::min(rest.find('&'), rest.size());
    auto pair = rest.substr(0, end);
    auto equals = std::min(pair.find('='), pair.size());
    std::string name;
    std::string value;
    if (!decode_percent(pair.substr(0, equals), name)
        || !decode_percent(pair.substr(std::min(equals + 1, pair.size())), value))
      return false;
    out[std::move(name)] = std::move(value);
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return true;
}

/// "Sun, 06 Nov 1994 08:49:37 GMT". The names of days and months are those of the C locale, which a node never leaves.
std::string http_date(timestamp_ms when) { return format_utc("%a, %d %b %Y %H:%M:%S GMT", when); }

} // namespace

std::string_view http_request::header(std::string_view name) const {
  auto found = std::ranges::find(headers, name, &header_fields::value_type::first);
  return found == headers.end() ? std::string_view{} : std::string_view{found->second};
}

std::size_t http_request::header_count(std::string_view name) const {
  return static_cast<std::size_t>(std::ranges::count(headers, name, &header_fields::value_type::first));
}

std::string http_request::media_type() const {
  auto type = header("content-type");
  return strings::lower(type.substr(0, type.find_first_of("; ")));
}

std::uint64_t http_request::number(const std::string& name, std::uint64_t otherwise, std::uint64_t max) const {
  auto value = strings::to_number<std::uint64_t>(text(name));
  return value ? std::min(*value, max) : otherwise;
}

std::string_view http_request::text(const std::string& name) const {
  auto found = query.find(name);
  return found == query.end() ? std::string_view{} : std::string_view{found->second};
}

bool parse_target(std::string_view target, http_request& out) {
  auto path = target.substr(0, target.find('?'));
  std::string query{target.substr(std::min(path.size() + 1, target.size()))};
  std::ranges::replace(query, '+', ' '); // as in a form, and unlike in a path
  if (!path.starts_with('/') || !parse_query(query, out.query))
    return false;
  while (!path.empty()) {
    auto end = std::min(path.find('/', 1), path.size());
    if (!decode_percent(path.substr(1, end - 1), out.segments.emplace_back()))
      return false;
    out.path.append("/").append(out.segments.back());
    path.remove_prefix(end);
  }
  return true;
}

std::string response_head(const http_response& response, body_framing framing, bool keep_alive, timestamp_ms now) {
  auto out = "HTTP/1.1 " + std::to_string(response.status) + ' ' + reason_of(response.status) + "\r\n";
  auto add = [&out](std::string_view name, std::string value) {
    std::ranges::replace_if(
        value, [](char c) { return c == '\r' || c == '\n'; }, ' '); // it may cite the request
    out.append(name).append(": ").append(value).append("\r\n");
  };
  add("Date", http_date(now));
  add("Server", "troupe");
  if (framing != body_framing::none)
    add("Content-Type", response.content_type);
  if (framing == body_framing::length)
    add("Content-Length", std::to_string(response.stream ? response.stream->size_bytes.value() : response.body.size()));
  if (framing == body_framing::chunked)
    add("Transfer-Encoding", "chunked");
  add("Connection", keep_alive ? "keep-alive" : "close");
  for (const auto& [name, value] : response.headers)
    add(name, value);
  return out + "\r\n";
}

} // namespace troupe::http
