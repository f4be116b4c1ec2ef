// Names a file by its Git repository, so that it is the same file in every checkout. Pure.
//
//     repository path = origin "//" path in the checkout          github.com/acme/shop//deploy/app.toml
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe::topology {

/// The URL of the remote "origin" in the text of a Git config, without its scheme, login, port and ".git". So clones
/// over SSH and HTTPS have the same one, and it holds no token. Nothing if there is no such remote.
std::optional<std::string> origin_in_git_config(std::string_view config);

inline std::string repository_path(const std::string& origin, const std::string& path_in_checkout) {
  return origin + "//" + path_in_checkout;
}

} // namespace troupe::topology
