// String and file helpers shared by this module's parsers.
#pragma once

#include <troupe/client_security.hpp>

#include <algorithm>
#include <span>
#include <vector>

namespace troupe::security {

/// Compares names without regard to letter case, '-' and '_': "DescribeConfigs" is "describe-configs".
bool is_same_name(std::string_view a, std::string_view b);

/// The enumerator whose number is the position of `text` in `names`.
template <class Enum>
std::optional<Enum> parse_name(std::span<const std::string_view> names, std::string_view text) {
  auto found = std::find_if(names.begin(), names.end(), [&](auto known) { return is_same_name(known, text); });
  return found == names.end() ? std::nullopt : std::optional{static_cast<Enum>(found - names.begin())};
}

/// A file or pipe of up to 4 MiB, without a leading byte order mark. The error names the path.
result<std::string> read_small_file(const std::string& path);
/// The one rule for all secret files: the secret is the content without a byte order mark and the blanks around it.
/// A blank, UTF-16 or binary file is an error, which names the path and has nothing of the content.
result<secret> parse_secret(std::string_view content, std::string_view path);
/// The password or token in a file or pipe, by parse_secret().
result<secret> read_secret_file(const std::string& path);

} // namespace troupe::security
