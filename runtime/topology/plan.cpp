#include "runtime/topology/plan.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/actor_secrets.hpp"
#include "runtime/metadata/partition_growth.hpp"
#include "runtime/metadata/table_retention.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/topology/builtin_plan.hpp"
#include "runtime/topology/checks.hpp"
#include "runtime/topology/declared_defaults.hpp"
#include "runtime/topology/discards.hpp"
#include "runtime/topology/line_diff.hpp"
#include "runtime/topology/node_ids.hpp"
#include "runtime/topology/node_plan.hpp"
#include "runtime/worker/placement/report.hpp"
#include "runtime/worker/rescale/rescalable.hpp"

#include <algorithm>
#include <chrono>
#include <ranges>

namespace troupe::topology {

namespace {

std::vector<std::string> deletion_details(const handler_traits& traits) {
  std::vector<std::string> details{"with its committed offsets"};
  if (traits.retires && !traits.deletion_note.empty())
    details.emplace_back(traits.deletion_note);
  return details;
}

std::string rescale_advice(const std::string& actor) {
  return "; if it has any, it stops until `troupe actor rescale " + actor + "`";
}

std::string value_in(const config_map& configs, const std::string& key, const std::string& otherwise = {}) {
  auto found = configs.find(key);
  return found == configs.end() ? otherwise : found->second;
}

config_changes difference(const config_map& from, const config_map& to) {
  config_changes changes;
  for (auto& [key, value] : to)
    if (auto old = from.find(key); old == from.end() || old->second != value)
      changes.emplace_back(key, value);
  for (auto& [key, value] : from)
    if (!to.contains(key))
      changes.emplace_back(key, std::nullopt);
  return changes;
}

/// `before` is empty for a new actor, whose defaults are not listed. `stated` has what the file sets.
std::vector<std::string> actor_details(const config_map& before, const config_changes& changes,
                                       const config_map& stated, bool runs_script) {
  std::vector<std::string> details;
  for (const auto& [key, value] : changes) {
    const std::string by_default{metadata::find_actor_option(key)->default_value};
    const auto from = metadata::masked_value(key, value_in(before, key, by_default));
    const auto to = metadata::masked_value(key, value.value_or(by_default));
    if (value && !stated.contains(key)) {
      if (!before.empty())
        details.push_back(transition(key, from, to + " (default)"));
    } else if (from == to && metadata::is_masked(key, to)) {
      details.push_back(key + ": a hidden value changes");
    } else if (runs_script && is_script_text(key)) {
      details.push_back(key + ':');
      for (const auto& line : line_diff(from, to))
        details.push_back("  " + line);
    } else {
      details.push_back(before.empty() ? key + ": " + to : transition(key, from, to));
    }
  }
  return details;
}

class resource_planner {
public:
  resource_planner(const desired_state& desired, const cluster_state& actual, plan_scope scope, bool prunes, plan& into)
      : desired_(desired), actual_(actual), scope_(scope), prunes_(prunes), plan_(into) {
    for (auto check : {check_definitions, check_broker_limits})
      for (auto& one : check(desired, actual)) {
        refused_.emplace(one.kind, one.name);
        plan_.problems.push_back(std::move(one));
      }
  }

  void plan_topics() {
    for (auto& [name, wanted] : desired_.topics) {
      if (refused_.contains({"topic", name}))
        continue;
      auto existing = actual_.topics.find(name);
      if (existing == actual_.topics.end()) {
        create(name, wanted);
      } else if (scope_ != plan_scope::missing && !existing->second.is_mirror) {
        resize(name, wanted.partitions, static_cast<std::int32_t>(existing->second.partitions.size()));
        configure(name, wanted, existing->second);
      }
    }
  }

