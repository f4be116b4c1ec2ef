// A cluster elsewhere, by the address of one of its nodes.
//
//     troupe::remote::client_system_config config;
//     caf::actor_system system{config};
//     troupe::remote::remote_cluster cluster{system, {.servers = {"127.0.0.1:9092"}}};
//     if (auto reached = cluster.wait(std::chrono::seconds{5}); !reached)
//       return complain(reached.error().message());
//     use(system, cluster.access());                 // producers and consumers: actors/client
//
// Connections that are lost come back by themselves, with a back-off; producers and consumers go on then. A
// request whose answer was lost with its connection is answered with timed_out: it may have been carried out.
// An idempotent producer sends it again, and nothing is written twice.
#pragma once

#include <troupe/cluster_access.hpp>
#include <troupe/error.hpp>
#include <troupe/nonblocking_clock.hpp>
#include <troupe/remote_options.hpp>

#include <chrono>
#include <memory>

#include <caf/actor_system_config.hpp>

namespace troupe::remote {

/// Suits an actor system that runs clients: its threads sleep until there is work. CAF's default has them look for it,
/// which takes a tenth of a processor and lets messages wait for up to 10 ms. It also loads caf::io::middleman, for
/// programs that use it; clients do not.
/// If you use another configuration, pass it to use_nonblocking_clock().
struct client_system_config : caf::actor_system_config {
  client_system_config();
};

class remote_cluster {
public:
  /// Begins to connect; comes back at once. The system must outlive this.
  remote_cluster(caf::actor_system& system, remote_options options);
  /// Closes all connections. What was on its way is answered with an error.
  ~remote_cluster();

  remote_cluster(const remote_cluster&) = delete;
  remote_cluster& operator=(const remote_cluster&) = delete;

  /// Until every partition that has a leader can be reached. Not needed: producers and consumers wait by
  /// themselves. Blocks. Errors, each one sentence: timed_out with what stood in the way last;
  /// authentication_failed; invalid_argument: an option that check() finds wrong.
  result<void> wait(std::chrono::milliseconds timeout);

  /// For producers and consumers; any thread. Good as long as this object lives.
  const cluster_access& access() const;

  /// How often the connections to a broker were lost.
  std::uint64_t reconnects() const;

private:
  class parts;
  std::unique_ptr<parts> parts_;
};

} // namespace troupe::remote
