// The handle through which clients reach a cluster. embedded_node, remote_cluster and the test clusters provide one,
// and clients work the same with all of them.
#pragma once

#include "actors/interface/cluster_handles.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/base/random.hpp"

#include <chrono>
#include <functional>
#include <optional>

namespace troupe {

/// Handles to actors of this process: of a node, or of a gateway to a remote cluster. They stay valid across restarts
/// and reconnects. Copy it freely; any thread may use it.
struct cluster_access {
  // Only Troupe's own clients send to these three.
  view_source views;
  controller_actor controller;
  producer_id_actor producer_ids;
  const clock_port* clock = nullptr; ///< for record timestamps; outlives every client. Null: the system clock
  caf::actor requests{};             ///< used by client::send_request
  /// Set only in virtual time: runs the actors until `done` or `limit`, and returns `done()`. Blocking calls use it.
  std::function<bool(const std::function<bool()>& done, std::chrono::milliseconds limit)> run_until{};
  /// False if all actors share one thread. Handlers then get none of their own, and a full producer refuses at once.
  bool own_threads = true;
  /// Makes the ids of group members repeatable. Empty: they are random.
  std::optional<std::uint64_t> seed{};

  caf::actor_system& system() const { return views->home_system(); }
};

} // namespace troupe