  void plan_actors() {
    for (auto& [name, wanted] : desired_.actors) {
      const auto* former = renamed(name);
      auto found = actual_.actors.find(name);
      auto* existing = former ? former : found == actual_.actors.end() ? nullptr : &found->second;
      if ((existing && scope_ == plan_scope::missing) || refused_.contains({"actor", name}))
        continue;
      if (former && scope_ != plan_scope::everything) // a node that starts leaves the rename to `apply`
        continue;
      auto problems_before = plan_.problems.size();
      if (former)
        rename(*former, name);
      check_topics(wanted);
      check_input_sizes(wanted, existing);
      if (auto older = check_older_hosts(wanted, desired_, actual_))
        plan_.problems.push_back(std::move(*older));
      // While a cluster starts, the node with the type may not be up yet.
      if (scope_ == plan_scope::everything)
        check_hosts(wanted, existing && existing->type == wanted.type && existing->nodes == wanted.nodes);
      if (plan_.problems.size() == problems_before)
        define(wanted, existing);
    }
  }

private:
  /// Among the actors that this plan leaves as they are.
  bool has_other_actor(const auto& matches) const {
    return std::ranges::any_of(actual_.actors, [&](const auto& one) {
      return matches(one.second) && !is_declared(one.first)
             && !(prunes_ && desired_.dropped_actors.contains(one.first));
    });
  }

  /// A dead letter waits for a person, so it is kept as long as in NAME-failed, unless the cluster keeps it longer.
  desired_topic with_letter_retention(const std::string& name, desired_topic topic,
                                      const std::string& default_ms) const {
    constexpr std::chrono::milliseconds letter_retention = std::chrono::days{30};
    const auto usual_ms = strings::to_number<std::int64_t>(default_ms).value_or(-1);
    const auto has_letters = desired_.dead_letter_topics.contains(name)
                             || has_other_actor([&](const auto& actor) { return actor.dead_letter_topic == name; });
    if (has_letters && usual_ms >= 0 && usual_ms < letter_retention.count())
      topic.configs.try_emplace("retention.ms", std::to_string(letter_retention.count()));
    return topic;
  }

  bool is_table(const std::string& name) const {
    const auto reads_it = [&](const auto& actor) { return std::ranges::contains(actor.tables, name); };
    return std::ranges::any_of(desired_.actors | std::views::values, reads_it) || has_other_actor(reads_it);
  }

  desired_topic with_default_retention(const std::string& name, desired_topic topic,
                                       const std::string& default_ms) const {
    if (is_table(name) && !metadata::chooses_retention(topic.configs))
      topic.configs["retention.ms"] = "-1";
    return with_letter_retention(name, std::move(topic), default_ms);
  }

  void create(const std::string& name, const desired_topic& wanted) {
    auto brokers = std::count_if(actual_.brokers.begin(), actual_.brokers.end(), [&](auto& broker) {
      return !desired_.has_all_nodes || desired_.nodes.contains(broker.first);
    });
    if (scope_ == plan_scope::everything && wanted.replication_factor > brokers)
      return plan_.problems.push_back(
          {"topic", name, "replication_factor",
           "topic '" + name + "' requires " + std::to_string(wanted.replication_factor) + " replicas",
           "the number of brokers is " + std::to_string(brokers)});
    change what{change_action::create, "topic", name};
    if (wanted.partitions > 0)
      what.details.push_back("partitions: " + std::to_string(wanted.partitions));
    if (wanted.replication_factor > 0)
      what.details.push_back("replication factor: " + std::to_string(wanted.replication_factor));
    auto completed = with_default_retention(name, wanted, actual_.default_retention_ms);
    for (auto& [key, value] : completed.configs)
      what.details.push_back(key + ": " + value);
    plan_.changes.push_back({std::move(what), create_topic{std::move(completed)}});
  }

  /// With exactly-once, a file belongs to one instance.
  bool claims_one_file(const metadata::actor_definition& actor) const {
    const auto path = value_in(actor.options, "path");
    return declared_traits(actor).writes_files && actor.guarantee == metadata::actor_guarantee::exactly_once
           && !is_singleton(actor) && !path.empty() && !path.contains("{partition}");
  }

