#include "runtime/memory/process_limits.hpp"

#include "runtime/memory/mount_table.hpp"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <sstream>
#include <vector>

namespace troupe::memory {

namespace {

std::vector<std::string> split(const std::string& text, char separator) {
  std::vector<std::string> parts;
  std::istringstream in{text};
  for (std::string part; std::getline(in, part, separator);)
    parts.push_back(part);
  return parts;
}

bool lists(const std::string& names, const std::string& name) {
  return std::ranges::count(split(names, ','), name) > 0;
}

/// Empty for "max", -1 and huge values, which all mean that there is no limit.
std::optional<std::int64_t> leading_number(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  std::int64_t value = -1;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value >= 0 && value < (std::int64_t{1} << 50) ? std::optional{value} : std::nullopt;
}

/// The number after `key` at the start of a line.
std::optional<std::int64_t> field(const std::string& text, const std::string& key) {
  auto at = ('\n' + text).find('\n' + key);
  return at == std::string::npos ? std::nullopt : leading_number(std::string_view{text}.substr(at + key.size()));
}

/// The process's cgroup in the v1 hierarchy of `controller`, or in the v2 hierarchy if that is empty.
std::string own_cgroup(const std::string& memberships, const std::string& controller) {
  for (const auto& line : split(memberships, '\n'))
    if (auto fields = split(line, ':'); fields.size() >= 3 && (fields[1] == controller || lists(fields[1], controller)))
      return line.substr(fields[0].size() + fields[1].size() + 2);
  return {};
}

/// The directories of the process's cgroup and of its visible ancestors, in both versions.
std::vector<std::string> cgroup_directories(const system_files& read, const std::string& controller) {
  std::vector<std::string> directories;
  auto memberships = read("/proc/self/cgroup");
  for (const auto& mount : parse_mount_table(read(mount_table_path))) {
    if (mount.type != "cgroup2" && (mount.type != "cgroup" || !lists(mount.options, controller)))
      continue;
    auto group = own_cgroup(memberships, mount.type == "cgroup" ? controller : "");
    const auto& root = mount.source; // a container mounts only its own subtree
    if (group.empty() || group.starts_with("/..") || !(group + '/').starts_with(root + '/'))
      continue;
    directories.push_back(mount.target);
    for (const auto& name : split(group.substr(root.size()), '/'))
      if (!name.empty())
        directories.push_back(directories.back() + '/' + name);
  }
  return directories;
}

std::optional<std::int64_t> cpu_quota(const system_files& read, const std::string& directory) {
  auto values = split(read(directory + "/cpu.max"), ' ');
  if (values.size() != 2)
    values = {read(directory + "/cpu.cfs_quota_us"), read(directory + "/cpu.cfs_period_us")};
  auto quota = leading_number(values[0]).value_or(0);
  auto period = leading_number(values[1]).value_or(0);
  return quota > 0 && period > 0 ? std::optional{(quota + period - 1) / period} : std::nullopt;
}

} // namespace

std::string read_system_file(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream{path}.rdbuf();
  return text.str();
}

process_limits read_process_limits(const system_files& read) {
  process_limits found;
  found.machine_bytes = field(read("/proc/meminfo"), "MemTotal:").value_or(0) * 1024;
  auto lowest = found.machine_bytes > 0 ? found.machine_bytes : INT64_MAX;
  for (const auto& directory : cgroup_directories(read, "memory")) {
    // v1 reports the limit of ancestors that a container cannot see in memory.stat.
    for (auto limit :
         {leading_number(read(directory + "/memory.max")), leading_number(read(directory + "/memory.high")),
          leading_number(read(directory + "/memory.limit_in_bytes")),
          field(read(directory + "/memory.stat"), "hierarchical_memory_limit ")}) {
      if (limit && *limit > 0 && *limit < lowest) {
        found.cgroup_bytes = lowest = *limit;
        found.cgroup_directory = directory;
      }
    }
  }
  for (const auto& directory : cgroup_directories(read, "cpu"))
    if (auto cpus = cpu_quota(read, directory))
      found.cpus = std::min(*cpus, found.cpus.value_or(*cpus));
  return found;
}

std::optional<std::int64_t> read_spare_bytes(const process_limits& limits, const system_files& read) {
  constexpr std::int64_t reserved_part = 16;
  std::optional<std::int64_t> spare;
  if (auto available_kib = field(read("/proc/meminfo"), "MemAvailable:"))
    spare = *available_kib * 1024 - limits.machine_bytes / reserved_part;
  if (!limits.cgroup_bytes)
    return spare;
  auto left = *limits.cgroup_bytes - *limits.cgroup_bytes / reserved_part;
  auto usage = read(limits.cgroup_directory + "/memory.stat");
  for (const auto* key : {"total_rss ", "anon ", "shmem ", "sock ", "slab_unreclaimable "})
    left -= field(usage, key).value_or(0);
  return std::min(left, spare.value_or(left));
}

std::int64_t read_resident_bytes(const system_files& read) {
  return field(read("/proc/self/status"), "VmRSS:").value_or(0) * 1024;
}

} // namespace troupe::memory
