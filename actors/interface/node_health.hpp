// What a node knows of its own sickness. Its health_monitor writes it; any thread may read it. It is shared memory
// because the metadata log, which tells the other nodes, may be the very thing that cannot be written.
#pragma once

#include "runtime/metadata/image.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>

namespace troupe {

/// A broker that has lost the controllers, while the rest of the cluster may have gone on without it.
struct isolation {
  bool is_fenced = false;             ///< according to a peer with newer metadata
  std::vector<node_id> unreachable{}; ///< brokers that may still reach a quorum

  /// Whether the partition may have another leader than this node's metadata says.
  bool affects(const metadata::partition& state) const {
    auto any_of = [this](const auto& nodes) { return std::ranges::find_first_of(nodes, unreachable) != nodes.end(); };
    return is_fenced || (state.replicas.size() > 1 && (any_of(state.isr) || any_of(state.elr)));
  }
  friend bool operator==(const isolation&, const isolation&) = default;
};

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

  /// Null unless the node is isolated. Written by the peer_monitor.
  std::shared_ptr<const isolation> isolated() const {
    if (!is_isolated_)
      return nullptr;
    const std::lock_guard lock{mutex_};
    return isolated_;
  }
  void set_isolated(std::shared_ptr<const isolation> what) {
    const std::lock_guard lock{mutex_};
    is_isolated_ = what != nullptr;
    isolated_ = std::move(what);
  }

  /// "8 days ahead", or empty. Written by the peer_monitor.
  std::string clock_error() const {
    const std::lock_guard lock{mutex_};
    return clock_error_;
  }
  void set_clock_error(std::string text) {
    const std::lock_guard lock{mutex_};
    clock_error_ = std::move(text);
  }

  /// As the metadata has it, except for this node's own broker.
  metadata::sickness sickness_of(const metadata::broker& which, node_id self) const {
    auto own = which.node == self ? sickness() : metadata::sickness{};
    return own ? own : which.is_sick() ? which.sickness : which.directory_sickness;
  }

  /// The cluster has newer metadata, which this node fails to apply. Clients must not rely on this node's, and the
  /// broker asks to be fenced.
  std::atomic<bool> is_stale{false};
  /// Of the active controller's last reply. Written by the actors that get one.
  std::atomic<metadata::metadata_version> controller_version{};

private:
  mutable std::mutex mutex_;
  metadata::sickness sickness_;
  std::string clock_error_;
  std::shared_ptr<const isolation> isolated_;
  std::atomic<bool> is_isolated_{false}; ///< spares each request the mutex
};

using node_health_ptr = std::shared_ptr<node_health>;

} // namespace troupe
