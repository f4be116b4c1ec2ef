// The state of a cluster, and the problems that follow from it.
#pragma once

#include <array>
#include <set>
#include <troupe/admin.hpp>

namespace troupe::operations {

/// A node's data directory as it tells of it.
struct disk_status {
  std::string directory;
  std::int64_t record_bytes = 0; // of all its partitions
  std::int64_t total_bytes = -1; // of its file system; -1: not told
  std::int64_t usable_bytes = -1;
  bool is_cordoned = false;
  std::int64_t moving_in = 0; ///< replicas that are being copied from another directory of the node
  std::int64_t set_aside_bytes = 0;
};

struct node_status {
  std::int32_t id = -1;
  std::string host;
  std::int32_t port = 0;
  bool is_fenced = false;
  std::vector<disk_status> disks;
  /// Why it tells nothing of its disks, or which of them failed; empty if all is well. `may_be`: an older node that
  /// cannot tell is no problem.
  std::string disk_problem;
  std::string sickness_cause{}; ///< see admin_client::broker_info
  std::string sickness{};
  std::optional<bool> enforces_acls{}; ///< nothing if it has not answered
};

/// What a node's admin listener says.
struct admin_status {
  std::string address;
  bool is_live = false;
  bool is_ready = false;
  std::string version; // empty: not told
  std::int64_t uptime_ms = -1;
  std::int64_t restarting = 0; // actors that have failed and wait to be started again
  std::int32_t node = -1;
  std::string sickness{};                ///< empty: it is healthy
  std::vector<std::string> corruption{}; ///< on all nodes that it reaches
  std::string quorum_problem{};
  std::vector<std::string> warnings{}; ///< on all nodes that it reaches

  void add_report(std::int32_t from, const std::vector<std::string>& corrupt, const std::vector<std::string>& warned);
};

/// Partitions of a kind, with the names of the first few.
struct partition_tally {
  std::int64_t count = 0;
  std::vector<std::string> examples; // "orders/0"

  void add(const std::string& topic, partition_id partition);
};

/// A node that runs a user's own program.
struct program_status {
  std::int32_t node = -1;
  std::string name;    ///< of the node
  std::string version; ///< empty: the program has set none
};

struct cluster_status {
  std::string cluster_id;
  std::int32_t controller = -1; // -1: none
  std::vector<node_status> nodes;
  std::int64_t topics = 0;
  std::int64_t partitions = 0;
  partition_tally leaderless;
  partition_tally under_replicated;
  /// Nothing: not reached, which is no problem: it can be switched off.
  std::optional<admin_status> admin;
  partition_tally under_min_isr{};
  std::vector<node_status> missing{}; ///< brokers that have replicas and are offline
  std::vector<std::string> actor_problems{};
  std::vector<std::string> tier_problems{};
  std::vector<std::string> link_problems{};
  std::vector<std::string> warnings{};       ///< they need an operator, but the cluster is healthy
  std::vector<std::string> waiting{};        ///< why the first few of `leaderless` have no leader
  std::vector<program_status> programs{};    ///< empty unless one of them has set a version
  std::set<std::string> with_dead_letters{}; ///< the actors and queues whose letters wait for a replay
};

void count_topics(const std::vector<admin_client::topic_info>& topics, cluster_status& into);

enum class problem_kind : std::uint8_t {
  unchecked,
  node,
  quorum,
  disk,
  partition,
  actor,
  object_store,
  link,
  corruption
};
constexpr std::array<std::string_view, 9> problem_kind_names{
    "unchecked", "node", "quorum", "disk", "partition", "actor", "object_store", "link", "corruption"};

struct cluster_problem {
  problem_kind kind;
  std::string message;
};

/// The one list behind `troupe status`, /health, the console and the metric troupe_cluster_problems.
std::vector<cluster_problem> list_problems(const cluster_status& status);
/// The same for a node that cannot reach any broker.
std::vector<cluster_problem> list_problems(const admin_status& admin, const error& cause);
/// What needs an operator although the cluster is healthy.
std::vector<std::string> warnings_of(const cluster_status& status);

/// What keeps the cluster from being healthy, a sentence each; empty if it is.
std::vector<std::string> problems_of(const cluster_status& status);

/// "127.0.0.1:9092"
std::string address_of(const node_status& node);

struct status_options {
  bool with_replicas = true; ///< for record_bytes and moving_in, which no problem or warning depends on
  /// Asked between requests. Once it is true, the result is incomplete.
  std::function<bool()> is_cancelled = [] { return false; };
};

/// Everything but `admin`. What the user may not see is left out.
result<cluster_status> read_cluster_status(admin_client& client, const status_options& options = {});

} // namespace troupe::operations
