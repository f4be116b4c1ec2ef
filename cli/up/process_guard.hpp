// Runs a child under a guard: a process in between, which inherits the child's orphans. If the child is stopped or this
// process dies, the guard kills them all, also those that have left the child's process group, as `timeout` does.
#pragma once

#include <troupe/error.hpp>

#include <functional>
#include <stop_token>

namespace troupe::command {

/// Calls `execute` in the child, with its parent's pid and all signals blocked. It shares that parent's memory, and
/// must end in execve() or _exit(). Returns the child's status of waitpid(), or an errno. A child that waits for the
/// terminal is killed, and its status is WIFSTOPPED().
std::expected<int, int> run_guarded(const std::stop_token& stop, const std::function<void(int)>& execute);

} // namespace troupe::command
