#include "actors/worker/failures/crash_guard.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/limits.hpp"

#include <atomic>
#include <csignal>
#include <mutex>
#include <thread>

#include <poll.h>
#include <semaphore.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace troupe::worker {

struct crash_guard::thread_state {
  std::function<void(const crash_report&)> on_crash;
  fatal_signal caught{};
  thread_state* next_crashed = nullptr;
};

namespace {

constexpr std::size_t signal_stack_bytes = 64 * limits::kib;
constexpr int crash_poll_ms = 10;

thread_local crash_guard::thread_state* guarded_thread = nullptr;
std::atomic<crash_guard::thread_state*> crashed_threads{nullptr};
std::atomic<int> unrecorded_crashes{0};
sem_t crash_posted;

/// Async-signal-safe.
void on_fatal_signal(int signal, siginfo_t* info, void*) {
  auto is_own = info->si_code > 0 || info->si_pid == ::getpid(); // not sent by another process
  if (auto* thread = guarded_thread; thread && is_own) {
    thread->caught.signal = signal;
    ++unrecorded_crashes;
    thread->next_crashed = crashed_threads.load();
    while (!crashed_threads.compare_exchange_weak(thread->next_crashed, thread)) {
    }
    ::sem_post(&crash_posted);
    for (std::int64_t waited_ms = 0; unrecorded_crashes > 0 && waited_ms < crash_grace_ms; waited_ms += crash_poll_ms)
      ::poll(nullptr, 0, crash_poll_ms);
  }
  ::signal(signal, SIG_DFL);
  ::raise(signal); // delivered when this handler returns
}

[[noreturn]] void report_crashes() {
  ::prctl(PR_SET_NAME, "crash_guard");
  for (;;) {
    ::sem_wait(&crash_posted);
    for (auto* thread = crashed_threads.exchange(nullptr); thread; thread = thread->next_crashed)
      thread->on_crash({&thread->caught, [](const fatal_signal*) { --unrecorded_crashes; }});
  }
}

void catch_fatal_signals() {
  CHECK(::sem_init(&crash_posted, 0, 0) == 0);
  std::thread{report_crashes}.detach();
  for (int signal : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP}) {
    struct sigaction action {};
    if (::sigaction(signal, nullptr, &action) != 0 || action.sa_handler != SIG_DFL)
      continue;
    action.sa_sigaction = on_fatal_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    ::sigaction(signal, &action, nullptr);
  }
}

/// Lets a thread handle the signal of a stack overflow.
class signal_stack {
public:
  signal_stack() {
    if (stack_t stack{}; ::sigaltstack(nullptr, &stack) == 0 && (stack.ss_flags & SS_DISABLE) != 0) {
      memory_ = std::make_unique_for_overwrite<char[]>(signal_stack_bytes);
      stack = {.ss_sp = memory_.get(), .ss_flags = 0, .ss_size = signal_stack_bytes};
      ::sigaltstack(&stack, nullptr);
    }
  }
  ~signal_stack() {
    const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
    if (memory_)
      ::sigaltstack(&none, nullptr);
  }
  signal_stack(const signal_stack&) = delete;
  signal_stack& operator=(const signal_stack&) = delete;

private:
  std::unique_ptr<char[]> memory_;
};

} // namespace

crash_guard::crash_guard(std::function<void(const crash_report&)> on_crash)
    : state_(std::make_unique<thread_state>(thread_state{std::move(on_crash)})) {
  static std::once_flag once;
  std::call_once(once, catch_fatal_signals);
  thread_local const signal_stack stack;
  guarded_thread = state_.get();
}

crash_guard::~crash_guard() { guarded_thread = nullptr; }

} // namespace troupe::worker