  void resize(const std::string& name, std::int32_t wanted, std::int32_t existing) {
    if (wanted == 0 || wanted == existing)
      return;
    if (wanted < existing)
      return plan_.problems.push_back(
          {"topic", name, "partitions", "topic '" + name + "' cannot have fewer partitions",
           "it has " + std::to_string(existing) + " and the file declares " + std::to_string(wanted)});
    change what{change_action::update,
                "topic",
                name,
                {transition("partitions", std::to_string(existing), std::to_string(wanted))}};
    for (auto& [reader, actor] : actual_.actors)
      if (has_state_by_partition(actor, name, [this](const auto& log) { return actual_.topics.contains(log); })
          && worker::may_store_by_key(traits_of(actual_.traits, reader))
          && !(rescales(actor, traits_of(actual_.traits, reader)) && is_declared(reader)))
        what.discard("keys move to other instances of actor " + reader + ", but their state does not"
                     + rescale_advice(reader));
    const auto exists = [this](const std::string& topic) { return actual_.topics.contains(topic); };
    if (auto loss = discards_of(growth_transition{name, actual_.actors, actual_.traits, exists}).or_else([&] {
          // A stream that begins to read now gets the old records in the same order as one that begins later.
          auto table_readers = desired_.actors;
          std::erase_if(table_readers,
                        [&](const auto& one) { return !std::ranges::contains(one.second.tables, name); });
          return discards_of(growth_transition{name, table_readers, desired_.traits, exists});
        }))
      what.discard(std::move(*loss));
    for (const auto& [reader, actor] : desired_.actors)
      if (existing == 1 && std::ranges::contains(actor.inputs, name) && claims_one_file(actor))
        plan_.problems.push_back({"topic", name, "partitions",
                                  "the new instances of actor '" + reader + "' could not write its file",
                                  "put {partition} in its path, or set placement = \"singleton\""});
    plan_.changes.push_back({std::move(what), add_partitions{wanted}});
  }

  void configure(const std::string& name, const desired_topic& wanted, const topic_state& existing) {
    // Until the upgrade is finalized, the command of 0.9.0 may apply the same file, and would take a default back.
    const auto gets_default =
        actual_.level >= metadata::metadata_level::retention_from_write || existing.overrides.contains("retention.ms");
    const auto completed =
        gets_default ? with_default_retention(name, wanted, value_in(existing.defaults, "retention.ms")) : wanted;
    auto changes = difference(existing.overrides, completed.configs);
    if (scope_ != plan_scope::everything)
      std::erase_if(changes, [](auto& one) { return !one.second; });
    change what{change_action::update, "topic", name};
    const auto is_tiered = metadata::to_flag(value_in(existing.overrides, "remote.storage.enable"));
    for (auto& [key, value] : changes) {
      auto by_default = value_in(existing.defaults, key);
      auto from = value_in(existing.overrides, key, by_default);
      const auto to = value.value_or(by_default);
      what.details.push_back(transition(key, from, wanted.configs.contains(key) ? to : to + " (default)"));
      what.discards_data |= discards_of(config_transition{key, from, to, is_tiered}).has_value();
      if (key == "remote.log.copy.disable" && !value && metadata::to_flag(from) && !metadata::to_flag(to))
        what.discard("its records would be uploaded to the object store; to prevent that, set " + key + " in the file");
    }
    if (!changes.empty())
      plan_.changes.push_back({std::move(what), configure_topic{std::move(changes)}});
  }

  /// Sizes are not known while a cluster starts, so a changelog counts even if it is empty.
  bool has_state(const metadata::actor_definition& actor) const {
    const auto changelog = actual_.topics.find(metadata::changelog_topic(actor.name));
    return !actor.is_queue() && changelog != actual_.topics.end() && !changelog->second.is_foreign;
  }

  /// Whether the plan takes its state along to new instances.
  bool rescales(const metadata::actor_definition& actor, const handler_traits& traits) const {
    return scope_ == plan_scope::everything && !actor.inputs.empty() && !traits.is_stateless
           && std::ranges::any_of(actual_.workers,
                                  [&](const auto& host) { return host.second.keyed_types.contains(actor.type); });
  }

