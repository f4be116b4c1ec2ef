#include "actors/scheduler/blocking_pool.hpp"

#include "actors/scheduler/loop_jobs.hpp"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

namespace troupe {

namespace {

constexpr std::chrono::seconds pool_idle_time{5};
constexpr std::chrono::milliseconds pool_growth_retry_time{10};
constexpr int demoted_niceness = 19;

bool is_demoted() {
  return ::getpriority(PRIO_PROCESS, 0) == demoted_niceness
         && ::getpriority(PRIO_PROCESS, static_cast<id_t>(::getpid())) != demoted_niceness;
}

// While jobs wait, exactly one thread is on its way to them, and it calls the next before it starts its job. Short jobs
// are thus done by the threads that run already, and only blocking ones make the pool grow.
class blocking_pool {
public:
  void add(caf::actor_system& system, std::function<void()> work) {
    system.inc_detached_threads();
    std::unique_lock lock{mutex_};
    jobs_.push_back({&system, std::move(work)});
    while (!call_thread() && threads_ == 0) {
      lock.unlock();
      std::this_thread::sleep_for(pool_growth_retry_time);
      lock.lock();
    }
  }

private:
  struct job {
    caf::actor_system* system;
    std::function<void()> work;
  };
  struct idle_thread {
    std::condition_variable wake;
    bool is_called = false;
  };

  /// False at the process's limit of threads. The jobs then wait for those that exist.
  bool call_thread() {
    if (jobs_.empty() || std::exchange(has_called_, true))
      return true;
    if (!idle_.empty()) {
      idle_.back()->is_called = true; // the latest, so that a surplus stays idle and ends
      idle_.back()->wake.notify_one();
      idle_.pop_back();
      return true;
    }
    try {
      std::thread{[this] { serve(); }}.detach();
      ++threads_;
    } catch (const std::system_error&) {
      has_called_ = false;
    }
    return has_called_;
  }

  void serve() {
    ::prctl(PR_SET_NAME, "actor_handler");
    idle_thread me;
    std::unique_lock lock{mutex_};
    do {
      has_called_ = false;
    } while (run_jobs(lock) && await_call(me, lock));
    --threads_;
    call_thread();
  }

  /// False if this thread must end.
  bool run_jobs(std::unique_lock<std::mutex>& lock) {
    auto is_fit = true;
    while (is_fit && !jobs_.empty()) {
      auto next = std::move(jobs_.front());
      jobs_.pop_front();
      call_thread();
      lock.unlock();
      std::exchange(next.work, {})();
      next.system->dec_detached_threads();
      is_fit = !is_demoted();
      lock.lock();
    }
    return is_fit;
  }

  bool await_call(idle_thread& me, std::unique_lock<std::mutex>& lock) {
    me.is_called = false;
    idle_.push_back(&me);
    if (!me.wake.wait_for(lock, pool_idle_time, [&] { return me.is_called; }))
      std::erase(idle_, &me);
    return me.is_called;
  }

  std::mutex mutex_;
  std::deque<job> jobs_;
  std::vector<idle_thread*> idle_;
  std::size_t threads_ = 0;
  bool has_called_ = false;
};

/// CAF calls this when a message has woken the actor.
class pool_waker final : public caf::execution_unit {
public:
  explicit pool_waker(pooled_actor* actor) : actor_(actor) {}
  void exec_later(caf::resumable*) override {
    run_blocking(actor_->home_system(), [actor = actor_] {
      while (resume_for_a_turn(*actor)) {
      }
    });
  }

private:
  pooled_actor* actor_;
};

} // namespace

void run_blocking(caf::actor_system& system, std::function<void()> job) {
  static auto& pool = *new blocking_pool; // never destroyed, because idle threads wait in it when the process exits
  pool.add(system, std::move(job));
}

void demote_thread(int kernel_id) { ::setpriority(PRIO_PROCESS, static_cast<id_t>(kernel_id), demoted_niceness); }

void pooled_actor::enqueue(caf::mailbox_element_ptr message, caf::execution_unit*) {
  pool_waker unit{this};
  caf::scheduled_actor::enqueue(std::move(message), &unit);
}

void pooled_actor::launch(caf::execution_unit*, bool lazy, bool hide) {
  pool_waker unit{this};
  caf::scheduled_actor::launch(&unit, lazy, hide);
}

} // namespace troupe
