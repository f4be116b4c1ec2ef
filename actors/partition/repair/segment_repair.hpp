// Verifies a replica's segments, repairs corrupt ranges with batches from another replica, and serves such requests.
// Works in any role. Checks and repairs take turns, and neither runs during a truncation.
#pragma once

#include "actors/partition/log/local_replica.hpp"
#include "runtime/replication/repair_core.hpp"
#include "runtime/storage/scan/log_verifier.hpp"

#include <vector>

namespace troupe {

class segment_repair {
public:
  segment_repair(const partition_context& context, local_replica& replica) : context_(context), replica_(replica) {}
  segment_repair(const segment_repair&) = delete;
  segment_repair& operator=(const segment_repair&) = delete;
  ~segment_repair();

  // These take effect with advance().
  void on_corruption(const rot_found& message);
  void on_flush_failure(const error& why);
  void on_scan(const scan_step& step);
  void on_replica_connected();
  /// Orders the next check, if one is due.
  void advance();

  void on_checked(const check_done& message);
  void on_response(const repair_answered& message);
  void on_timeout(const repair_late& message);
  void on_patch(const patch_done& message);
  void cancel();
  /// During a truncation, advance() does nothing.
  void set_suspended(bool is_suspended) { is_suspended_ = is_suspended; }

  void serve(const repair_asked& message, bool truncating) const;

private:
  storage::log_verifier& verifier();
  void announce(const storage::verifier_report& report) const;
  void publish();
  void begin(const storage::segment_rot& where);
  std::vector<node_id> who_may_have_it() const;
  void ask_for_lost(const replication::repair_core::question& question);
  void finish();
  const storage::partition_log& log() const { return replica_.log(); }

  const partition_context& context_;
  local_replica& replica_;
  std::unique_ptr<storage::log_verifier> verifier_; ///< null until it is needed
  std::uint64_t scan_round_ = 0;
  scan_client scanner_;
  bool is_suspended_ = false;
  bool is_listed_ = false; ///< in the node's corruption table
  replication::repair_core core_;
  storage::segment_rot rot_;           ///< which is being repaired
  bool has_patched_ = false;           ///< some of it
  offset last_unrepaired_ = no_offset; ///< its end; logged once
};

} // namespace troupe
