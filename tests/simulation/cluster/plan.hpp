// What a seed decides before the run of a cluster begins: its nodes, topics and clients, and which faults happen at
// all. Every class of faults is off in half of the seeds, so that each also meets the others' absence (swarm testing).
#pragma once

#include "actors/node/node_parts.hpp"
#include "config/node_options.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::simulation::cluster {

struct topic_wish {
  std::string name;
  std::int32_t partitions = 1;
  std::int16_t replicas = 1;
  std::int32_t min_insync = 1;
};

/// The nodes use write caching by default.
struct caching_plan {
  /// What may fail, and so what is checked.
  enum class test {
    minority,     ///< one node at a time loses its cache: nothing is lost
    all_replicas, ///< any number do: at most the window is lost
    transactions, ///< any number do: no transaction is lost
  } kind = test::minority;
  std::int64_t flush_ms = 0;
  std::int64_t flush_bytes = 0;
  std::int64_t disk_ms = 0; ///< of each operation on a journal or segment
  bool toggles = false;     ///< a client turns write.caching off and on
};

/// All nodes share an object store.
struct tiering_plan {
  std::int64_t local_ms = 0; ///< local.retention.ms

  bool is_slow = false;
  bool fails = false;       ///< single requests do
  bool has_outages = false; ///< for all nodes, or for some
  bool is_late = false;     ///< puts take effect without a response, or long after they have failed

  bool starts_late = false;   ///< topics are created without tiering or backups
  bool stops_copying = false; ///< a client sets remote.log.copy.disable for a while
  bool disables = false;      ///< a client disables tiering for a while, which deletes records

  bool is_always_on() const { return !starts_late && !disables; }
  std::string to_string() const;
};

using config_list = std::vector<std::pair<std::string, std::string>>;

struct plan {
  std::uint64_t seed = 0;
  std::int64_t fault_time_ms = 0; ///< until everything is healed

  std::string name;      ///< tells its clients from those of another cluster of the run; empty: there is none
  int first_process = 0; ///< the job pool's number for its first node
  std::vector<config::node_options> nodes;
  node_sizes sizes;
  bool racks = false; ///< nodes stand in some, and consumers read from the nearest replica (KIP-392)
  bool slow_links = false;
  bool slow_nodes = false; ///< time passes while actors have work to do
  std::vector<topic_wish> topics;
  config_list topic_configs; ///< of every topic
  int producers = 1;
  int consumers = 1;
  std::uint64_t think_max_ms = 200; ///< of clients
  std::uint64_t padding_max_bytes = 100;

  bool crashes = false;
  bool power_cuts = false;
  bool blackouts = false;   ///< all nodes lose their power at once
  bool torn_writes = false; ///< the power goes in the middle of writing
  bool orderly_stops = false;
  bool pauses = false;
  bool partitions = false; ///< of the network
  bool one_way = false;    ///< ... also in one direction only
  bool hold_ups = false;
  bool partition_deaths = false; ///< single actors die; their node goes on
  bool lost_connections = false; ///< of clients
  bool clock_jumps = false;
  bool wipes = false;
  bool rot = false;           ///< bits flip on disks
  bool full_disks = false;    ///< they have no room for some seconds
  bool failing_disks = false; ///< single operations fail with EIO
  bool deletions = false;     ///< of records
  bool retention = false;     ///< old segments go
  bool compaction = false;    ///< of each key only the latest record stays
  bool reassignments = false;
  bool elections = false;
  bool membership = false;  ///< voters of the metadata quorum are removed and added again
  bool clock_drift = false; ///< nodes' clocks are not equally fast

  /// One node without peers. It has no stale leaders or replicas, so every response must reflect all earlier ones.
  bool standalone = false;
  bool direct_disk = true;
  bool topic_changes = false; ///< standalone only: topics are created and deleted throughout the run
  bool journal_rot = false;   ///< standalone only: at the end, the journal is corrupted while the node is down

  bool transactions = false;              ///< the clients are those of tests/simulation/transactions
  bool removes_markers = false;           ///< compaction does so within the run
  std::int64_t marker_retention_ms = 500; ///< if it does
  bool queues = false;                    ///< the clients are those of tests/simulation/queues

  bool recreates_topics = false; ///< a cluster link may, under the same name and with new leader epochs

  std::string lasting_fault; ///< a name from healing/lasting_fault.cpp; empty: none
  std::set<int> spares;      ///< places of nodes that only the lasting fault starts

  std::optional<caching_plan> caching;
  std::optional<tiering_plan> tiering;

  bool tests(caching_plan::test kind) const { return caching && caching->kind == kind; }
  bool removes_records() const { return deletions || retention; }
  std::string to_string() const;
};

constexpr int racks_count = 2;
std::string rack_name(int number);

plan draw_plan(std::uint64_t seed, std::int64_t fault_time_ms);
/// With that many brokers, at most 100, and a topic that has replicas on all of them.
plan draw_large_plan(std::uint64_t seed, std::int64_t fault_time_ms, int brokers);
/// Three controllers, that many brokers, replicated topics, and no faults yet.
plan draw_calm_plan(std::uint64_t seed, std::int64_t fault_time_ms, int brokers, bool controllers_apart);
/// Adds a node that is in no other node's configuration, and joins the cluster when it is started. Returns its place.
int add_spare(plan& drawn, const std::string& roles);
/// Adds `distance` to the ids, ports and process numbers of all nodes, for the second cluster of a run.
void move_nodes(plan& drawn, int distance);
plan draw_standalone_plan(std::uint64_t seed, std::int64_t fault_time_ms);

} // namespace troupe::simulation::cluster
