// What a node knows of its own sickness. Its health_monitor writes it; any thread may read it. It is shared memory
// because the metadata log, which tells the other nodes, may be the very thing that cannot be written.
#pragma once

#include "runtime/metadata/image.hpp"

#include <atomic>
#include <memory>
#include <mutex>

namespace troupe {

class node_health {
public:
  metadata::sickness sickness() const {
    const std::lock_guard lock{mutex_};
    return sickness_;
  }
  void set_sickness(metadata::sickness what) {
    const std::lock_guard lock{mutex_};
    sickness_ = std::move(what);
  }

  /// As the metadata has it, except for this node's own broker.
  metadata::sickness sickness_of(const metadata::broker& which, node_id self) const {
    auto own = which.node == self ? sickness() : metadata::sickness{};
    return own ? own : which.is_sick() ? which.sickness : which.directory_sickness;
  }

  /// The cluster has newer metadata, which this node fails to apply. Clients must not rely on this node's.
  std::atomic<bool> is_stale{false};
  /// The broker cannot hand over its leaderships in any other way than by being fenced.
  std::atomic<bool> wants_fence{false};
  /// Of the active controller's last reply. Written by the actors that get one.
  std::atomic<metadata::metadata_version> controller_version{};

private:
  mutable std::mutex mutex_;
  metadata::sickness sickness_;
};

using node_health_ptr = std::shared_ptr<node_health>;

} // namespace troupe
