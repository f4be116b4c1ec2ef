// Reads a range of records on a command's own thread, through the client library's consumer or group consumer.
#pragma once

#include "cli/common/offsets.hpp"

#include <troupe/group_consumer.hpp>

#include <set>

namespace troupe::command {

struct read_options {
  std::vector<std::string> topics{};
  std::string pattern{};                  ///< a group also follows the topics that match it later
  std::vector<std::int32_t> partitions{}; ///< empty: all
  std::optional<std::string> group{};
  admin_requests::start_point from{};               ///< of partitions without a committed offset
  std::vector<admin_requests::start_point> until{}; ///< a partition ends before the first of these
  bool is_read_committed = true;
  std::int64_t give_up_ms = 120'000;
};

class record_reader {
public:
  /// Handles the batch's records before `end`. Returns the first offset that it has not handled, which a group commits.
  using batch_sink = std::function<offset(const client::record_batch&, offset end)>;
  using warning_sink = std::function<void(const std::string&)>;

  /// Resolves the start offsets, or begins to join the group.
  record_reader(admin_client& admin, read_options options, batch_sink on_batch, warning_sink on_warning = {});
  ~record_reader();

  /// False after an error, or once every partition has reached `until`.
  bool has_more() const;
  /// Handles one batch or notice, waiting up to 100 ms for it.
  void poll();
  /// Commits and leaves the group. Returns the reader's first error.
  result<void> close();

private:
  using start_map = std::map<client::named_partition, client::start_point>;

  result<void> start();
  result<void> plan_topic(const topic_info& topic, const client::offset_map& committed, start_map& starts);
  caf::behavior make_behavior();
  void on(const client::handed_batch& batch);
  void on(const client::partition_notice& notice);
  void on(const client::partitions_assigned& assigned);
  void on(const client::partitions_revoked& revoked);
  void advance(const client::named_partition& partition, offset next);
  void check_cluster();
  void warn_of_store(admin_client& probe, const std::string& topic);
  void note(const result<void>& outcome);

  admin_client& admin_;
  read_options options_;
  batch_sink on_batch_;
  warning_sink on_warning_;
  caf::scoped_actor self_;
  caf::behavior behavior_ = make_behavior();
  caf::actor consumer_;
  result<void> status_;
  std::map<client::named_partition, offset> ends_; ///< of the partitions that are still being read
  client::offset_map handled_;
  client::offset_map committed_; ///< as last sent
  bool is_assigned_ = false;
  bool is_committing_ = false;
  bool is_closing_ = false;
  std::int64_t commit_at_ms_ = 0;
  std::int64_t active_at_ms_ = operations::monotonic_ms();
  std::int64_t checked_at_ms_ = 0;
  std::int64_t checks_ = 0;
  bool may_have_store_ = true;
  std::set<std::string> store_problems_; ///< already reported
};

} // namespace troupe::command
