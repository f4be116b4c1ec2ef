// Reads a link's status repeatedly.
#pragma once

#include "actors/admin_client/link_admin.hpp"
#include "actors/admin_client/poll_timer.hpp"

namespace troupe::operations {

struct link_selection {
  std::string name;
  std::vector<std::string> patterns; ///< of topics; empty: the whole link
};

class link_poller {
public:
  using observer = std::function<void(const std::string& awaited)>;

  /// The time to give up counts from now. `on_wait` is called before each pause.
  link_poller(admin_client& admin, link_selection link, std::int64_t give_up_ms, observer on_wait = {});

  /// Of the chosen topics, as last read.
  const mirror::link_status& status() const { return status_; }
  bool has_timed_out() const { return timer_.has_expired(); }

  /// Reads until `is_done`. Error timed_out: it is time to give up. Brokers may be unavailable in between.
  result<void> await(const std::function<bool(const mirror::link_status&)>& is_done);
  /// Waits for a sync round that begins after this call.
  result<void> await_round();
  /// Shown as progress while it waits.
  void waits_for(std::string what) { awaited_ = std::move(what); }

private:
  admin_client& admin_;
  link_selection link_;
  std::int64_t give_up_ms_;
  observer on_wait_;
  poll_timer timer_;
  std::int64_t read_at_ms_ = -1; ///< before the requests for `status_` were sent
  mirror::link_status status_;
  std::string awaited_ = "waiting for the link's next sync round";
};

/// Error not_found: one of the patterns matches none of the topics.
result<void> check_link_selection(const mirror::link_status& status, const std::vector<std::string>& patterns);

/// The status of the chosen topics, with that check.
result<mirror::link_status> read_link(admin_client& admin, const link_selection& link);

/// Of a new link, with only those problems that are failures. Empty if the round takes more than some seconds.
mirror::link_status first_round_of(admin_client& admin, const link_selection& link);

} // namespace troupe::operations
