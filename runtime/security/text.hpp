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
/// A password or token: the file's content without trailing line ends. An empty one is an error.
result<secret> read_secret_file(const std::string& path);

} // namespace troupe::security
