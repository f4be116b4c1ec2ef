#include "config/topology.hpp"

#include "config/cluster/topology_derivation.hpp"
#include "config/cluster/topology_section.hpp"
#include "config/kafka/kafka_network.hpp"
#include "config/kafka/kafka_properties.hpp"
#include "config/node/environment.hpp"
#include "config/node/listener.hpp"
#include "config/node/store_checks.hpp"
#include "config/text/overlay.hpp"
#include "config/text/text.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/security_image.hpp"

#include <algorithm>

namespace troupe::config {

namespace {

/// What one file can describe: every node of it knows every other one.
constexpr std::size_t nodes_max = 256;

struct section {
  std::string_view name;
  void (*take)(section_context& context, const toml::table& entry);
  std::size_t entries_max;
};

constexpr section sections[] = {
    {"actor", take_actor, metadata::actors_max},
    {"schema", take_schema, 10'000},
    {"link", take_link, metadata::links_max},
    {"user", take_user, metadata::users_max},
    {"acl", take_acl, metadata::acls_max},
    {"quota", take_quota, metadata::quota_entities_max},
    {"group", take_group, 10'000},
};

const section* find_section(std::string_view name) {
  for (auto& one : sections)
    if (one.name == name)
      return &one;
  return nullptr;
}

/// What is known while a file is read.
struct topology_reading {
  node_reading top;
  cluster_options cluster;
  std::map<std::string_view, place> cluster_set_at;
  std::vector<member_reading> members;
  std::vector<topic_reading> topics;
  mistakes found;
  bool is_cluster = false;
  /// Without those that the file itself expands.
  std::map<std::string, std::string> variables;
  environment_settings environment;

  const std::string& source() const { return top.source; }
  void add(mistakes more) { append(found, std::move(more)); }
  bool has_too_many_errors() const { return found.size() > errors_max; }
};

std::vector<std::string_view> known_at_top(const node_reading& node) {
  auto known = node.known_keys();
  for (auto name : names(cluster_option_table()))
    known.push_back(name);
  for (auto name : {"node", "topic", "topology_name"})
    known.push_back(name);
  for (auto& one : sections)
    known.push_back(one.name);
  return known;
}

std::vector<std::string_view> known_in_node(const node_reading& node) {
  auto known = names(member_option_table());
  for (auto name : node.known_keys())
    known.push_back(name);
  return known;
}

/// In TOML, a key belongs to the last [[table]] above it, which is easy to miss when one adds an option to a file.
/// Corrects the hint of each error that is about such a key.
void point_to_top(mistakes& found) {
  constexpr std::string_view prefix = "unknown key '";
  for (auto& wrong : found) {
    if (!wrong.what.starts_with(prefix))
      continue;
    const auto key = wrong.what.substr(prefix.size(), wrong.what.size() - prefix.size() - 1);
    // A key such as `name` or `roles` may well be meant for its table, so the list of that table's keys stays.
    const auto own_keys = wrong.hint.starts_with("[[") ? "; " + wrong.hint : "";
    if (find_option(cluster_option_table(), key))
      wrong.hint = "it is an option of the cluster: move it up, above the first [[table]]" + own_keys;
    else if (find_option(node_option_table(), key) && !wrong.hint.starts_with("did you mean"))
      wrong.hint = "it is an option of a node: move it up, above the first [[table]], or below a [[node]]" + own_keys;
  }
}

/// Kafka's node.id and broker.id are other names for the id of a [[node]].
void take_node_id(member_reading& member) {
  auto& node = member.node;
  if (!node.has("node_id"))
    return;
  if (member.has_own("id") && member.own.id != node.options.node_id)
    node.found.push_back({node.where("node_id"), "this node has two ids", "remove this one or 'id'"});
  member.own.id = node.options.node_id;
  member.own_set_at["id"] = node.where("node_id");
}

/// Expands `count`: ids go up from `id`, or from the position in the file, and end each name.
void add_alike_members(topology_reading& state, const member_reading& pattern) {
  auto at = pattern.where("count");
  auto first = pattern.has_own("id") ? pattern.own.id : static_cast<std::int32_t>(state.members.size() + 1);
  if (state.members.size() + static_cast<std::size_t>(pattern.own.count) > nodes_max)
    return state.found.push_back({at, "too many nodes", "one file can describe " + std::to_string(nodes_max)});
  if (first > INT32_MAX - pattern.own.count)
    return state.found.push_back({at, "the node ids would exceed " + std::to_string(INT32_MAX), "lower 'id'"});
  for (auto id = first; id < first + pattern.own.count; ++id) {
    auto& member = state.members.emplace_back(pattern);
    member.own.id = id;
    member.own_set_at.emplace("id", at);
    member.node.options.name += std::to_string(id);
  }
}

void check_bind_host(member_reading& member) {
  auto& bound = member.own.bind_host;
  if (bound.empty())
    return;
  if (!net::canonical_ip(bound))
    member.node.found.push_back({member.where("bind_host"), "'bind_host' is " + quoted_value(std::exchange(bound, {})),
                                 R"(write an IP address without a port, or "::" for every interface)"});
  else if (is_loopback(member.own.host))
    member.node.found.push_back({member.where("bind_host"), "'bind_host' is set, but 'host' is a loopback address",
                                 "write the name at which other machines reach this node as 'host'"});
}

void take_member(topology_reading& state, const toml::table& table) {
  member_reading member;
  member.node.source = state.source();
  member.at = place_of(table.source(), state.source());
  member.node.options = state.top.options;
  member.node.inherited = state.top.set_at;
  auto& found = member.node.found;
  member.node.kafka_network = state.top.kafka_network;
  member.node.tls_directory = state.top.tls_directory;
  member.node.host_name = state.top.host_name;
  auto known = known_in_node(member.node);
  for (auto& [key, value] : flatten(table, known)) {
    if (auto row = find_option(member_option_table(), key.str())) {
      take_value(found, state.source(), member.own, *row, *value);
      member.own_set_at[row->name] = place_of(value->source(), state.source());
    } else if (!member.node.take(key, *value)) {
      found.push_back(unknown_key(state.source(), key, *value, known));
    }
  }
  point_to_top(found);
  take_node_id(member);
  if (reject_port(found, member.where("host"), "host", member.own.host, "listen = " + quoted_value(member.own.host)))
    member.own.host = member_options{}.host;
  check_bind_host(member);
  if (member.has_own("listen")) {
    auto where = member.own_set_at["listen"];
    if (auto listener = parse_listener(member.own.listen, {}); !listener)
      for (auto& wrong : listener.error())
        found.push_back({where, "'listen' is \"" + member.own.listen + "\"", wrong.what + ": " + wrong.hint});
    if (member.node.has("listeners"))
      found.push_back({where, "'listen' and [[node.listeners]] are both set", "remove one of them"});
  }
  if (member.has_own("count"))
    add_alike_members(state, member);
  else
    state.members.push_back(std::move(member));
}

/// The key of a [[topic]] itself that an unknown name was probably meant to be.
std::string_view near_topic_key(std::string_view name) {
  auto near = nearest(name, {"name", "partitions", "num_partitions", "partition_count", "replication_factor",
                             "replicas", "default_replication_factor"});
  if (near.find("replica") != near.npos)
    return "replication_factor";
  return near.find("partition") != near.npos ? "partitions" : near;
}

/// Whether a key of a [[topic]] is no topic config, but an option of a node or of the cluster.
/// log.retention.ms does not count: it is meant for this topic, and at the top it would apply to all.
bool is_misplaced_option(const std::string& name) {
  constexpr std::string_view broker_prefix = "log.";
  if (name.starts_with(broker_prefix) && metadata::find_topic_option(name.substr(broker_prefix.size())))
    return false;
  return !metadata::find_topic_option(name)
         && (find_option(node_option_table(), name) || find_option(cluster_option_table(), name));
}

void take_topic_option(topology_reading& state, topic_entry& topic, const toml::key& key, const toml::node& node,
                       const topic_option_reader& read) {
  auto name = with_dots(key.str());
  auto subject = "'" + std::string{key.str()} + "'";
  auto at = place_of(key.source(), state.source());
  auto text = to_config_text(node);
  if (!text)
    state.found.push_back({place_of(node.source(), state.source()), subject + " is " + std::string{kind_of(node)},
                           "a topic option must be a string, a number, true or false"});
  else if (std::any_of(topic.options.begin(), topic.options.end(), [&](auto& one) { return one.first == name; }))
    state.found.push_back({at, subject + " is set twice", "remove one of the spellings"});
  else if (auto value = read(name, *text))
    topic.options.emplace_back(name, std::move(*value));
  else if (auto near = near_topic_key(key.str()); !near.empty())
    state.found.push_back({at, "unknown key " + subject, "did you mean '" + std::string{near} + "'?"});
  else if (is_misplaced_option(name))
    state.found.push_back({at, "unknown key " + subject, {}}); // point_to_top() adds the hint
  else
    state.found.push_back({at, value.error().what, value.error().hint});
}

void take_topic(topology_reading& state, const toml::table& table, const topic_option_reader& read, topology& into) {
  topic_reading topic;
  topic.at = place_of(table.source(), state.source());
  topic.replication_at = topic.at;
  for (auto& [key, value] : flatten(table, names(topic_entry_table()))) {
    if (auto row = find_option(topic_entry_table(), key.str())) {
      take_value(state.found, state.source(), topic.topic, *row, *value);
      if (row->name == "replication_factor")
        topic.replication_at = place_of(value->source(), state.source());
    } else {
      take_topic_option(state, topic.topic, key, *value, read);
    }
  }
  into.topic_places.emplace(topic.topic.name, places_of(table, state.source()));
  if (topic.topic.name.empty())
    state.found.push_back({topic.at, "a topic without a name", "write name = \"...\" under [[topic]]"});
  else
    state.topics.push_back(std::move(topic));
}

/// An empty list is allowed: it says that the file no longer declares any such entry.
std::vector<const toml::table*> entries_of(topology_reading& state, std::string_view name, std::string_view under,
                                           const toml::node& node) {
  if (const auto* list = node.as_array(); list && list->empty())
    return {};
  return tables_of(state.found, state.source(), name, under, node);
}

void take_section(topology_reading& state, const section& reader, const toml::node& node, topology& into) {
  section_context context{state.found, state.source(), into};
  auto entries = entries_of(state, reader.name, "its keys", node);
  if (entries.size() > reader.entries_max)
    return state.found.push_back({place_of(entries[reader.entries_max]->source(), state.source()),
                                  "too many " + std::string{reader.name} + "s, " + std::to_string(entries.size()),
                                  "a cluster can have at most " + std::to_string(reader.entries_max)});
  for (auto* entry : entries)
    if (!state.has_too_many_errors())
      reader.take(context, *entry);
}

void take_topology_name(topology_reading& state, const toml::node& node, topology& into) {
  constexpr std::size_t name_max_bytes = 200;
  auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_'
           || c == '-';
  };
  into.name = node.value_exact<std::string>().value_or("");
  if (into.name.empty() || into.name.size() > name_max_bytes || !std::ranges::all_of(into.name, is_allowed))
    state.found.push_back({place_of(node.source(), state.source()), "'topology_name' is invalid",
                           "write a string of 1 to 200 letters, digits, '.', '_' and '-'"});
}

void take_top(topology_reading& state, const toml::table& table, const topology_request& request, topology& into) {
  auto known = known_at_top(state.top);
  for (auto& [key, node] : flatten(table, known)) {
    auto& value = *node;
    auto at = place_of(key.source(), state.source());
    into.declares_resources |= key.str() == "topic" || find_section(key.str()) != nullptr;
    if (auto row = find_option(cluster_option_table(), key.str())) {
      take_value(state.found, state.source(), state.cluster, *row, value);
      state.cluster_set_at[row->name] = at;
      if (row->name == "tls_directory")
        state.top.tls_directory = state.cluster.tls_directory;
    } else if (key.str() == "topic") {
      for (auto* topic : entries_of(state, "topic", "name = \"...\"", value))
        if (!state.has_too_many_errors())
          take_topic(state, *topic, request.read_topic_option, into);
    } else if (auto* reader = find_section(key.str())) {
      take_section(state, *reader, value, into);
    } else if (with_underscores(key.str()) == "topology_name") {
      take_topology_name(state, value, into);
    } else if (key.str() == "node") {
      state.is_cluster = true;
    } else if (!state.top.take(key, value)) {
      if (find_option(listener_option_table(), key.str()))
        state.found.push_back({at, "'" + std::string{key.str()} + "' belongs to a listener",
                               "write [[listeners]] on a line of its own above it"});
      else
        state.found.push_back(unknown_key(state.source(), key, value, known));
    }
  }
  point_to_top(state.found);
  point_to_top(state.top.found);
  // Last: nodes begin with what stands at the top.
  auto* nodes = table.get("node");
  if (!state.is_cluster)
    return;
  auto members = tables_of(state.found, state.source(), "node", "that node's options", *nodes);
  if (members.size() > nodes_max) {
    auto count = std::to_string(members.size());
    state.found.push_back({place_of(members[nodes_max]->source(), state.source()), "too many nodes, " + count,
                           "one file can describe " + std::to_string(nodes_max)});
    members.resize(nodes_max);
  }
  std::size_t errors = 0;
  for (auto* member : members) {
    take_member(state, *member);
    errors += state.members.empty() ? 0 : state.members.back().node.found.size();
    if (errors > errors_max)
      break;
  }
}

/// What cannot hold for several nodes alike.
void check_top_of_cluster(topology_reading& state) {
  for (std::string_view name : {"node_id", "name", "peer_listener", "advertised_peer_listener", "listen", "listeners"})
    if (state.top.has(name))
      state.found.push_back({state.top.where(name), "'" + std::string{name} + "' cannot be the same for every node",
                             name == "node_id" ? "write id = ... under a [[node]]"
                             : name == "listeners"
                                 ? "write [[node.listeners]] below a [[node]], or listen = \"...\" in it"
                                 : "write it under a [[node]]"});
  auto& admin = state.top.options.admin_listener;
  if (admin != "auto" && admin != "off")
    state.found.push_back({state.top.where("admin_listener"), "'admin_listener' cannot be the same for every node",
                           "write it under a [[node]], or admin_port at the top for the first of them"});
}

void take_environment(node_reading& node, const environment_settings& environment) {
  std::ranges::copy(environment.users, std::back_inserter(node.options.bootstrap_users));
  node.take(environment.kafka, unknown_keys::warn);
  node.take(environment.troupe, unknown_keys::warn_of_typos);
}

/// Derives what depends on every source.
void complete_node(node_reading& node, const topology_request& request, bool is_member) {
  if (!request.data_base.empty() && !request.changes.data_directory) {
    node.options.data_directory = request.data_base + "/" + node.options.name;
    node.options.extra_data_directories.clear();
  }
  derive_tls(node);
  node.derive_from_join();
  resolve_kafka_network(node, is_member);
  node.expand_home(request.variables("HOME"));
}

void add_node(const node_reading& node, topology& into) {
  into.nodes.push_back(node.options);
  auto& sources = into.sources[node.options.name];
  for (auto* places : {&node.inherited, &node.set_at})
    for (auto& [name, at] : *places)
      sources[name == "listen" ? "listeners" : with_underscores(name)] = at;
}

void read_single(topology_reading& state, const topology_request& request, topology& into) {
  auto& node = state.top;
  take_environment(node, state.environment);
  node.take(request.changes);
  if (!node.has("name"))
    node.options.name = "n" + std::to_string(node.options.node_id);
  complete_node(node, request, false);
  for (auto& [name, at] : state.cluster_set_at)
    if (name != "tls_directory" || node.options.peer_listener.empty())
      state.found.push_back({at, "cluster option in a file without [[node]]",
                             "a standalone node uses [[listeners]] and admin_listener, and has no peers"});
  auto quorum_failed = !node.kafka_network.empty() && !node.found.empty();
  node.check();
  if (node.options.roles != "both" && !node.options.joins() && node.options.voters.empty() && !quorum_failed)
    state.found.push_back({node.where("roles"), "a standalone node must be both controller and broker",
                           node.kafka_network.empty()
                               ? "remove 'roles', or describe the other nodes as well, each with a [[node]]"
                               : "list the controllers in controller.quorum.voters"});
  add_node(node, into);
  into.selected = node.options.name;
  into.warnings = warnings_for(node, into.nodes);
  append(into.warnings, check_addresses(node));
}

/// In a cluster's file, the variables for a node's name and id select a node instead of changing one.
std::string select_member(topology_reading& state, const topology_request& request) {
  node_reading identity;
  identity.host_name = request.host_name;
  take_environment(identity, state.environment);
  for (auto* settings : {&state.environment.kafka, &state.environment.troupe})
    std::erase_if(*settings, [](auto& one) { return matches_any("name node.id broker.id", with_dots(one.name)); });
  if (!request.name.empty())
    return request.name;
  auto only = [&](auto matches) {
    return std::ranges::count_if(state.members, matches) == 1
               ? std::ranges::find_if(state.members, matches)->node.options.name
               : "";
  };
  if (request.selects_node && identity.has("name"))
    return identity.options.name;
  if (request.selects_node && identity.has("node_id")) {
    auto name = only([&](auto& one) { return one.node.options.node_id == identity.options.node_id; });
    state.add(std::move(identity.found));
    if (name.empty())
      state.found.push_back(
          {identity.where("node_id"), "no [[node]] has the id " + std::to_string(identity.options.node_id), {}});
    return name;
  }
  if (!request.selects_node || state.members.size() == 1)
    return only([](auto&) { return true; });
  std::string_view host = request.host_name;
  auto is_here = [&](const std::string& name) {
    return find_choice({host, host.substr(0, host.find('.'))}, name).has_value();
  };
  auto by_name = only([&](auto& one) { return is_here(one.node.options.name); });
  return by_name.empty() ? only([&](auto& one) { return is_here(one.own.host); }) : by_name;
}

void read_cluster(topology_reading& state, const topology_request& request, topology& into) {
  check_top_of_cluster(state);
  derive_members(state.members, state.cluster, request.data_base);
  state.add(check_same_store(state.members));
  auto selected = into.selected = select_member(state, request);
  for (auto& member : state.members) {
    auto& node = member.node;
    auto is_selected = node.options.name == selected;
    if (is_selected || selected.empty())
      take_environment(node, state.environment);
    if (is_selected) {
      node.take(request.changes);
      into.selected = node.options.name;
    }
    complete_node(node, request, true);
  }
  tell_members_of_each_other(state.members);
  for (auto& member : state.members) {
    member.node.check();
    state.add(std::move(member.node.found));
    add_node(member.node, into);
    for (auto [own, option] : {std::pair{"id", "node_id"}, {"listen", "listeners"}})
      if (member.has_own(own))
        into.sources[member.node.options.name].emplace(option, member.where(own));
    into.declares_all_nodes |= member.node.options.is_controller();
  }
  state.add(check_members(state.members));
  into.warnings = warnings_for(state.members);
  for (auto& member : state.members) {
    append(into.warnings, warnings_for(member.node, into.nodes));
    append(into.warnings, std::move(member.node.warnings));
    append(into.ignored, std::move(member.node.ignored));
  }
}

/// An error leaves nothing to read; lesser ones are part of the value. Properties go straight into `state.top`.
checked<toml_text> read_document(topology_reading& state, std::string_view text, const std::string& source,
                                 const topology_request& request) {
  text = without_byte_order_mark(text);
  if (text.find('\0') != text.npos)
    return refuse({{source}, "the file is not text", "it contains a NUL byte, as UTF-16 does; save it as UTF-8"});
  if (is_properties(text, source)) {
    if (source != state.source())
      return refuse({{source}, "an overlay cannot be a properties file", "write it in TOML, or use --set"});
    return read_properties(text, source).transform([&](const setting_list& settings) {
      if (settings.empty())
        state.top.warnings.push_back({{source}, "no properties", "the defaults apply"});
      state.top.take(settings, unknown_keys::warn);
      return toml_text{};
    });
  }
  std::string lines{text};
  if (lines.find('\n') == lines.npos)
    std::ranges::replace(lines, '\r', '\n');
  auto expanded = expand_variables(lines, source, [&](const std::string& name) {
    state.variables.erase(name);
    return request.variables(name);
  });
  if (!expanded)
    return std::unexpected(std::move(expanded.error()));
  auto parsed = parse_toml(*expanded, source);
  if (!parsed.found.empty() && text.find(" = ") == text.npos && is_properties(text, {}))
    return refuse({{source, 1, 1}, "this is a Kafka properties file", "give it the extension .properties"});
  return parsed;
}

} // namespace

place entry_places::of(std::string_view key) const {
  auto found = keys.find(with_underscores(key));
  return found == keys.end() ? entry : found->second;
}

entry_places places_of(const toml::table& entry, const std::string& source) {
  entry_places places{place_of(entry.source(), source), {}};
  for (auto& [key, value] : flatten(entry, {}))
    places.keys[with_underscores(key.str())] = place_of(value->source(), source);
  return places;
}

const node_options* topology::find(std::string_view name) const {
  for (auto& node : nodes)
    if (node.name == name)
      return &node;
  return nullptr;
}

std::string topology::names() const {
  std::string text;
  for (std::size_t i = 0; i < nodes.size(); ++i)
    text += (i == 0 ? "" : i + 1 == nodes.size() ? " and " : ", ") + nodes[i].name;
  return text;
}

checked<topology> parse_topology(std::string_view text, const std::string& source, const topology_request& request) {
  topology_reading state;
  state.top.source = source;
  state.top.host_name = request.host_name;
  state.variables = request.environment;
  auto parsed = read_document(state, text, source, request);
  if (!parsed)
    return std::unexpected(std::move(parsed.error()));
  state.found = std::move(parsed->found);
  for (auto& file : request.overlays) {
    auto overlay = read_document(state, file.text, file.path, request);
    if (!overlay)
      return std::unexpected(std::move(overlay.error()));
    state.add(std::move(overlay->found));
    merge_overlay(parsed->table, std::move(overlay->table));
  }
  auto environment = read_environment(state.variables);
  if (!environment)
    return std::unexpected(std::move(environment.error()));
  state.environment = std::move(*environment);
  topology made;
  take_top(state, parsed->table, request, made);
  made.declares_nodes = state.is_cluster || !state.top.kafka_network.empty()
                        || state.top.set_at.size() > state.top.set_at.count("client_properties_file");
  if (!state.is_cluster)
    read_single(state, request, made);
  else if (!state.members.empty())
    read_cluster(state, request, made);
  state.add(std::move(state.top.found));
  append(made.warnings, std::move(state.top.warnings));
  append(made.warnings, std::move(state.environment.warnings));
  append(made.ignored, std::move(state.top.ignored));
  put_in_order(made.warnings);
  put_in_order(made.ignored);
  state.add(check_topics(state.topics, request.for_running_cluster ? std::vector<node_options>{} : made.nodes));
  if (made.declares_nodes && !request.for_running_cluster)
    state.add(check_tiered_topics(state.topics, made.nodes));
  for (auto& topic : state.topics)
    made.topics.push_back(std::move(topic.topic));
  auto& wanted = request.name.empty() ? made.selected : request.name;
  if (!wanted.empty() && !made.nodes.empty() && !made.find(wanted)) {
    mistake nobody;
    nobody.where.source = source;
    nobody.what = "there is no node '" + wanted + "'";
    nobody.hint = (made.nodes.size() == 1 ? "the only one is " : "there are ") + made.names();
    state.found.push_back(std::move(nobody));
  }
  put_in_order(state.found);
  if (!state.found.empty())
    return std::unexpected(std::move(state.found));
  return made;
}

} // namespace troupe::config
