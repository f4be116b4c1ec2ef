#include "tests/simulation/cluster/blocking_jobs.hpp"

#include "runtime/base/limits.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <utility>

#include <ucontext.h>

// The linker's option --wrap gives these symbols their meaning.
int real_mutex_lock(pthread_mutex_t* mutex) asm("__real_pthread_mutex_lock");
int wrapped_mutex_lock(pthread_mutex_t* mutex) asm("__wrap_pthread_mutex_lock");
int wrapped_mutex_lock(pthread_mutex_t* mutex) { return troupe::simulation::cluster::blocking_jobs::lock(mutex); }

namespace troupe::simulation::cluster {

struct blocking_jobs::fiber {
  static constexpr std::size_t stack_bytes = 4 * limits::mib;
  static inline fiber* starting = nullptr;                        ///< makecontext() cannot pass a pointer
  static inline thread_local blocking_jobs* entered_by = nullptr; ///< null outside a fiber

  fiber() {
    CHECK(::getcontext(&own) == 0, "a context can be saved");
    own.uc_stack.ss_sp = stack.get();
    own.uc_stack.ss_size = stack_bytes;
    ::makecontext(&own, run_jobs, 0);
  }

  static void run_jobs() {
    for (auto* self = starting;; self->leave())
      self->node = std::exchange(self->job, {})();
  }

  void enter() {
    starting = this;
    ::swapcontext(&caller, &own);
  }
  void leave() { ::swapcontext(&own, &caller); }

  std::unique_ptr<char[]> stack = std::make_unique_for_overwrite<char[]>(stack_bytes);
  ucontext_t own{};
  ucontext_t caller{};
  std::function<std::optional<int>()> job;
  std::optional<int> node;
  std::optional<std::int64_t> due_ms;   ///< set while it is suspended
  std::vector<pthread_mutex_t*> locked; ///< by its job, which may have released them since
};

blocking_jobs::blocking_jobs(simulated::job_pool& jobs, const virtual_clock& clock) : jobs_(jobs), clock_(clock) {}

blocking_jobs::~blocking_jobs() = default;

std::optional<int> blocking_jobs::run_one(random_source& random) {
  if (latencies_.empty())
    return jobs_.run_one(random);
  if (auto due = take_suspended([this](const fiber& one) { return one.due_ms <= clock_.ms(); }))
    return enter(std::move(due));
  if (!jobs_.has_job())
    return std::nullopt;
  auto fresh = idle_ ? std::move(idle_) : std::make_unique<fiber>();
  fresh->locked.clear();
  fresh->job = [this, &random] { return jobs_.run_one(random); };
  return enter(std::move(fresh));
}

std::int64_t blocking_jobs::next_ms() const {
  auto next = forever_ms;
  for (const auto& one : suspended_)
    next = std::min(next, one->due_ms.value_or(forever_ms));
  return next;
}

void blocking_jobs::restore(int node) {
  latencies_.erase(node);
  while (auto waiting = take_suspended([node](const fiber& one) { return one.node == node; }))
    enter(std::move(waiting));
}

void blocking_jobs::before_operation(int node, std::string_view kind, const std::string& path) {
  auto found = latencies_.find(node);
  if (!running_ || found == latencies_.end())
    return;
  if (auto takes_ms = found->second(kind, path); takes_ms != 0)
    suspend(node, clock_.ms() + takes_ms);
}

int blocking_jobs::lock(pthread_mutex_t* mutex) {
  auto* self = fiber::entered_by;
  if (!self)
    return real_mutex_lock(mutex);
  while (::pthread_mutex_trylock(mutex) != 0) {
    auto user = std::ranges::find_if(
        self->suspended_, [mutex](const fiber_ptr& one) { return std::ranges::count(one->locked, mutex) > 0; });
    if (user == self->suspended_.end()) // another thread has it
      return real_mutex_lock(mutex);
    self->suspend((*user)->node.value(), self->clock_.ms() + 1);
  }
  self->running_->locked.push_back(mutex);
  return 0;
}

void blocking_jobs::suspend(int node, std::int64_t due_ms) {
  jobs_.adopt(node);
  running_->node = node;
  running_->due_ms = due_ms;
  running_->leave();
}

std::optional<int> blocking_jobs::enter(fiber_ptr which) {
  which->due_ms.reset();
  running_ = which.get();
  fiber::entered_by = this;
  which->enter();
  fiber::entered_by = nullptr;
  running_ = nullptr;
  auto node = which->node;
  if (which->due_ms)
    suspended_.push_back(std::move(which));
  else
    idle_ = std::move(which);
  return node;
}

blocking_jobs::fiber_ptr blocking_jobs::take_suspended(const std::function<bool(const fiber&)>& is_wanted) {
  auto found = std::ranges::find_if(suspended_, [&](const fiber_ptr& one) { return is_wanted(*one); });
  if (found == suspended_.end())
    return nullptr;
  auto taken = std::move(*found);
  suspended_.erase(found);
  return taken;
}

} // namespace troupe::simulation::cluster
