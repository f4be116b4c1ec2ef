// Reads /proc/self/mountinfo.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace troupe::memory {

/// The path "/" is empty here, so that "/NAME" can be appended to any path.
struct mount_entry {
  std::string source; ///< the directory of the file system that is mounted
  std::string target;
  std::string type;
  std::string options; ///< those of the file system, separated by commas
};

constexpr auto mount_table_path = "/proc/self/mountinfo";

/// In the order of the text, in which a mount hides earlier ones. Malformed lines are skipped.
std::vector<mount_entry> parse_mount_table(std::string_view text);

/// The mount of this process that holds an absolute path. Empty for the root's.
mount_entry mount_holding(const std::string& path);

} // namespace troupe::memory
