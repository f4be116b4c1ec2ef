// troupe consume --queue --exec: runs a command for each record, several at a time.
#pragma once

#include <troupe/share_types.hpp>

#include <deque>
#include <functional>
#include <future>
#include <list>
#include <thread>

namespace troupe::command {

/// Its methods are for one thread. Each running job has another, which waits for its process.
class job_pool {
public:
  using warning_sink = std::function<void(const std::string&)>;

  job_pool(std::vector<std::string> command, std::size_t parallel, warning_sink warn);

  /// An error once the command cannot be started. That is no fault of a record, so no more should be acquired.
  const result<void>& status() const { return status_; }
  void add(const client::acquired_record& record, std::string input);
  /// Starts waiting jobs, and returns the verdicts of those that have ended. Another thread calls `on_end`.
  std::vector<client::acknowledgement> advance(const std::function<void()>& on_end);
  std::size_t free_places() const { return parallel_ - std::min(parallel_, waiting_.size() + running_.size()); }
  bool is_idle() const { return free_places() == parallel_; }

private:
  struct running_job {
    client::acquired_record record;
    std::future<result<int>> wait_status;
    std::jthread thread;
  };

  client::acknowledge_type verdict_of(const client::acquired_record& record, const result<int>& wait_status);

  std::vector<std::string> command_;
  std::size_t parallel_;
  warning_sink warn_;
  result<void> status_;
  std::deque<std::pair<client::acquired_record, std::string>> waiting_; ///< each broker may fill all free places
  std::list<running_job> running_;
};

} // namespace troupe::command
