// A cluster for your tests: the real nodes and your actors in one thread, with simulated disks, links and time.
//
//     troupe::testing::test_cluster cluster{{.file = "shop.toml", .actors = shop, .seed = 7}};
//     cluster.write("orders", {{"alice", "3 apples"}});
//     cluster.kill("n1");
//     cluster.advance(std::chrono::seconds{5});
//     auto counts = cluster.records("order-counts");
//
// If the topology sets object_store, the nodes share one in memory instead, whatever it names.
//
// Codecs use a schema registry in memory, whatever the topology names.
//
// The seed decides the order of all events, so a failure replays exactly. Actors run only inside these functions and
// the waiting calls of client(). Handlers must not block. Every function throws std::runtime_error if it fails.
#pragma once

#include <troupe/troupe.hpp>

namespace troupe::testing {

struct test_cluster_options {
  std::string file{};     ///< the path of a topology
  std::string topology{}; ///< or its text. Without [[node]] entries there is one node, n1
  application actors{};   ///< every node has these types and the built-in ones
  std::uint64_t seed = 1;
  std::string log_level = "off"; ///< process-wide; empty: unchanged
  std::string user{};            ///< whose ACLs apply to client(); empty: none do
};

struct placed_instance : instance_status {
  std::string node;
};

class test_cluster {
public:
  /// Starts the nodes, and creates the topics and actors.
  explicit test_cluster(test_cluster_options options = {});
  ~test_cluster();

  /// For producers, jobs and an admin_client, which must not outlive the test_cluster. It reaches every running broker
  /// whatever links are cut, and passes all ACLs unless the options name a user.
  const cluster& client() const;

  /// Returns once the keys and values are written.
  void write(std::string_view topic, const std::vector<std::pair<std::string, std::string>>& records);
  /// The committed records, by partition and offset.
  std::vector<message> records(const std::string& topic);

  /// Sends a request of the schema registry's REST API, such as GET /subjects, and returns the body of its response.
  std::string call_schema_registry(const std::string& method, const std::string& target, const std::string& body = {});

  /// The definition from the topology or the last define().
  actor_definition definition(const std::string& actor) const;
  /// Creates or changes an actor. Set `paused` to pause it, or change `restart_epoch` to restart it.
  void define(const actor_definition& actor);
  /// As the running nodes report them, every 250 ms; by instance.
  std::vector<placed_instance> instances(std::string_view actor) const;
  /// Likewise. One that has caught up is `running`.
  std::vector<placed_instance> standbys(std::string_view actor) const;

  // --- time ---

  void advance(std::chrono::milliseconds time);
  /// Asks `done` every 10 ms, which may use this cluster. False if it has not held within `limit`.
  bool run_until(const std::function<bool()>& done, std::chrono::milliseconds limit = std::chrono::minutes{1});
  /// Since an arbitrary start.
  std::chrono::milliseconds now() const;
  /// Sets a node's wall clock forward or back, as NTP does. It stays so through restarts.
  void step_clock(std::string_view node, std::chrono::milliseconds by);
  /// The node's machine has just slept: its wall clock advances, and its timeouts do not.
  void suspend(std::string_view node, std::chrono::milliseconds time);

  // --- faults; nodes go by their names ---

  std::vector<std::string> nodes() const;
  bool is_running(std::string_view node) const;
  /// What the node reports about itself and its peers' clocks; empty if all is well.
  std::vector<std::string> warnings(std::string_view node) const;
  /// As kill -9.
  void kill(std::string_view node);
  /// Also loses or tears what was not synced.
  void power_cut(std::string_view node);
  /// As SIGTERM; returns once the node has stopped.
  void stop(std::string_view node);
  /// Starts a node unless it runs, without waiting until it is ready.
  void start(std::string_view node);
  /// Stops the node and starts it with another program, which it keeps from then on.
  void upgrade(std::string_view node, application actors);
  /// Makes what the node has of actors' state on disk unreadable.
  void damage_state(std::string_view node);
  /// Nothing passes between the two until heal(). They notice after a second.
  void cut(std::string_view node, std::string_view other);
  /// Cuts all links of a node.
  void isolate(std::string_view node);
  /// As SIGSTOP, until heal().
  void freeze(std::string_view node);
  /// Makes it unreachable for codecs, until heal().
  void stop_schema_registry();
  void heal();

private:
  class parts;

  std::vector<placed_instance> reported(std::string_view actor,
                                        std::vector<instance_status> worker::node_report::*kind) const;

  std::unique_ptr<parts> parts_;
};

} // namespace troupe::testing
