#include "runtime/schema/json_schema/uri.hpp"

#include "runtime/base/strings.hpp"

#include <charconv>

namespace troupe::schema::json_schema {

namespace {

/// The size of "scheme:", or 0.
std::size_t scheme_size(std::string_view uri) {
  auto end = uri.find_first_of(":/?");
  return end != uri.npos && uri[end] == ':' ? end + 1 : 0;
}

std::string without_dot_segments(std::string_view path) {
  std::vector<std::string_view> kept;
  for (std::size_t at = 0; at <= path.size();) {
    auto segment = path.substr(at, path.find('/', at) - at);
    at += segment.size() + 1;
    if (segment == ".." && !kept.empty() && kept.back() != "..") {
      if (kept.size() > 1 || !kept[0].empty())
        kept.pop_back();
    } else if (segment != ".") {
      kept.push_back(segment);
    }
  }
  std::string joined;
  for (std::size_t i = 0; i < kept.size(); ++i)
    joined.append(i > 0 ? "/" : "").append(kept[i]);
  return joined;
}

const json::value* follow_token(const json::value& at, std::string_view token) {
  if (at.is(json::kind::array)) {
    auto index = strings::to_number<std::size_t>(token);
    return index && *index < at.items.size() ? &at.items[*index] : nullptr;
  }
  std::string key;
  for (std::size_t i = 0; i < token.size(); ++i) {
    if (token[i] == '~' && i + 1 < token.size())
      key += token[++i] == '1' ? '/' : '~';
    else
      key += token[i];
  }
  return at.find(key);
}

} // namespace

std::string fragment_of(std::string_view uri) {
  std::string fragment;
  for (auto i = without_fragment(uri).size() + 1; i < uri.size(); ++i) {
    auto byte = static_cast<unsigned char>(uri[i]);
    unsigned char escaped = 0;
    if (const char* digits = uri.data() + i + 1;
        byte == '%' && i + 2 < uri.size() && std::from_chars(digits, digits + 2, escaped, 16).ptr == digits + 2) {
      byte = escaped;
      i += 2;
    }
    fragment += static_cast<char>(byte);
  }
  return fragment;
}

std::string resolve_uri(std::string_view base, std::string_view relative) {
  if (relative.empty() || scheme_size(relative) > 0)
    return std::string{relative.empty() ? base : relative};
  auto origin_size = scheme_size(base);
  if (relative.starts_with("//"))
    return std::string{base.substr(0, origin_size)}.append(relative);
  base = base.substr(0, base.find('?'));
  auto has_authority = base.substr(origin_size).starts_with("//");
  if (has_authority)
    origin_size = std::min(base.find('/', origin_size + 2), base.size());
  auto path = base.substr(origin_size);
  std::string folder{has_authority && path.empty() ? "/" : path.substr(0, path.rfind('/') + 1)};
  if (relative.starts_with('/'))
    folder.clear();
  return std::string{base.substr(0, origin_size)} + without_dot_segments(folder.append(relative));
}

const json::value* follow_pointer(const json::value& root, std::string_view pointer) {
  const auto* at = &root;
  while (at && !pointer.empty()) {
    auto token = pointer.substr(1, pointer.find('/', 1) - 1);
    pointer.remove_prefix(1 + token.size());
    at = follow_token(*at, token);
  }
  return at;
}

} // namespace troupe::schema::json_schema
