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

/// Hides the user and password of a URL. Other text is unchanged.
inline std::string without_credentials(std::string url) {
  constexpr std::string_view separator = "://";
  auto scheme_end = url.find(separator);
  if (scheme_end == std::string::npos)
    return url;
  auto begin = scheme_end + separator.size();
  auto at = url.rfind('@', url.find_first_of("/?#", begin));
  return at == std::string::npos || at < begin ? url : url.replace(begin, at - begin, "(hidden)");
}

} // namespace troupe
