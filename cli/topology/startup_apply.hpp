// What `troupe up` and `troupe node` apply of their file while the cluster starts. They never delete anything, discard
// data, move replicas, or create again what was deleted.
#pragma once

#include "cli/topology/reconcile.hpp"

#include <set>

namespace troupe::command {

class startup_apply {
public:
  using message_sink = std::function<void(const std::string&)>;

  /// `scope` is missing or additive. New topics wait a while for `brokers` brokers, to be spread over all of them.
  startup_apply(config::topology file, topology::plan_scope scope, std::size_t brokers, message_sink print);

  /// Tells it the credentials for the schema registry.
  void use(const session& connected) { options_.registry = {{}, connected.properties_file(), connected.credentials()}; }
  /// To be repeated until is_done().
  void attempt(admin_client& admin);
  bool is_done() const noexcept { return is_done_; }
  std::size_t topics_left() const noexcept { return topics_left_.size(); }
  /// The cluster has refused a change.
  bool has_failed() const noexcept { return has_failed_; }

private:
  bool waits_for_source(const topology::change& what, const error& why);
  result<void> skip_deleted(admin_client& admin, std::vector<step>& steps);
  bool awaits_brokers(admin_client& admin);
  bool waits_for_restore(admin_client& admin);
  /// False: try again later.
  bool run(const step& one);
  bool give_up(const std::string& subject, const error& why);
  void print_once(const std::string& text);

  config::topology file_;
  reconcile_options options_;
  std::size_t brokers_;
  message_sink print_;
  std::set<std::string> topics_left_;
  std::set<std::string> printed_;
  std::size_t most_brokers_ = 0;
  std::int64_t awaits_until_ms_ = 0;
  std::int64_t next_restore_check_ms_ = 0;
  bool is_done_;
  bool is_link_missing_ = false; ///< in this attempt
  bool has_failed_ = false;
};

/// Creates the missing resources on a detached thread, through `node`, and logs the outcome. `when_stopped` is called
/// when it has finished, and whenever its login fails.
void apply_in_background(
    const config::topology& file, const std::string& path, const config::node_options& node,
    const std::function<void()>& when_stopped = [] {});

} // namespace troupe::command
