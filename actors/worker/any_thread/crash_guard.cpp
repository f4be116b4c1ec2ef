#include "actors/worker/any_thread/crash_guard.hpp"

#include "actors/scheduler/worker_count.hpp"
#include "actors/worker/any_thread/stack_trace.hpp"
#include "runtime/base/limits.hpp"
#include <troupe/check.hpp>

#include <atomic>
#include <csetjmp>
#include <csignal>
#include <mutex>
#include <set>
#include <thread>

#include <poll.h>
#include <semaphore.h>
#include <spdlog/spdlog.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace troupe::worker {

struct crash_guard::thread_state {
  std::function<void(const crash_report&)> on_crash;
  const void* job = nullptr; ///< of a scheduler's worker, which has no guard of its own
  fatal_signal caught{};
  stack_trace trace{};
  thread_state* next_crashed = nullptr;
};

struct guarded_actors {
  std::mutex lock;
  std::set<const actor_crash_guard*> guards;

  /// Never destroyed, because actors may outlive main().
  static guarded_actors& all() {
    static auto* const one = new guarded_actors;
    return *one;
  }

  void notify(const void* job, const crash_report& report) {
    const std::lock_guard held{lock};
    for (const auto* guard : guards)
      if (guard->job_ == job)
        guard->on_crash_(report);
  }
};

namespace {

constexpr std::size_t signal_stack_bytes = 64 * limits::kib;
constexpr int crash_poll_ms = 10;
/// capture_trace(), on_fatal_signal(), and the code to which the kernel lets that return.
constexpr int signal_handler_calls = 3;

thread_local crash_guard::thread_state* guarded_thread = nullptr;
std::atomic<crash_guard::thread_state*> crashed_threads{nullptr};
std::atomic<int> unrecorded_crashes{0};
std::atomic<int> actor_guards{0};
sem_t crash_posted;

/// Set while this thread unwinds its stack in a signal handler.
thread_local sigjmp_buf* unwinding_escape = nullptr;

/// The unwinder itself faults on a corrupt stack, or after a jump to a wild address. That must only end the trace,
/// because the crash is not committed yet.
[[gnu::noinline]] void capture_trace(stack_trace& trace) {
  sigjmp_buf escape;
  sigset_t faults;
  sigset_t blocked;
  ::sigemptyset(&faults);
  ::sigaddset(&faults, SIGSEGV);
  ::sigaddset(&faults, SIGBUS);
  ::pthread_sigmask(SIG_UNBLOCK, &faults, &blocked);
  if (sigsetjmp(escape, 0) == 0) {
    unwinding_escape = &escape;
    trace.capture(signal_handler_calls);
  }
  unwinding_escape = nullptr;
  ::pthread_sigmask(SIG_SETMASK, &blocked, nullptr);
}

/// Async-signal-safe.
void on_fatal_signal(int signal, siginfo_t* info, void*) {
  if (unwinding_escape != nullptr)
    ::siglongjmp(*unwinding_escape, 1);
  auto is_own = info->si_code > 0 || info->si_pid == ::getpid(); // not sent by another process
  crash_guard::thread_state worker{.on_crash = {}, .job = actor_guards > 0 ? running_job() : nullptr};
  auto* thread = guarded_thread;
  if (thread == nullptr && worker.job != nullptr)
    thread = &worker;
  if (thread != nullptr && is_own) {
    thread->caught.signal = signal;
    capture_trace(thread->trace);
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
    for (auto* next = crashed_threads.exchange(nullptr); next != nullptr;) {
      auto& thread = *std::exchange(next, next->next_crashed);
      const crash_report report{&thread.caught, [](const fatal_signal*) { --unrecorded_crashes; }};
      if (thread.job != nullptr)
        guarded_actors::all().notify(thread.job, report);
      else
        thread.on_crash(report);
      // Last, because reading the names takes time and memory, and the commit must not depend on either.
      spdlog::error("stack trace of the thread that got signal {}:", report->signal);
      for (const auto& line : thread.trace.lines())
        spdlog::error("  {}", line);
    }
  }
}

void catch_fatal_signals() {
  CHECK(::sem_init(&crash_posted, 0, 0) == 0);
  stack_trace::prepare();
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

void catch_fatal_signals_once() {
  static std::once_flag once;
  std::call_once(once, catch_fatal_signals);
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
  catch_fatal_signals_once();
  thread_local const signal_stack stack;
  guarded_thread = state_.get();
}

crash_guard::~crash_guard() { guarded_thread = nullptr; }

bool crash_guard::is_active() noexcept { return guarded_thread != nullptr; }

actor_crash_guard::actor_crash_guard(const caf::actor& actor, std::function<void(const crash_report&)> on_crash)
    : job_(job_of(actor)), on_crash_(std::move(on_crash)) {
  catch_fatal_signals_once();
  const std::lock_guard held{guarded_actors::all().lock};
  guarded_actors::all().guards.insert(this);
  ++actor_guards;
}

actor_crash_guard::~actor_crash_guard() {
  const std::lock_guard held{guarded_actors::all().lock};
  guarded_actors::all().guards.erase(this);
  --actor_guards;
}

} // namespace troupe::worker
