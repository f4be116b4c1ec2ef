#include "cli/up/process_guard.hpp"

#include <array>
#include <charconv>
#include <csignal>
#include <memory>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::command {

namespace {

// The guard ignores the usual signals, which a service manager sends to all processes.
constexpr int guard_stop_signal = SIGUSR1;
constexpr int guard_kill_signal = SIGALRM;
constexpr unsigned guard_grace_s = 5;

/// In shared memory.
struct guard_report {
  int wait_status = SIGKILL; ///< the child dies with its guard
  int fork_error = 0;
};

/// False if there is no child that this process may kill.
bool kill_children() {
  std::array<char, 4096> text{};
  const auto file = ::open("/proc/thread-self/children", O_RDONLY);
  const auto* end = text.data() + std::max<ssize_t>(::read(file, text.data(), text.size()), 0);
  ::close(file);
  auto has_killed = false;
  for (const auto* at = text.data(); at < end; ++at) {
    int pid = 0;
    at = std::from_chars(at, end, pid).ptr;
    if (at == end) // the number may be truncated
      break;
    // /proc may belong to another pid namespace, so check that it is a child.
    if (siginfo_t info{}; pid > 0 && ::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) == 0)
      has_killed |= ::kill(pid, SIGKILL) == 0;
  }
  return has_killed;
}

/// Reaps the orphans that have ended. `child` stays a zombie, so that the id of its group is not reused.
bool has_child_ended(int child) {
  while (true) {
    siginfo_t info{};
    if (::waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == 0 || info.si_pid == child)
      return info.si_pid == child;
    ::waitpid(info.si_pid, nullptr, 0);
  }
}

/// The child is in the background, so the kernel suspends its group when a member reads or configures the terminal.
bool waits_for_terminal(int child) {
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(child), &info, WSTOPPED | WNOHANG) == 0 && info.si_pid == child
         && (info.si_status == SIGTTIN || info.si_status == SIGTTOU);
}

/// Runs after a fork, so it must not allocate or lock.
void guard_child(int parent, const sigset_t& blocked, const std::function<void(int)>& execute, guard_report& report) {
  if (::prctl(PR_SET_PDEATHSIG, guard_kill_signal) != 0 || ::getppid() != parent)
    return;
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  ::prctl(PR_SET_NAME, "job-guard");
  ::setpgid(0, 0);
  ::signal(SIGCHLD, SIG_DFL);
  const auto self = ::getpid();
  const auto child = ::vfork(); // copying the page tables once more would take longer than a small job
  if (child == 0)
    execute(self);
  if (child < 0) {
    report.fork_error = errno;
    return;
  }
  ::setpgid(child, child);
  ::closefrom(STDERR_FILENO + 1); // a broker must notice when the parent closes a connection
  auto is_stopped = false;
  auto needs_terminal = false;
  for (auto received = 0; received != guard_kill_signal && !needs_terminal && !has_child_ended(child);) {
    received = ::sigwaitinfo(&blocked, nullptr);
    needs_terminal = waits_for_terminal(child);
    is_stopped |= received == guard_stop_signal || received == guard_kill_signal || needs_terminal;
    if (received == guard_stop_signal) {
      ::kill(-child, SIGTERM);
      ::alarm(guard_grace_s);
    }
  }
  if (is_stopped) {
    ::kill(-child, SIGKILL);
    ::kill(child, SIGKILL);
  }
  ::waitpid(child, &report.wait_status, 0);
  if (needs_terminal)
    report.wait_status = W_STOPCODE(SIGTTIN);
  while (is_stopped && kill_children())
    ::wait(nullptr);
}

} // namespace

std::expected<int, int> run_guarded(const std::stop_token& stop, const std::function<void(int)>& execute) {
  auto* memory = ::mmap(nullptr, sizeof(guard_report), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED)
    return std::unexpected{errno};
  const std::shared_ptr<guard_report> report{new (memory) guard_report,
                                             [](void* at) { ::munmap(at, sizeof(guard_report)); }};
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  const auto parent = ::getpid();
  const auto guard = ::fork();
  if (guard == 0) {
    guard_child(parent, all, execute, *report);
    ::_exit(0);
  }
  if (guard < 0) {
    report->fork_error = errno;
  } else {
    const std::stop_callback forward{stop, [guard] { ::kill(guard, guard_stop_signal); }};
    siginfo_t info{};
    ::waitid(P_PID, static_cast<id_t>(guard), &info, WEXITED | WNOWAIT); // keeps the pid valid for the callback
  }
  if (guard > 0)
    ::waitpid(guard, nullptr, 0);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (report->fork_error != 0)
    return std::unexpected{report->fork_error};
  return report->wait_status;
}

} // namespace troupe::command