  /// Of a declared actor.
  bool rescales(const metadata::actor_definition& actor) const { return rescales(actor, declared_traits(actor)); }

  handler_traits declared_traits(const metadata::actor_definition& actor) const {
    return traits_of(desired_.traits, actor.name);
  }

  bool is_declared(const std::string& actor) const {
    return desired_.actors.contains(actor) || is_former_name(desired_, actor);
  }

  /// The actor that is to get this name.
  const metadata::actor_definition* renamed(const std::string& name) const {
    const auto former = desired_.former_names.find(name);
    const auto found =
        former == desired_.former_names.end() ? actual_.actors.end() : actual_.actors.find(former->second);
    return found == actual_.actors.end() ? nullptr : &found->second;
  }

  void rename(const metadata::actor_definition& former, const std::string& name) {
    auto claims = [&](const auto& one) { return one.second == former.name; };
    if (desired_.actors.contains(former.name) || std::ranges::count_if(desired_.former_names, claims) > 1)
      return plan_.problems.push_back({"actor", name, "renamed_from",
                                       "actor '" + former.name + "' cannot become '" + name + "'",
                                       "another [[actor]] has that name, or is renamed from it too"});
    if (former.is_queue())
      return plan_.problems.push_back(
          {"actor", name, "renamed_from", "a queue cannot be renamed", "keep the name '" + former.name + "'"});
    change what{change_action::update, "actor", name, {"renamed from " + former.name + ", with its state and offsets"}};
    for (const auto& [teller, other] : desired_.actors)
      if (!former.inputs.empty() && std::ranges::count(other.outputs, former.inputs.front()) > 0)
        what.details.push_back("warning: actor " + teller + " stops if its code tells the old name");
    plan_.changes.push_back({std::move(what), rename_actor{former.name}});
  }

  std::int64_t partitions_of(const std::string& topic) const {
    return actual_.topics.contains(topic) ? std::ssize(actual_.topics.at(topic).partitions) : 0;
  }

  /// `owner` has the state now.
  void rescale(const metadata::actor_definition& actor, const std::string& owner) {
    const auto stored = partitions_of(metadata::changelog_topic(owner));
    const auto homes = partitions_of(metadata::repartition_topic(owner));
    const auto instances = instances_of(actor).value_or(0);
    if (stored > 0 && (instances > stored || (homes > 0 && homes < stored)))
      plan_.changes.push_back({{change_action::update,
                                "actor",
                                actor.name,
                                {"moves the state of each key to its instance, of " + std::to_string(instances)}},
                               rescale_actor{static_cast<std::int32_t>(instances)}});
  }

  bool is_linked(const std::string& topic) const {
    return std::ranges::any_of(desired_.linked_topics, [&](const auto& filter) { return filter.matches(topic); });
  }

  void check_topics(const metadata::actor_definition& actor) {
    for (auto& [key, topic] : topics_of(actor))
      if (!desired_.topics.contains(topic) && !actual_.topics.contains(topic) && !is_linked(topic))
        plan_.problems.push_back({"actor", actor.name, key,
                                  "actor '" + actor.name + "' uses the missing topic '" + topic + "'",
                                  "declare it with a [[topic]]"});
  }

  /// The nodes of an actor that `is_placed` already may just be down, which must not block other changes.
  void check_hosts(const metadata::actor_definition& actor, bool is_placed) {
    for (auto& node : actor.nodes) {
      auto has_name = [&](auto& entry) { return entry.second.name == node; };
      if (!is_placed && std::ranges::none_of(desired_.nodes, has_name)
          && std::ranges::none_of(actual_.workers, has_name))
        return plan_.problems.push_back(
            {"actor", actor.name, "nodes", "unknown node '" + node + "'", "it is neither in the file nor running"});
    }
    std::set<std::string> types;
    for (auto& [id, host] : actual_.workers)
      if (actor.nodes.empty() || std::ranges::count(actor.nodes, host.name) > 0)
        types.insert(host.types.begin(), host.types.end());
    if (types.contains(actor.type))
      return;
    const auto is_script = declared_traits(actor).runs_script;
    const std::string needed = is_script ? "allow_scripts = true" : "the type " + actor.type;
    if (is_placed)
      return plan_.changes.push_back(
          {{change_action::start, "actor", actor.name, {"no running node can host it; start one with " + needed}},
           manual_step{}});
    if (is_script)
      return plan_.problems.push_back({"actor", actor.name, "type",
                                       "no node may run the script of actor '" + actor.name + "'",
                                       "start a node with " + needed});
    std::string known;
    for (auto& type : types)
      known += (known.empty() ? "; the actor's nodes have " : ", ") + type;
    plan_.problems.push_back({"actor", actor.name, "type", "unknown actor type '" + actor.type + "'",
                              "start a node from a program that registers it" + known});
  }

