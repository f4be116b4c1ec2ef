#include "actors/node/memory_heir.hpp"

#include <csignal>
#include <cstddef>

#include <poll.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

extern "C" [[gnu::weak]] void __tsan_init();

namespace troupe {

namespace {

/// Who starts the node again needs the processors now. Not the lowest: on a machine that is never idle the memory must
/// be free within seconds.
constexpr int heir_niceness = 15;

alignas(16) std::byte heir_stack[16 * 1024];

// It has the memory of the other process, errno and all that the C library knows of the thread that made it included:
// so it makes bare system calls only, and ends where one fails.
int wait_for_inheritance(void* parent) {
  ::prctl(PR_SET_NAME, "troupe-heir");
  auto process = ::syscall(SYS_pidfd_open, *static_cast<pid_t*>(parent), 0);
  if (process < 0)
    ::syscall(SYS_exit_group, 0);
  if (process > 0)
    ::syscall(SYS_close_range, 0, process - 1, 0);
  ::syscall(SYS_close_range, process + 1, ~0U, 0);
  pollfd until_it_ends{static_cast<int>(process), POLLIN, 0};
  ::syscall(SYS_ppoll, &until_it_ends, 1, nullptr, nullptr, 0);
  ::syscall(SYS_setpriority, PRIO_PROCESS, 0, heir_niceness);
  ::syscall(SYS_exit_group, 0);
  return 0;
}

} // namespace

// Signals that are meant for all of the node's processes, such as a terminal's, must not end the heir first.
void appoint_memory_heir() noexcept {
  if (&__tsan_init != nullptr) // the thread sanitizer takes every clone() for a fork, and aborts
    return;
  static pid_t self = ::getpid();
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  if (::pthread_sigmask(SIG_SETMASK, &all, &before) != 0)
    return;
  static_cast<void>(::clone(wait_for_inheritance, heir_stack + sizeof heir_stack, CLONE_VM, &self));
  static_cast<void>(::pthread_sigmask(SIG_SETMASK, &before, nullptr));
}

} // namespace troupe
