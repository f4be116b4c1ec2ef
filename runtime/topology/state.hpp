// The planner's inputs: what a topology file declares, and what the cluster has.
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/worker/placement/report.hpp"

#include <troupe/handler_traits.hpp>

#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::topology {

using config_map = std::map<std::string, std::string, std::less<>>;
using broker_ids = std::vector<std::int32_t>;
/// By actor. It lacks those whose type neither this program nor a running node describes.
using actor_traits = std::map<std::string, handler_traits>;

/// Where clients reach a broker.
struct broker_address {
  std::string host;
  std::int32_t port = 0;

  friend bool operator==(const broker_address&, const broker_address&) = default;
};

struct desired_topic {
  std::int32_t partitions = 0;         ///< 0: the default for a new topic, unchanged for an existing one
  std::int32_t replication_factor = 0; ///< likewise
  config_map configs = {};
};

struct desired_node {
  std::string name = {};
  bool is_broker = true;
  bool is_controller = false;
  config_map settings = {};  ///< broker configs that are read at startup
  bool joins = false;        ///< such a node cannot be declared a controller, so its vote is left alone
  bool has_stated_id = true; ///< otherwise its position in the file gives its id
  std::vector<broker_address> addresses = {}; ///< empty if they are known only once it runs
  std::string rack = {};
  std::string data_directory = {};
};

struct desired_state {
  std::map<std::string, desired_topic> topics;
  std::map<std::string, metadata::actor_definition> actors;
  std::map<std::int32_t, desired_node> nodes;
  /// What the file has declared before and no longer does, unless another file declares it. Nothing else is deleted.
  std::set<std::string> dropped_topics = {};
  std::set<std::string> dropped_actors = {};
  /// Other brokers are to be drained, and other controllers removed from the quorum.
  bool has_all_nodes = false;
  std::vector<metadata::name_filter> linked_topics = {}; ///< what each declared link selects
  std::map<std::string, std::string> former_names = {};  ///< of actors, by the declared name
  actor_traits traits = {};
  /// By built-in actor and option: the metadata.version of the release that added the option to its type.
  std::map<std::string, std::map<std::string, std::int16_t>> option_levels = {};
  /// The actors as the file states them, once add_defaults() has completed those in `actors`.
  std::map<std::string, metadata::actor_definition> stated_actors = {};
  std::set<std::string> dead_letter_topics = {}; ///< those that its actors and groups name
};

struct partition_state {
  broker_ids replicas = {}; ///< the target, while it is being reassigned
  std::int64_t size_bytes = 0;
  bool is_moving = false; ///< other than by the balancer
};

struct topic_state {
  std::vector<partition_state> partitions = {};
  // Needed for declared topics only.
  config_map overrides = {};
  config_map defaults = {};
  bool has_link = false;  ///< a link mirrors it or has promoted it, so it is never pruned
  bool is_mirror = false; ///< its partitions and configs follow the link's source
  /// It is named like the changelog of an actor that the file adds or changes, but is not that actor's.
  bool is_foreign = false;
};

struct broker_state {
  std::string rack = {};
  bool is_live = true;
  config_map settings = {};
  bool is_drained = false;
  bool is_cordoned = false;
  std::vector<broker_address> addresses = {};
};

/// Any running node that can host actors.
struct worker_state {
  std::string name = {};
  std::set<std::string> types = {};
  std::set<std::string> keyed_types = {};  ///< those that can be rescaled
  std::vector<std::string> own_types = {}; ///< those that the node's program has added
  std::int16_t level = 0;                  ///< as in worker::node_report
};

struct cluster_state {
  std::map<std::string, topic_state> topics;
  std::map<std::string, metadata::actor_definition> actors;
  std::map<std::int32_t, broker_state> brokers;
  std::map<std::int32_t, worker_state> workers;
  std::set<std::int32_t> voters;
  std::set<std::int32_t> caught_up;               ///< voters and observers that follow the metadata log
  std::set<std::string> groups;                   ///< needed only if an actor is to be created
  bool auto_balance = false;                      ///< the controller fills and drains brokers itself
  actor_traits traits = {};                       ///< needed only for the actors that the file declares or renames
  std::vector<worker::node_report> programs = {}; ///< with the traits that running nodes report
  metadata::metadata_level level = metadata::metadata_level::latest; ///< needed only for actors and topics
  /// The retention.ms of a new topic. Needed only if a dead-letter topic is to be created; empty if it is unknown.
  std::string default_retention_ms = {};
};

} // namespace troupe::topology
