// troupe consume --queue --exec: runs a command for each record, several at a time.
#pragma once

#include "cli/consume/job_schedule.hpp"

#include <functional>
#include <future>
#include <thread>

namespace troupe::command {

/// Its methods are for one thread. Each running job has another, which waits for its process.
class job_pool {
public:
  job_pool(std::vector<std::string> command, const job_options& options);

  /// An error once the command cannot work. That is no fault of a record, so no more should be acquired.
  const result<void>& status() const { return status_; }
  job_schedule& schedule() { return schedule_; }
  void add(client::acquired_record record, std::string input);
  /// Starts and stops processes, and leaves the other effects to the caller. Another thread calls `on_end`.
  job_effects advance(std::int64_t now_ms, const std::function<void()>& on_end);

private:
  struct running_job {
    std::future<result<int>> wait_status;
    std::jthread thread;
  };

  void on_ended(std::uint64_t id, const result<int>& wait_status, std::int64_t now_ms);

  std::vector<std::string> command_;
  job_schedule schedule_;
  result<void> status_;
  std::map<std::uint64_t, running_job> running_;
};

} // namespace troupe::command
