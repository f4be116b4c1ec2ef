// A cluster as one file describes it: what its nodes have in common, a [[node]] for each, a [[topic]] for each that is
// to be there. A file without [[node]]s describes one node that is alone.
//
//     [[node]]
//     [[node]]
//     [[node]]            # n1, n2 and n3 on this machine, Kafka clients on 9092, 9093 and 9094
//
// What holds for a node: its own [[node]], before the top of the file, before what is derived, before the defaults.
#pragma once

#include "config/cluster/link_entry.hpp"
#include "config/cluster/schema_entry.hpp"
#include "config/cluster/security_entries.hpp"
#include "config/cluster_options.hpp"
#include "config/load.hpp"
#include "config/options/option_table.hpp"
#include "config/text/variables.hpp"
#include "runtime/metadata/actor_definition.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::config {

/// Where an entry such as a [[topic]] and its keys were written.
struct entry_places {
  place entry;
  std::map<std::string, place> keys; ///< with underscores

  /// Of the entry if it does not have the key.
  place of(std::string_view key) const;
};

/// The items of an actor's options that were written as lists. Its definition has them joined by commas.
using option_lists = std::map<std::string, std::vector<std::string>, std::less<>>;

struct actor_entry {
  metadata::actor_definition definition;
  entry_places places;
  std::string renamed_from{};
};

struct group_entry {
  std::map<std::string, std::string> configs; ///< by their Kafka names, without units
  place where;
};

struct topology {
  /// In the order of the file, never empty; ids, names, addresses and directories are each node's own.
  std::vector<node_options> nodes;
  std::vector<topic_entry> topics;
  /// Sentences on what is allowed and still no good idea.
  mistakes warnings;
  std::map<std::string, entry_places> topic_places = {};
  /// False: the file says nothing about nodes, and `nodes` holds the default one.
  bool declares_nodes = false;
  /// The file has a topic, an actor or anything else to apply.
  bool declares_resources = false;
  /// The file has [[node]] entries, controllers among them, so a broker that it lacks is not meant to be there.
  bool declares_all_nodes = false;
  std::vector<actor_entry> actors = {};
  std::map<std::string, user_entry> users = {};
  std::set<security::acl_binding> acls = {};
  std::map<security::quota_entity, std::map<security::quota_type, double>> quotas = {};
  /// By node name and option: where its value was given. Defaults and derived values have no entry.
  std::map<std::string, std::map<std::string, place>> sources = {};
  /// Kafka's settings that were given and have no effect; `what` is the key and `hint` the reason.
  mistakes ignored = {};
  /// The name of the node that the request selects; empty if it selects none.
  std::string selected = {};
  std::vector<schema_entry> schemas = {};
  std::map<std::string, entry_places> schema_places = {}; ///< by subject
  link_entries links = {};
  std::map<std::string, option_lists> actor_lists = {}; ///< by actor
  std::set<std::string> builtin_actors = {};            ///< filled by prepare_builtin_actors()
  std::map<std::string, group_entry> groups = {};
  /// By built-in actor and option: the metadata.version of the release that added the option to its type.
  std::map<std::string, std::map<std::string, std::int16_t>> option_levels = {};
  std::set<std::string> granted_actors = {}; ///< those with grant_acls = true
  std::string name = {};                     ///< its topology_name
  std::string path = {};                     ///< absolute; empty unless load_topology() has read a regular file

  const node_options* find(std::string_view name) const;
  /// "n1, n2 and n3"
  std::string names() const;
};

/// The value of a topic's option as the protocol has it ("7d" -> "604800000"), or what is wrong with option or value.
using topic_option_reader =
    std::function<std::expected<std::string, refusal>(std::string_view name, std::string_view value)>;

struct overlay_file {
  std::string path;
  std::string text = {}; ///< load_topology reads it from the path
};

struct topology_request {
  /// Whom `changes` are for; need not be given where there is only one node.
  std::string name;
  overrides changes;
  /// Every node's data lies in a folder of its name below this, whatever the file says. Empty: as the file says.
  std::string data_base;
  topic_option_reader read_topic_option = [](std::string_view, std::string_view value) { return std::string{value}; };
  std::vector<overlay_file> overlays = {}; ///< later ones take precedence
  variable_lookup variables = environment_variable;
  /// The file is for a running cluster, which may have more brokers than it declares.
  bool for_running_cluster = false;
  /// The variables that may set options: see environment.hpp.
  std::map<std::string, std::string> environment = {};
  std::string host_name = {};
  /// Without `name`, select a node by the environment or the host name.
  bool selects_node = false;
};

/// Makes a request validate topic configs and convert units.
topology_request with_topic_checks(topology_request request);

/// Every mistake there is, in the order of the text; a name that no node has is one.
checked<topology> parse_topology(std::string_view text, const std::string& source,
                                 const topology_request& request = {});

/// The same for a file, or for none at all if `path` is empty: one node with the defaults.
checked<topology> load_topology(const std::string& path, const topology_request& request = {});

} // namespace troupe::config
