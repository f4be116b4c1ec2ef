// The root supervisor's periodic look at the node's place in its cluster.
#pragma once

#include "actors/node/node_wiring.hpp"

namespace troupe {

class quorum_watch {
public:
  static constexpr auto interval = std::chrono::milliseconds{500};

  explicit quorum_watch(raft_driver_actor driver) : driver_(std::move(driver)) {}

  /// Logs what the node waits for and passes on `troupe bootstrap`. Returns why the node must exit, or nothing: the
  /// other nodes refuse it, or its quorum has been superseded by a recovery.
  std::string check(const node_parts& parts, const peer::welcome& welcome, bool is_starting);

private:
  void pass_on_confirmation(const node_parts& parts);

  raft_driver_actor driver_;
  int waiting_checks_ = 0;
  bool has_joined_ = false;
};

} // namespace troupe
