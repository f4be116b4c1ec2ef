// What Troupe stores is closed to other accounts. The umask decides about the group.
#pragma once

#include <filesystem>
#include <system_error>

#include <sys/stat.h>

namespace troupe {

constexpr mode_t closed_directory_mode = 0770;
constexpr mode_t closed_file_mode = 0660;

/// As std::filesystem::create_directory().
inline bool create_closed_directory(const std::filesystem::path& path, std::error_code& failure) {
  failure.clear();
  if (::mkdir(path.c_str(), closed_directory_mode) == 0)
    return true;
  const auto cause = errno;
  if (cause != EEXIST || !std::filesystem::is_directory(path, failure))
    failure.assign(cause, std::generic_category());
  return false;
}

/// As std::filesystem::create_directories().
inline void create_closed_directories(const std::filesystem::path& path, std::error_code& failure) {
  create_closed_directory(path, failure);
  if (failure != std::errc::no_such_file_or_directory || !path.has_parent_path())
    return;
  create_closed_directories(path.parent_path(), failure);
  if (!failure)
    create_closed_directory(path, failure);
}

} // namespace troupe