  static bool is_singleton(const metadata::actor_definition& actor) {
    return actor.placement == metadata::actor_placement::singleton;
  }

  /// The distinct partition counts of the inputs; 0 for a new topic that gets the cluster's default.
  std::set<std::int64_t> input_sizes(const metadata::actor_definition& actor) const {
    std::set<std::int64_t> sizes;
    for (auto& input : actor.inputs) {
      if (auto declared = desired_.topics.find(input);
          declared != desired_.topics.end() && declared->second.partitions > 0)
        sizes.insert(declared->second.partitions);
      else
        sizes.insert(actual_.topics.contains(input) ? std::ssize(actual_.topics.at(input).partitions) : 0);
    }
    return sizes;
  }

  /// Whether equal keys of its inputs may reach different instances, each with a state of its own.
  bool may_split_keys(const metadata::actor_definition& actor) const {
    const auto traits = declared_traits(actor);
    return !actor.is_queue() && !is_singleton(actor) && worker::may_store_by_key(traits) && !traits.is_keyed()
           && input_sizes(actor).size() > 1;
  }

  /// An actor that is stored with these inputs keeps running, and one of an unknown type may be right. Both get a
  /// warning.
  void check_input_sizes(const metadata::actor_definition& actor, const metadata::actor_definition* existing) {
    const auto is_stored =
        existing != nullptr && !is_singleton(*existing) && std::ranges::is_permutation(existing->inputs, actor.inputs);
    auto sizes = input_sizes(actor);
    sizes.erase(0);
    if (is_stored || sizes.size() < 2 || !desired_.traits.contains(actor.name) || !may_split_keys(actor))
      return;
    plan_.problems.push_back({"actor", actor.name, "inputs",
                              "the inputs of actor '" + actor.name + "' have " + std::to_string(*sizes.begin())
                                  + " and " + std::to_string(*sizes.rbegin())
                                  + " partitions, so equal keys would reach different instances",
                              "give them the same count, set placement = \"singleton\", or give its type key_of(); a "
                              "type without stores can declare `stateless`"});
  }

  std::optional<std::int64_t> instances_of(const metadata::actor_definition& actor) const {
    auto sizes = input_sizes(actor);
    if (is_singleton(actor) || sizes.empty())
      return 1;
    return sizes.contains(0) ? std::nullopt : std::optional{*sizes.rbegin()};
  }

  /// An actor from an earlier release lacks the options that are defaults now.
  bool has_options_of(const metadata::actor_definition& stored, const metadata::actor_definition& declared) const {
    return stored.options == declared.options || stored.options == as_stated(declared).options;
  }

  /// Of an actor that the file no longer declares, and that does the same work.
  const std::string* former_name(const metadata::actor_definition& actor) const {
    auto overlap = [](const auto& a, const auto& b) { return std::ranges::find_first_of(a, b) != a.end(); };
    for (const auto& [name, other] : actual_.actors)
      if (!is_declared(name) && other.type == actor.type && other.mode == actor.mode && has_options_of(other, actor)
          && overlap(other.inputs, actor.inputs)
          && (other.outputs.empty() || actor.outputs.empty() || overlap(other.outputs, actor.outputs)))
        return &name;
    return nullptr;
  }

