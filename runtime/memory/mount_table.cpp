#include "runtime/memory/mount_table.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/memory/process_limits.hpp"

#include <charconv>

namespace troupe::memory {

namespace {

/// The kernel writes a space as \040 and a backslash as \134.
std::string mount_path(std::string_view field) {
  std::string path{field};
  for (std::size_t at = 0; at + 4 <= path.size(); ++at) {
    unsigned char code = 0;
    if (path[at] == '\\' && std::from_chars(&path[at + 1], &path[at + 4], code, 8).ptr == &path[at + 4])
      path.replace(at, 4, 1, static_cast<char>(code));
  }
  return path == "/" ? "" : path;
}

} // namespace

std::vector<mount_entry> parse_mount_table(std::string_view text) {
  std::vector<mount_entry> mounts;
  for (auto line : strings::split(text, '\n')) {
    const auto fields = strings::split(line, ' '); // id, parent, device, root, mount point, ..., type, device, options
    if (fields.size() >= 10)
      mounts.push_back({.source = mount_path(fields[3]),
                        .target = mount_path(fields[4]),
                        .type = std::string{fields[fields.size() - 3]},
                        .options = std::string{fields.back()}});
  }
  return mounts;
}

mount_entry mount_holding(const std::string& path) {
  mount_entry found;
  for (auto& mount : parse_mount_table(read_system_file(mount_table_path)))
    if (!mount.target.empty() && (path + '/').starts_with(mount.target + '/'))
      found = std::move(mount);
  return found;
}

} // namespace troupe::memory
