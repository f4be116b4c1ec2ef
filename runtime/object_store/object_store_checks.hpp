// The argument checks that all implementations of the port share.
#pragma once

#include "runtime/base/text.hpp"
#include "runtime/object_store/object_store.hpp"

#include <algorithm>

namespace troupe::objects {

/// S3 allows 1,024 bytes for the prefix and the key together.
constexpr std::size_t prefix_max_bytes = 256;
constexpr std::size_t key_max_bytes = 1'024 - prefix_max_bytes;

/// Names of letters, digits and `-_.=`, joined by single slashes. No name is "." or "..".
inline bool is_valid_key(std::string_view key) {
  auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_'
           || c == '.' || c == '=' || c == '/';
  };
  auto path = '/' + std::string{key} + '/';
  auto has = [&path](const char* part) { return path.find(part) != std::string::npos; };
  return key.size() <= key_max_bytes && std::ranges::all_of(key, is_allowed) && !has("//") && !has("/./")
         && !has("/../");
}

inline result<void> check_key(std::string_view key) {
  if (!is_valid_key(key))
    return fail(errc::invalid_request, "'" + printable(key.substr(0, key_max_bytes)) + "' is not a valid object key");
  return {};
}

inline result<void> check_keys(const std::vector<std::string>& keys) {
  auto invalid = std::ranges::find_if_not(keys, is_valid_key);
  return invalid == keys.end() ? result<void>{} : check_key(*invalid);
}

inline result<void> check_folder(std::string_view folder) {
  if (!folder.empty() && !(folder.ends_with('/') && is_valid_key(folder.substr(0, folder.size() - 1))))
    return fail(errc::invalid_request, "'" + printable(folder.substr(0, key_max_bytes)) + "' is not a valid folder");
  return {};
}

inline result<void> check_range(std::string_view name, byte_range range, std::uint64_t object_bytes) {
  if (range.position > object_bytes || range.size_bytes > object_bytes - range.position)
    return fail(errc::corrupt, std::string{name} + " has " + std::to_string(object_bytes) + " bytes, too few to read "
                                   + std::to_string(range.size_bytes) + " bytes at " + std::to_string(range.position));
  return {};
}

} // namespace troupe::objects
