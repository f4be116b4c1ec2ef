// How a node's actors share its threads: CAF's work sharing (over several queues), except that only some of the
// workers work at a time, and that the others stand by for those that wait for a disk. So an actor may make a
// system call that takes long, in a `blocking_section`, and nobody else waits for it.
#pragma once

#include "actors/scheduler/clocked_coordinator.hpp"

#include <caf/policy/unprofiled.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/coordinator.hpp>

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <vector>

namespace troupe {

/// So many of "scheduler.max-threads" stand by; at least one works.
constexpr std::size_t standby_threads = 4;

class standby_sharing : public caf::policy::unprofiled {
public:
  struct worker_data {
    explicit worker_data(caf::scheduler::abstract_coordinator*) {}
    /// CAF makes one and copies it for each worker.
    worker_data(const worker_data&) {}

    std::condition_variable call;
    bool works = false; ///< not before its first job
    std::size_t next_queue = 0;
  };

  class coordinator_data {
  public:
    explicit coordinator_data(caf::scheduler::abstract_coordinator* self);

    void enqueue(caf::resumable* job);
    /// A worker that is done with its job (unless it is his first one) gets the next one, in time.
    caf::resumable* dequeue(worker_data& worker);
    /// A worker waits, or ends: another one may work instead.
    void rest();
    /// A worker goes on: for a moment there may be one more than wanted.
    void go_on();
    /// Jobs that nobody will do.
    std::deque<caf::resumable*> take_all();
    /// See set_worker_count().
    bool resize(std::size_t workers);

  private:
    /// Aligned so that no two locks share a cache line.
    struct alignas(64) job_queue {
      std::mutex lock;
      std::deque<caf::resumable*> jobs;
      std::atomic<bool> has_jobs{false};
    };

    caf::resumable* try_take(worker_data& worker);
    bool needs_worker() const;
    void call_one();
    void sleep(worker_data& worker);
    void stop_added_workers();

    /// One is used for each active worker, and every worker serves all in turn. While no worker is idle, no lock is
    /// common to all threads.
    std::array<job_queue, 32> queues_;
    std::atomic<std::size_t> queues_used_{1}; ///< never decreases
    std::atomic<std::size_t> working_{0};     ///< includes workers that were called and have not woken yet
    std::atomic<std::size_t> working_max_{1};
    std::mutex idle_lock_;
    std::vector<std::condition_variable*> idle_; ///< workers; who came last is called first

    caf::scheduler::abstract_coordinator* self_;
    std::size_t initial_workers_ = 1;
    std::mutex resize_lock_;
    std::vector<std::shared_ptr<caf::scheduler::worker<standby_sharing>>> added_;
  };

  template <class Coordinator>
  void central_enqueue(Coordinator* self, caf::resumable* job) {
    d(self).enqueue(job);
  }
  template <class Worker>
  void external_enqueue(Worker* self, caf::resumable* job) {
    d(self->parent()).enqueue(job);
  }
  template <class Worker>
  void internal_enqueue(Worker* self, caf::resumable* job) {
    d(self->parent()).enqueue(job);
  }
  template <class Worker>
  void resume_job_later(Worker* self, caf::resumable* job) {
    d(self->parent()).enqueue(job);
  }

  template <class Worker>
  caf::resumable* dequeue(Worker* self) {
    return d(self->parent()).dequeue(d(self));
  }
  template <class Worker>
  void before_shutdown(Worker* self) {
    d(self->parent()).rest();
  }

  template <class Worker, class F>
  void foreach_resumable(Worker*, F) {}
  template <class Coordinator, class F>
  void foreach_central_resumable(Coordinator* self, F f) {
    for (auto* job : d(self).take_all())
      f(job);
  }
};

using standby_coordinator = clocked_coordinator<caf::scheduler::coordinator<standby_sharing>>;

} // namespace troupe