  const std::string* told_entity(const metadata::actor_definition& actor) const {
    for (const auto& [name, other] : desired_.actors)
      if (rescales(other) && std::ranges::count(actor.outputs, other.inputs.front()) > 0)
        return &name;
    return nullptr;
  }

  void note_cycles(const metadata::actor_definition& actor, change& what) const {
    for (const auto& name : waiters_in_cycle(actor, desired_.actors))
      what.details.push_back("warning: it is on a cycle with " + name
                             + ", whose wait_for_upstream does not wait for it");
    if (actor.wait_for_upstream)
      for (const auto& topic : topics_in_cycle(actor, desired_.actors))
        what.details.push_back("warning: its own outputs can reach " + topic
                               + ", so wait_for_upstream does not wait for the actors on that cycle");
  }

  /// Without its defaults.
  const metadata::actor_definition& as_stated(const metadata::actor_definition& declared) const {
    const auto stated = desired_.stated_actors.find(declared.name);
    return stated == desired_.stated_actors.end() ? declared : stated->second;
  }

  void mark_unfit_state(const metadata::actor_definition& existing, const metadata::actor_definition& wanted,
                        change& what) const {
    const actor_transition versions{.before = {existing, find_traits(actual_.traits, existing.name)},
                                    .after = {wanted, find_traits(desired_.traits, wanted.name)}};
    for (auto& loss : discards_of(versions))
      what.discard(std::move(loss));
  }

  /// Of a new actor.
  void mark_takeovers(const metadata::actor_definition& actor, change& what) const {
    if (actual_.groups.contains(actor.name))
      what.discard("takes over the existing group " + actor.name + ", whose consumers would miss records");
    if (const auto group = worker::instances_group(actor.name); actor.is_queue() && actual_.groups.contains(group))
      what.discard("takes over the existing group " + group
                   + ", which then refuses its consumers and is deleted with the actor");
  }

  void define(metadata::actor_definition wanted, const metadata::actor_definition* existing) {
    if (existing && existing->mode != wanted.mode)
      return plan_.problems.push_back({"actor", wanted.name, "mode",
                                       "actor '" + wanted.name + "' cannot change its mode",
                                       "its offsets are in a group of another type; give the actor a new name"});
    change what{existing ? change_action::update : change_action::create, "actor", wanted.name};
    config_map before;
    if (existing) {
      before = to_configs(*existing);
      wanted.paused = existing->paused;
      wanted.restart_epoch = existing->restart_epoch;
    }
    auto changes = difference(before, to_configs(wanted));
    const auto traits = declared_traits(wanted);
    what.details = actor_details(before, changes, to_configs(as_stated(wanted)), traits.runs_script);
    const auto& owner = existing ? *existing : wanted;
    if (!changes.empty() && !wanted.is_queue() && has_state(owner)) {
      auto changelog = metadata::changelog_topic(owner.name);
      auto stored = std::ssize(actual_.topics.at(changelog).partitions);
      auto instances = instances_of(wanted);
      if (instances && *instances < stored)
        return plan_.problems.push_back(
            {"actor", wanted.name, is_singleton(wanted) ? "placement" : "inputs",
             "actor '" + wanted.name + "' cannot have fewer instances",
             changelog + " holds the state of " + std::to_string(stored)
                 + "; after a rescale or a rename, update the file. A new name would handle all input again"});
      if (instances != stored && worker::may_store_by_key(traits) && !(instances && rescales(wanted)))
        what.discard("keys move to other instances, but their state does not" + rescale_advice(wanted.name));
    }
    if (existing && has_state(*existing))
      mark_unfit_state(*existing, wanted, what);
    if (may_split_keys(wanted))
      what.details.emplace_back(
          "warning: the inputs differ in their partition counts, so equal keys reach different instances");
    note_cycles(wanted, what);
    for (const auto& table : wanted.tables) // the controller does this; see table_retention.hpp
      if (!desired_.topics.contains(table) && (existing == nullptr || !std::ranges::contains(existing->tables, table)))
        what.details.push_back(
            "topic " + table + " gets retention.ms = -1"
            + (actual_.level < metadata::metadata_level::retention_from_write ? " once the upgrade is finalized" : "")
            + ", unless it sets a retention or cleanup.policy");
    if (!existing)
      mark_takeovers(wanted, what);
    if (const auto* former = existing ? nullptr : former_name(wanted))
      what.discard("looks like actor " + *former
                   + " under another name, but starts without its state and offsets, and repeats its "
                     "outputs; "
                   + (wanted.is_queue() ? "a queue must keep its name" : "renamed_from keeps them"));
    // key_of() implies exactly-once.
    if (const auto* told = told_entity(wanted);
        told && !traits.repartitions && wanted.guarantee == metadata::actor_guarantee::at_least_once)
      what.details.push_back("warning: what it tells " + *told
                             + " can repeat after a failure, unless its guarantee is exactly-once");
    if (!changes.empty())
      plan_.changes.push_back({std::move(what), configure_actor{std::move(changes)}});
    if (rescales(wanted) && !wanted.is_queue())
      rescale(wanted, owner.name);
  }

