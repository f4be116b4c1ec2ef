// Reads the timestamps of the records that an instance has yet to handle, with a reader of its own.
//
//     the ends of the inputs -> [all instances have forwarded up to those] -> no transaction is open before them ->
//     read
//
// It reads only committed records. If it cannot begin at once, it tells the instance to go on, and tries again.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"
#include "runtime/worker/progress/backlog_timers.hpp"

namespace troupe::worker {

struct scanned_partition {
  lane_settings settings;
  client::group_offset position; ///< its metadata has the lanes that are handled further
};

struct input_scan_settings {
  instance_settings instance;
  std::map<client::named_partition, scanned_partition> partitions;
  std::shared_ptr<input_order> order; ///< the scan extends it, and owns it until it ends
  caf::actor parent;
  bool includes_peers = false; ///< the other instances may have records to forward
};

/// The actor sends an input_scanned when it ends, for whatever reason. It also ends with its parent.
caf::actor spawn_input_scan(caf::actor_system& system, input_scan_settings settings);

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::input_scanned)
