// A few threads that run jobs in order of arrival.
#pragma once

#include <functional>
#include <memory>
#include <thread>
#include <vector>

namespace troupe {

class worker_pool {
public:
  /// A thread starts when a job finds all others busy.
  struct on_demand {
    std::size_t threads_max = 0;
    std::size_t waiting_max = 0; ///< jobs
  };

  /// `name` is the threads' name, a literal of at most 15 characters.
  worker_pool(const char* name, on_demand limits);
  /// Starts all threads at once, and accepts any number of jobs.
  worker_pool(const char* name, std::size_t threads);
  worker_pool(const worker_pool&) = delete;
  worker_pool& operator=(const worker_pool&) = delete;
  ~worker_pool() { stop(); }

  /// False if the job is dropped, because too many are waiting or the pool has stopped.
  bool post(std::function<void()> job);
  /// Waits for the running jobs, and drops waiting and later ones. A job may stop or destroy its own pool.
  void stop();

private:
  struct job_queue;

  void add_thread();

  const char* name_;
  on_demand limits_;
  std::shared_ptr<job_queue> queue_;
  std::vector<std::thread> threads_;
};

} // namespace troupe
