// The memory and CPU time that the machine and the control groups (v1 or v2) allow this process.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace troupe::memory {

/// Returns the content of a file in /proc or /sys; empty if it cannot be read.
using system_files = std::function<std::string(const std::string& path)>;

std::string read_system_file(const std::string& path);

struct process_limits {
  std::int64_t machine_bytes = 0; ///< 0: unknown
  /// The lowest limit of the process's cgroup and its ancestors, if that is less than the machine has.
  std::optional<std::int64_t> cgroup_bytes = {};
  std::string cgroup_directory = {};     ///< of the cgroup with that limit
  std::optional<std::int64_t> cpus = {}; ///< the lowest CPU quota, rounded up
};

/// Missing and malformed files set no limit.
process_limits read_process_limits(const system_files& read = read_system_file);

/// How much more the process can allocate before the machine or the cgroup, which other processes may share, has only a
/// sixteenth of its memory left. The page cache counts as free. Negative if less is left already; empty if unknown.
std::optional<std::int64_t> read_spare_bytes(const process_limits& limits, const system_files& read = read_system_file);

/// The resident set size; 0 if unknown.
std::int64_t read_resident_bytes(const system_files& read = read_system_file);

} // namespace troupe::memory
