// Reads the timestamps of the records that an instance has yet to handle, with a reader of its own.
//
//     [all instances have forwarded what the inputs hold] -> the ends of the instance's partitions -> read up to those
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"
#include "runtime/worker/intake/input_lanes.hpp"
#include "runtime/worker/time/input_order.hpp"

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
  bool awaits_peers = false; ///< it first waits until all instances have forwarded what the inputs hold
};

/// To the parent.
struct input_scanned {
  std::shared_ptr<input_order> order;
  std::string error{}; ///< if not empty, the scan has failed
};

/// The actor sends one input_scanned when it ends, for whatever reason. It also ends with its parent.
caf::actor spawn_input_scan(caf::actor_system& system, input_scan_settings settings);

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::input_scanned)
