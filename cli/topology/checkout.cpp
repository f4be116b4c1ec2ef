#include "cli/topology/checkout.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/security/text.hpp"
#include "runtime/topology/repository_path.hpp"

#include <filesystem>

namespace troupe::command {

namespace {

/// Empty unless it is a regular file that can be read.
std::string git_file_text(const std::filesystem::path& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored))
    return {};
  return std::string{strings::trim(security::read_small_file(path).value_or(""))};
}

/// In a submodule or a worktree, `.git` is a file that names the real folder. A worktree shares the config of another.
std::string git_config_of(const std::filesystem::path& checkout) {
  constexpr std::string_view link_prefix = "gitdir: ";
  auto folder = checkout / ".git";
  if (const auto link = git_file_text(folder); link.starts_with(link_prefix))
    folder = checkout / link.substr(link_prefix.size());
  return git_file_text(folder / git_file_text(folder / "commondir") / "config");
}

} // namespace

std::string repository_path_of(const std::string& path) {
  const std::filesystem::path file{path};
  for (auto folder = file; folder.has_relative_path();) {
    folder = folder.parent_path();
    if (std::error_code ignored; !std::filesystem::exists(folder / ".git", ignored))
      continue;
    const auto origin = topology::origin_in_git_config(git_config_of(folder));
    return origin ? topology::repository_path(*origin, file.lexically_relative(folder).string()) : "";
  }
  return {};
}

} // namespace troupe::command
