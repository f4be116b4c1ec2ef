#include "cli/topology/states.hpp"
#include "actors/operations/restore/restore_plan.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/configs/topic_config.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/masked_options.hpp"
#include "actors/admin_client/placement_admin.hpp"
#include "actors/application/committed_state.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "cli/topology/own_types.hpp"
#include "config/node/broker_settings.hpp"
#include "config/node/listener.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/topology/actor_defaults.hpp"
#include "runtime/topology/builtin_plan.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

topology::config_map startup_settings(const config::node_options& node) {
  topology::config_map settings;
  for (auto& entry : metadata::describe_broker(broker_settings_of(node), metadata::no_broker_overrides()))
    settings.emplace(entry.option->name, entry.value);
  // --data overrides the directory, and a broker becomes a controller without a restart.
  for (const auto* key : {"log.dir", "log.dirs", "process.roles"})
    settings.erase(key);
  if (std::ranges::any_of(node.listeners, [](auto& listener) { return listener.port == 0; }))
    std::erase_if(settings, [](auto& entry) { return entry.first.ends_with("listeners"); });
  return settings;
}

/// Empty if the node learns one of them only when it binds its listener.
std::vector<topology::broker_address> advertised_addresses(const config::node_options& node) {
  std::vector<topology::broker_address> addresses;
  for (const auto& listener : node.listeners) {
    const auto& host = listener.advertised_host.empty() ? listener.host : listener.advertised_host;
    const auto port = listener.advertised_port == 0 ? listener.port : listener.advertised_port;
    if (host.empty() || config::is_unspecified(host) || port == 0)
      return {};
    addresses.push_back({host, port});
  }
  return addresses;
}

/// As `id`, or as the number at the end of its name.
bool has_stated_id(const config::topology& file, const config::node_options& node) {
  const auto given = file.sources.find(node.name);
  if (given == file.sources.end())
    return true;
  return given->second.contains("node_id")
         || (given->second.contains("name") && node.name.ends_with(std::to_string(node.node_id)));
}

struct cluster_state_reader {
  using config_source = admin_client::config_source;

  admin_client& admin;
  const topology::desired_state& desired;
  topology::cluster_state state = {};

  topology::partition_state* find(const std::string& topic, std::int32_t number) {
    auto found = state.topics.find(topic);
    auto index = static_cast<std::size_t>(number);
    return found != state.topics.end() && index < found->second.partitions.size() ? &found->second.partitions[index]
                                                                                  : nullptr;
  }

  result<void> read_topics() {
    return admin_requests::list_established_replicas(admin).transform(
        [&](const std::vector<admin_client::topic_info>& topics) {
          for (auto& topic : topics) {
            auto& partitions = state.topics[topic.name].partitions = {};
            for (auto& partition : topic.partitions)
              partitions.push_back({partition.replicas});
          }
        });
  }

  result<void> read_topic_configs() {
    for (auto& [name, topic] : state.topics) {
      if (!desired.topics.contains(name))
        continue;
      auto entries = admin.describe_configs({admin_client::resource_type::topic, name});
      if (!entries)
        return fail(std::move(entries));
      for (auto& entry : *entries) {
        auto is_of_restore = entry.name == metadata::restored_from_key || entry.name == metadata::delete_restored_key;
        if (is_of_restore && !desired.topics.at(name).configs.contains(entry.name))
          continue; // `troupe restore` has set it, so the file does not reset it
        const auto is_of_owner = entry.name == metadata::owner_key || metadata::is_copy_record_key(entry.name);
        if (is_of_owner && !desired.topics.at(name).configs.contains(entry.name))
          continue; // it stays with the topic
        if (entry.name == metadata::retention_from_key && entry.value == metadata::retention_from_write
            && !desired.topics.at(name).configs.contains(entry.name))
          continue; // the controller has set it for an actor's outputs
        auto is_override = entry.source == config_source::topic;
        if (is_override)
          topic.overrides[entry.name] = entry.value.value_or("");
        topic.defaults[entry.name] = (is_override ? entry.inherited : entry.value).value_or("");
      }
    }
    return {};
  }

  /// Reassignments come first: of one that ended in between, the topics would show old and new replicas together.
  result<void> read_placement() {
    auto moving = admin.list_reassignments();
    if (!moving)
      return fail(std::move(moving));
    auto read = read_topics();
    for (auto& [partition, target] : *moving)
      if (auto* found = find(partition.first, partition.second))
        *found = {target, 0, true};
    return read;
  }

