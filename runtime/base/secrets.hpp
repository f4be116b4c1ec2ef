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

/// Stands for a secret.
constexpr std::string_view hidden_text = "(hidden)";

/// Hides the user, the password and the query of each URL in a text. Doing that twice changes nothing more.
std::string without_credentials(std::string text);

} // namespace troupe