  const desired_state& desired_;
  const cluster_state& actual_;
  plan_scope scope_;
  bool prunes_;
  plan& plan_;
  std::set<std::pair<std::string, std::string>> refused_; ///< kind and name
};

/// Those that the file has dropped, unless a link or a remaining actor uses them.
std::set<std::string> topics_to_prune(const desired_state& desired, const cluster_state& actual) {
  std::set<std::string> names;
  for (auto& [name, topic] : actual.topics)
    if (desired.dropped_topics.contains(name) && metadata::traits_of(name).is_prunable && !topic.has_link)
      names.insert(name);
  auto remaining = desired.actors;
  for (auto& [name, actor] : actual.actors)
    if (!desired.dropped_actors.contains(name) && !is_former_name(desired, name))
      remaining.emplace(name, actor);
  for (auto& [name, actor] : remaining) {
    for (const auto role : metadata::topic_roles)
      names.erase(metadata::owned_topic(name, role));
    for (auto& [key, topic] : topics_of(actor))
      names.erase(topic);
  }
  return names;
}

} // namespace

std::vector<std::pair<std::string, std::string>> topics_of(const metadata::actor_definition& actor) {
  std::vector<std::pair<std::string, std::string>> topics;
  for (auto& topic : actor.inputs)
    topics.emplace_back("inputs", topic);
  for (auto& topic : actor.tables)
    topics.emplace_back("tables", topic);
  for (auto& topic : actor.outputs)
    topics.emplace_back("outputs", topic);
  if (!actor.dead_letter_topic.empty())
    topics.emplace_back("dead_letter_topic", actor.dead_letter_topic);
  return topics;
}

plan make_plan(const desired_state& desired, const cluster_state& actual, plan_scope scope, bool prune) {
  plan made;
  if (scope >= plan_scope::placement)
    made.problems = check_node_ids(desired, actual);
  if (!made.problems.empty()) // every other difference would be about the wrong brokers
    return made;
  auto dropped = topics_to_prune(desired, actual);
  if (scope != plan_scope::placement) {
    resource_planner resources{desired, actual, scope, prune, made};
    resources.plan_topics();
    resources.plan_actors();
    mark_outdated_defaults(desired, actual, made);
  }
  if (scope == plan_scope::everything) {
    for (auto& [name, actor] : actual.actors)
      if (desired.dropped_actors.contains(name) && !is_former_name(desired, name))
        made.changes.push_back(
            {{change_action::remove, "actor", name, deletion_details(traits_of(actual.traits, name)), true},
             delete_actor{}});
    for (auto& name : dropped)
      made.changes.push_back({{change_action::remove, "topic", name, {}, true}, delete_topic{}});
  }
  if (scope >= plan_scope::placement)
    plan_placement(desired, actual, prune ? dropped : std::set<std::string>{}, made);
  if (scope == plan_scope::everything)
    plan_membership(desired, actual, made);
  return made;
}

} // namespace troupe::topology
