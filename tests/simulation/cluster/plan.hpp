// What a seed decides before the run of a cluster begins: its nodes, topics and clients, and which faults happen at
// all. Every class of faults is off in half of the seeds, so that each also meets the others' absence (swarm testing).
#pragma once

#include "actors/node/node_parts.hpp"
#include "tests/simulation/cluster/features.hpp"
#include "tests/simulation/ledger.hpp"
#include <troupe/node_options.hpp>

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::simulation::cluster {

using config_list = std::vector<std::pair<std::string, std::string>>;

struct topic_wish {
  std::string name;
  std::int32_t partitions = 1;
  std::int16_t replicas = 1;
  std::int32_t min_insync = 1;
  workload used_by = workload::plain;
  bool is_compacted = false;
  bool is_cached = false; ///< its plain records are acknowledged before they are synced
  config_list configs{};
};

/// The nodes use write caching by default.
struct caching_plan {
  /// What may fail, and so what is checked.
  enum class test {
    minority,     ///< one node at a time loses its cache: nothing is lost
    all_replicas, ///< any number do: at most the window is lost, and no transaction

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

  bool starts_late = false;   ///< topics are created without tiering, and compacted ones without backups
  bool stops_copying = false; ///< a client sets remote.log.copy.disable for a while
  bool disables = false;      ///< a client disables tiering for a while, which deletes records
  bool runs_short = false;    ///< disks are nearly full for some seconds

  bool only_backs_up = false; ///< no topic is tiered

  bool is_always_on() const { return !starts_late && !disables && !only_backs_up; }
  std::string to_string() const;
};

struct plan {
  std::uint64_t seed = 0;
  std::int64_t fault_time_ms = 0; ///< until everything is healed

  std::string name;      ///< tells its clients from those of another cluster of the run; empty: there is none
  int incarnation = 0;   ///< how many disasters have replaced this cluster
  bool is_clone = false; ///< it runs beside its original, and nothing of it is checked
  int first_process = 0; ///< the job pool's number for its first node; set by the stage
  feature_set features;
  bool is_operated = false; ///< an operator takes steps while it runs

  std::vector<config::node_options> nodes;
  node_sizes sizes;
  std::int64_t producer_pool_bytes = 0; ///< of each node until the faults are healed; 0: by the memory budget
  bool racks = false;                   ///< nodes stand in some, and consumers read from the nearest replica (KIP-392)
  bool slow_links = false;
  bool slow_nodes = false; ///< time passes while actors have work to do
  std::vector<topic_wish> topics;

  int producers = 1;
  int consumers = 1;
  std::uint64_t think_max_ms = 200; ///< of clients
  std::uint64_t padding_max_bytes = 100;

  bool crashes = false;
  bool power_cuts = false;
  bool blackouts = false;   ///< all nodes lose their power at once
  bool kills_all = false;   ///< all processes die at once
  bool torn_writes = false; ///< the power goes in the middle of writing
  bool orderly_stops = false;
  bool pauses = false;
  bool partitions = false; ///< of the network
  bool one_way = false;    ///< ... also in one direction only
  bool hold_ups = false;
  bool abandons = false;         ///< handovers, moves and role changes end half way
  bool partition_deaths = false; ///< single actors die; their node goes on
  bool lost_connections = false; ///< of clients
  bool clock_jumps = false;
  /// The number of the only node whose clock jumps, by up to 40 days. No check allows for it.
  std::optional<int> wrong_clock;
  bool wipes = false;
  bool rollbacks = false;     ///< instead of an empty disk, a broker gets an older copy of its own
  bool rot = false;           ///< bits flip on disks
  bool full_disks = false;    ///< they have no room for some seconds
  bool failing_disks = false; ///< single operations fail with EIO
  bool deletions = false;     ///< of records
  bool retention = false;     ///< old segments go

  bool reassignments = false;
  bool elections = false;
  bool membership = false;  ///< voters of the metadata quorum are removed and added again
  bool clock_drift = false; ///< nodes' clocks are not equally fast

  /// One node without peers. It has no stale leaders or replicas, so every response must reflect all earlier ones.
  bool standalone = false;
  bool direct_disk = true;
  bool moves_journals = false; ///< a start may put the journals on a volume of their own, or take them back
  bool topic_changes = false;  ///< standalone only: topics are created and deleted throughout the run
  bool journal_rot = false;    ///< standalone only: at the end, the journal is corrupted while the node is down

  bool removes_markers = false;           ///< compaction does so within the run
  std::int64_t marker_retention_ms = 500; ///< if it does

  std::vector<std::string> lasting_faults; ///< names from healing/lasting_fault.cpp
  bool is_calm = false;                    ///< no passing fault strikes beside them
  bool endures = false;                    ///< set while they last
  bool gets_clone = false;
  bool damages_segments = false; ///< a lasting fault does
  std::set<int> spares;          ///< places of nodes that only the lasting fault starts

  std::optional<caching_plan> caching;
  std::optional<tiering_plan> tiering;

  bool has(feature one) const { return features.has(one); }
  /// The first topic of the workload, which must have one.
  const topic_wish& topic_of(workload user) const;
  /// A topic that is added during the run is like the first one of its workload.
  const topic_wish& wish_for(const topic_facts& topic) const;
  /// Adds a topic that is replicated like the first one.
  topic_wish& add_topic(std::string topic, std::int32_t partitions, workload user);
  /// For groups and transactional ids, which start afresh after a disaster.
  std::string own(const std::string& id) const {
    return incarnation == 0 ? id : id + "-" + std::to_string(incarnation);
  }
  int brokers() const;

  bool tests(caching_plan::test kind) const { return caching && caching->kind == kind; }
  bool removes_records() const { return deletions || retention || (tiering && tiering->disables); }
  std::string to_string() const;
};

/// Records name their producer by its number, and outlive a disaster.
inline int first_producer(const plan& drawn) { return drawn.incarnation * 100'000; }

constexpr int racks_count = 2;
std::string rack_name(int number);

/// A plain topic that the operator deletes.
constexpr auto doomed_topic = "doomed";
/// A restored copy of a live topic, which the operator deletes again.
inline bool is_passing_copy(const std::string& topic) { return topic.ends_with(".copy"); }
constexpr auto second_directory = "second";
constexpr std::int32_t internal_topic_partitions = 2;

std::int64_t between(random_source& random, std::int64_t from, std::int64_t to);

/// What the features and faults of a run need.
struct cluster_shape {
  int brokers_min = 1;
  int brokers_max = 5;
  bool has_three_voters = false;
  bool is_redundant = false; ///< every topic survives the loss of a broker, and the first is on all of them
};

/// The nodes, the plain topics and their clients, and the passing faults.
plan draw_plan(std::uint64_t seed, std::int64_t fault_time_ms, const cluster_shape& shape, feature_set features);
/// Last, once the plan has all its topics: turns off the faults that would lose records, and completes the configs.
void complete_plan(plan& drawn);
/// Adds a node that is in no other node's configuration, and joins the cluster when it is started. Returns its place.
int add_spare(plan& drawn, const std::string& roles);
/// Adds `distance` to the ids and ports of all nodes, for the second cluster of a run.
void move_nodes(plan& drawn, int distance);
plan draw_standalone_plan(std::uint64_t seed, std::int64_t fault_time_ms);

} // namespace troupe::simulation::cluster
