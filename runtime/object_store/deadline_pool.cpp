#include "runtime/object_store/deadline_pool.hpp"

#include <condition_variable>
#include <csignal>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include <pthread.h>

namespace troupe::objects {

struct deadline_pool::shared_state {
  using clock = std::chrono::steady_clock;

  struct entry {
    job work;
    clock::time_point deadline;
  };

  void serve(entry& slot) {
    auto extend = [&] { slot.deadline = clock::now() + timeout + slot.work.extra_time; };
    std::unique_lock lock{mutex};
    while (true) {
      has_work.wait(lock, [this] { return is_stopped || !waiting.empty(); });
      if (is_stopped)
        return;
      slot = std::move(waiting.front());
      waiting.pop_front();
      extend();
      auto run = std::exchange(slot.work.run, nullptr);
      ++busy;
      lock.unlock();
      std::exchange(run, nullptr)([&] {
        const std::lock_guard progress_lock{mutex};
        extend();
      });
      lock.lock();
      --busy;
      if (slot.work.finish)
        std::exchange(slot.work.finish, nullptr)(false);
      if (is_stopped)
        stopping.notify_all();
    }
  }

  /// New deadlines are a whole timeout away, so nothing has to wake this early.
  void watch() {
    for (std::unique_lock lock{mutex}; !is_stopped;) {
      auto now = clock::now();
      auto next = now + timeout;
      auto is_stuck = busy == running.size();
      for (auto& [work, deadline] : running) {
        if (work.finish && deadline <= now)
          std::exchange(work.finish, nullptr)(true);
        is_stuck = is_stuck && !work.finish;
        next = work.finish ? std::min(next, deadline) : next;
      }
      for (; is_stuck && !waiting.empty() && waiting.front().deadline <= now; waiting.pop_front())
        waiting.front().work.finish(true);
      stopping.wait_until(lock, is_stuck && !waiting.empty() ? waiting.front().deadline : next);
    }
  }

  std::chrono::milliseconds timeout{};
  std::vector<std::thread> threads;
  std::mutex mutex; ///< for the members below
  std::condition_variable has_work;
  std::condition_variable stopping;
  std::deque<entry> waiting;
  std::vector<entry> running; ///< by thread; without `finish` once a job has ended or timed out
  std::size_t busy = 0;
  bool is_stopped = false;
};

deadline_pool::deadline_pool(const char* name, std::size_t threads, std::chrono::milliseconds timeout)
    : state_(std::make_shared<shared_state>()) {
  state_->timeout = timeout;
  state_->running.resize(threads);
  for (std::size_t index = 0; index <= threads; ++index)
    state_->threads.emplace_back([name, index, state = state_] {
      pthread_setname_np(pthread_self(), name);
      // A thread that hangs from before the node has set up its signals must not receive them.
      sigset_t signals;
      sigfillset(&signals);
      pthread_sigmask(SIG_BLOCK, &signals, nullptr);
      if (index < state->running.size())
        state->serve(state->running[index]);
      else // the extra thread ends the jobs that have missed their deadline
        state->watch();
    });
}

void deadline_pool::post(job work) {
  const std::lock_guard lock{state_->mutex};
  if (state_->is_stopped)
    return;
  state_->waiting.push_back({std::move(work), shared_state::clock::now() + state_->timeout});
  state_->has_work.notify_one();
}

void deadline_pool::stop() {
  std::deque<shared_state::entry> dropped;
  std::unique_lock lock{state_->mutex};
  if (std::exchange(state_->is_stopped, true))
    return;
  dropped.swap(state_->waiting);
  auto hung = state_->busy;
  for (auto& slot : state_->running) {
    hung -= slot.work.finish ? 1u : 0u;
    dropped.push_back(std::exchange(slot, {}));
  }
  state_->has_work.notify_all();
  state_->stopping.notify_all();
  state_->stopping.wait_for(lock, std::chrono::seconds{1}, [&] { return state_->busy <= hung; });
  auto is_idle = state_->busy == 0;
  lock.unlock();
  for (auto& thread : state_->threads) {
    if (is_idle)
      thread.join();
    else // a job hangs, and its thread keeps the shared state alive
      thread.detach();
  }
}

} // namespace troupe::objects
