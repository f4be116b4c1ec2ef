// Checks a share group's history: no record is lost, and none is delivered after its acceptance was confirmed.
// The stored state stays small, however far the group reads past an unfinished record.
#pragma once

#include "runtime/coordinator/group_commands.hpp"
#include "tests/simulation/transactions/transaction_checker.hpp"

namespace troupe::simulation::cluster {

constexpr std::int16_t simulated_delivery_limit = 3;
constexpr std::int32_t simulated_lock_limit = 100;
constexpr std::int32_t simulated_batch_records_max = 6;

class queue_checker {
public:
  explicit queue_checker(history& report) : report_(report) {}

  /// Orders a fetch that is about to be sent among the confirmations.
  std::uint64_t now() const { return confirmations_; }

  void produced(log_position where, const std::string& value);
  void delivered(log_position where, const std::string& value, std::int16_t count, std::uint64_t requested_at);
  void processed(log_position where) { jobs_[where].is_processed = true; }
  /// The broker has confirmed an accept or a reject.
  void confirmed(log_position where);
  void dead_lettered(const std::string& value) { dead_.insert(value); }
  /// The group has no lag, and the dead-letter topic has been read.
  void drained();
  /// After drained(), the totals that the group reports.
  void counted(std::int64_t failed, std::int64_t discarded);
  void stored(const coordinator::share_state& state);

  std::size_t record_count() const { return jobs_.size(); }

private:
  struct job {
    std::string value;
    bool is_processed = false;
    std::uint64_t confirmed_at = UINT64_MAX;
  };

  void wrong(log_position where, const std::string& why);

  history& report_;
  std::map<log_position, job> jobs_;
  std::set<std::string> dead_;
  std::uint64_t confirmations_ = 0;
};

} // namespace troupe::simulation::cluster
