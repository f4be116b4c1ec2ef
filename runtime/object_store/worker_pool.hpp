// A few threads that run jobs in order of arrival.
#pragma once

#include <functional>
#include <memory>
#include <thread>
#include <vector>

namespace troupe::objects {

class worker_pool {
public:
  /// `name` is the threads' name, of at most 15 characters.
  worker_pool(const char* name, std::size_t threads);
  worker_pool(const worker_pool&) = delete;
  worker_pool& operator=(const worker_pool&) = delete;
  ~worker_pool() { stop(); }

  void post(std::function<void()> job);
  /// Waits for the running jobs, and drops waiting and later ones. A job may stop or destroy its own pool.
  void stop();

private:
  struct job_queue;

  std::shared_ptr<job_queue> queue_;
  std::vector<std::thread> threads_;
};

} // namespace troupe::objects