  result<void> read_brokers() {
    auto described = admin.describe_cluster();
    if (!described)
      return fail(std::move(described));
    for (auto& broker : described->brokers) {
      state.brokers[broker.id] = {broker.rack.value_or(""), !broker.is_fenced};
      state.brokers[broker.id].addresses = {{broker.host, broker.port}};
      if (broker.is_fenced)
        continue;
      state.brokers[broker.id].is_cordoned = admin_requests::is_cordoned(admin, broker.id);
      if (auto read = read_sizes(broker.id).and_then([&] { return read_settings(broker.id); }); !read)
        return read;
    }
    return {};
  }

  /// Apache Kafka and older releases have no balancer.
  result<void> read_balancer() {
    auto report = admin_requests::describe_moves(admin);
    if (!report)
      return report.error() == errc::unsupported_version ? result<void>{} : fail(std::move(report));
    state.auto_balance = report->auto_balance;
    for (auto& broker : report->drained)
      if (auto found = state.brokers.find(broker.node); found != state.brokers.end())
        found->second.is_drained = true;
    if (report->state == "unknown" || report->moving > std::ssize(report->moves))
      return {};
    std::set<std::pair<std::string, std::int32_t>> manual;
    for (auto& move : report->moves)
      if (move.cause == "manual")
        manual.emplace(move.topic, move.partition);
    for (auto& [name, topic] : state.topics)
      for (std::int32_t number = 0; auto& partition : topic.partitions) {
        partition.is_moving = partition.is_moving && manual.contains({name, number});
        ++number;
      }
    return {};
  }

  result<void> read_sizes(std::int32_t broker) {
    return admin.describe_log_directories(broker).transform(
        [&](const std::vector<admin_client::log_directory>& directories) {
          for (auto& directory : directories)
            for (auto& [topic, sizes] : directory.replica_bytes)
              for (auto& [number, size] : sizes)
                if (auto* partition = find(topic, number.value()))
                  partition->size_bytes = std::max(partition->size_bytes, size);
        });
  }

  result<void> read_settings(std::int32_t broker) {
    return admin.describe_configs({admin_client::resource_type::broker, std::to_string(broker)})
        .transform([&](const std::vector<admin_client::config_entry>& entries) {
          for (auto& entry : entries)
            if (entry.value && entry.source >= config_source::file)
              state.brokers[broker].settings[entry.name] = entry.inherited.value_or(*entry.value); // as configured
        });
  }

  /// A user who may not read it gets the default for dead letters from the next plan, which sees the topic's configs.
  result<void> read_default_retention() {
    auto is_missing = [&](const auto& name) { return desired.topics.contains(name) && !state.topics.contains(name); };
    if (std::ranges::none_of(desired.dead_letter_topics, is_missing))
      return {};
    const auto brokers = admin.describe_cluster().value_or(admin_client::cluster_info{}).brokers;
    if (brokers.empty())
      return {};
    const auto configs =
        admin.describe_configs({admin_client::resource_type::broker, std::to_string(brokers.front().id)});
    for (const auto& entry : configs.value_or(std::vector<admin_client::config_entry>{}))
      if (entry.name == "log.retention.ms")
        state.default_retention_ms = entry.value.value_or("");
    return {};
  }

  result<void> read_quorum() {
    return admin.describe_quorum().transform([&](const admin_client::quorum_info& quorum) {
      constexpr std::int64_t lag_max_ms = 3'000;
      std::int64_t clock_offset_ms = 0; // the leader is always caught up
      for (auto& member : quorum.voters) {
        state.voters.insert(member.id);
        if (member.id == quorum.leader)
          clock_offset_ms = member.caught_up_ms_ago;
      }
      state.caught_up.insert(quorum.leader);
      for (auto* members : {&quorum.voters, &quorum.observers})
        for (auto& member : *members)
          if (member.caught_up_ms_ago >= 0 && member.caught_up_ms_ago - clock_offset_ms < lag_max_ms)
            state.caught_up.insert(member.id);
    });
  }

  result<void> read_actors() {
    auto actors = admin_requests::list_actors(admin);
    if (!actors)
      return fail(std::move(actors));
    for (const auto& [name, declared] : desired.actors) {
      auto listed = actors->find(name);
      if (listed == actors->end() && desired.former_names.contains(name))
        listed = actors->find(desired.former_names.at(name));
      if (listed == actors->end())
        continue;
      if (auto unmasked = admin_requests::unmask_known_options(admin, listed->second, declared); !unmasked)
        return unmasked;
    }
    state.actors = std::move(*actors);
    return {};
  }

  result<void> read_level() {
    return application_support::metadata_level_of(admin).transform([&](auto level) { state.level = level; });
  }

  bool is_unchanged(const metadata::actor_definition& declared) const {
    const auto existing = state.actors.find(declared.name);
    const topology::defaults_context context{.traits = topology::find_traits(desired.traits, declared.name),
                                             .level = state.level,
                                             .actors = &desired.actors};
    return existing != state.actors.end() && existing->second == topology::with_defaults(declared, context);
  }

