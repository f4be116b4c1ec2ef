// Keeps secrets out of messages and listings.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

namespace troupe {

/// Whether the value of a config with this name may be a secret.
inline bool is_secret_key(std::string_view key) {
  constexpr std::array words{"password", "secret", "jaas", ".key"};
  return std::ranges::any_of(words, [key](const char* word) { return key.find(word) != std::string_view::npos; });
}

/// Hides the user and password of each URL in a list. Other text is unchanged.
inline std::string without_credentials(std::string url) {
  constexpr std::string_view separator = "://";
  for (auto begin = url.find(separator); begin != std::string::npos; begin = url.find(separator, begin)) {
    begin += separator.size();
    if (auto at = url.rfind('@', url.find_first_of("/?#", begin)); at != std::string::npos && at >= begin)
      url.replace(begin, at - begin, "(hidden)");
  }
  return url;
}

} // namespace troupe
