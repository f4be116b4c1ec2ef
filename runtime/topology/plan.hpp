// Desired state + cluster state -> the changes that make them equal. A plan has no state of its own: after an
// interruption, planning again yields what is left.
#pragma once

#include "runtime/topology/change.hpp"
#include "runtime/topology/state.hpp"

#include <optional>
#include <variant>

namespace troupe::topology {

/// No value: back to the default.
using config_changes = std::vector<std::pair<std::string, std::optional<std::string>>>;

// An operation applies to the topic or actor that its change names.
struct create_topic {
  desired_topic topic;
};
struct add_partitions {
  std::int32_t total = 0;
};
struct configure_topic {
  config_changes configs;
};
struct delete_topic {};
struct configure_actor {
  config_changes configs;
};
struct delete_actor {};
struct rename_actor {
  std::string from;
};
struct rescale_actor {
  std::int32_t instances = 0;
};
struct partition_move {
  std::string topic;
  std::int32_t partition = 0;
  broker_ids from; ///< equal to `to` if it has been started already
  broker_ids to;
};
struct move_partitions {
  std::vector<partition_move> moves;
};
struct set_voter {
  std::int32_t node = 0;
  bool votes = true;
};
struct unregister_broker {
  std::int32_t node = 0;
};
struct drain_broker {
  std::int32_t node = 0;
};
struct manual_step {};

using operation = std::variant<manual_step, create_topic, add_partitions, configure_topic, delete_topic,
                               configure_actor, delete_actor, move_partitions, set_voter, unregister_broker,
                               drain_broker, rename_actor, rescale_actor>;

struct planned_change {
  change what;
  operation how;
};

/// A reason why the file cannot be applied, and the entry and key at fault, if there is one.
struct problem {
  std::string kind;
  std::string name;
  std::string key;
  std::string what;
  std::string hint;
};

enum class plan_scope : std::uint8_t {
  missing,   ///< create topics and actors
  additive,  ///< also add partitions, set topic configs and update actors
  placement, ///< only move replicas
  everything,
};

struct plan {
  std::vector<planned_change> changes; ///< in the order of execution
  std::vector<problem> problems;
};

/// Removals are always listed; `prune` says that they will be carried out, so that their data need not move.
plan make_plan(const desired_state& desired, const cluster_state& actual, plan_scope scope, bool prune = false);

/// Inputs, outputs and the dead-letter topic, each with the key that names it.
std::vector<std::pair<std::string, std::string>> topics_of(const metadata::actor_definition& actor);

} // namespace troupe::topology