  /// A user who may not look at a changelog gets the cautious plan, which counts it as the actor's state.
  result<void> read_changelog_owners() {
    for (const auto& [name, declared] : desired.actors) {
      const auto changelog = state.topics.find(metadata::changelog_topic(name));
      if (changelog == state.topics.end() || is_unchanged(declared))
        continue;
      const auto standing = operations::standing_of(admin, declared, metadata::topic_role::changelog);
      if (!standing && standing.error() != errc::permission_denied)
        return fail(standing.error().code, standing.error().detail);
      changelog->second.is_foreign = standing && standing->is == operations::topic_standing::kind::foreign;
    }
    return {};
  }

  result<void> read_groups() {
    if (std::ranges::all_of(desired.actors, [&](auto& actor) { return state.actors.contains(actor.first); }))
      return {};
    return admin.list_groups().transform([&](const auto& groups) {
      for (auto& group : groups)
        state.groups.insert(group.name);
    });
  }

  result<void> read_workers() {
    return admin_requests::list_workers(admin).transform([&](const std::vector<worker::node_report>& reports) {
      state.programs = reports;
      for (auto& one : reports)
        state.workers[one.node] = {one.name,
                                   {one.types.begin(), one.types.end()},
                                   {one.keyed_types.begin(), one.keyed_types.end()},
                                   one.own_types,
                                   one.level};
    });
  }
};

} // namespace

topology::desired_state desired_state_of(const config::topology& file) {
  topology::desired_state desired;
  for (auto& topic : file.topics)
    desired.topics[topic.name] = {
        topic.partitions, topic.replication_factor, {topic.options.begin(), topic.options.end()}};
  for (auto& actor : file.actors) {
    desired.actors[actor.definition.name] = actor.definition;
    if (const auto traits = declared_traits(file, actor.definition))
      desired.traits[actor.definition.name] = *traits;
    if (!actor.renamed_from.empty())
      desired.former_names[actor.definition.name] = actor.renamed_from;
    if (!actor.definition.dead_letter_topic.empty())
      desired.dead_letter_topics.insert(actor.definition.dead_letter_topic);
  }
  for (const auto& [name, group] : file.groups)
    if (const auto topic = group.configs.find(std::string{metadata::dead_letter_topic_config});
        topic != group.configs.end())
      desired.dead_letter_topics.insert(topic->second);
  if (file.declares_nodes)
    for (auto& node : file.nodes)
      desired.nodes[node.node_id] = {.name = node.name,
                                     .is_broker = node.is_broker(),
                                     .is_controller = node.is_controller(),
                                     .settings = startup_settings(node),
                                     .joins = node.joins(),
                                     .has_stated_id = has_stated_id(file, node),
                                     .addresses = advertised_addresses(node),
                                     .rack = node.rack,
                                     .data_directory = node.data_directory};
  for (const auto& [name, link] : file.links)
    desired.linked_topics.emplace_back(link.topics, link.excluded_topics);
  desired.option_levels = file.option_levels;
  desired.has_all_nodes = file.declares_all_nodes;
  return desired;
}

result<topology::cluster_state> read_cluster_state(admin_client& admin, const topology::desired_state& desired,
                                                   topology::plan_scope scope) {
  using enum topology::plan_scope;
  using reader = cluster_state_reader;
  reader from{admin, desired};
  for (auto [is_needed, read] : {std::pair{scope < placement, &reader::read_topics},
                                 {scope >= placement, &reader::read_placement},
                                 {scope >= placement, &reader::read_brokers},
                                 {scope >= placement, &reader::read_balancer},
                                 {scope == additive || scope == everything, &reader::read_topic_configs},
                                 {scope != placement, &reader::read_default_retention},
                                 {scope != missing || !desired.actors.empty(), &reader::read_actors},
                                 {!desired.actors.empty() || !desired.topics.empty(), &reader::read_level},
                                 {scope == everything, &reader::read_changelog_owners},
                                 {scope != placement, &reader::read_groups},
                                 {scope == everything, &reader::read_workers},
                                 {scope == everything && !desired.nodes.empty(), &reader::read_quorum}})
    if (auto done = is_needed ? (from.*read)() : result<void>{}; !done)
      return fail(std::move(done));
  return std::move(from.state);
}

config::mistake locate(const topology::problem& problem, const config::topology& file) {
  config::mistake located{{}, problem.what, problem.hint};
  if (problem.kind == "topic" && file.topic_places.contains(problem.name))
    located.where = file.topic_places.at(problem.name).of(problem.key);
  for (auto& actor : file.actors)
    if (problem.kind == "actor" && actor.definition.name == problem.name)
      located.where = actor.places.of(problem.key);
  return located;
}

} // namespace troupe::command
