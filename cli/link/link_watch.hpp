// Reads a link's status repeatedly, for the subcommands that wait.
#pragma once

#include "cli/common/progress.hpp"
#include "cli/link/link_actions.hpp"

namespace troupe::command {

class link_watch {
public:
  /// The time to give up counts from now.
  link_watch(admin_client& admin, const link_arguments& arguments, std::ostream& err);

  /// Of the chosen topics, as last read.
  const links::link_status& status() const { return status_; }
  bool has_timed_out() const { return monotonic_ms(admin_) >= deadline_ms_; }

  /// Reads until `is_done`. Error timed_out: it is time to give up. Brokers may be unavailable in between.
  result<void> await(const std::function<bool(const links::link_status&)>& is_done);
  /// Waits for a sync round that begins after this call.
  result<void> await_round();
  /// Shown as progress while it waits.
  void waits_for(std::string what) { awaited_ = std::move(what); }

private:
  admin_client& admin_;
  const link_arguments& arguments_;
  progress shown_;
  std::int64_t deadline_ms_;
  std::int64_t read_at_ms_ = 0; ///< before the requests for `status_` were sent
  links::link_status status_;
  std::string awaited_ = "waiting for the link's next sync round";
};

/// Error not_found: one of the patterns matches none of the topics.
result<void> check_link_selection(const links::link_status& status, const std::vector<std::string>& patterns);

} // namespace troupe::command
