#include "runtime/topology/actor_acls.hpp"

#include "runtime/metadata/topic_owner.hpp"
#include "runtime/worker/placement/report.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

#include <algorithm>

namespace troupe::topology {

namespace {

using metadata::acl_operation;
using metadata::acl_resource;

/// As the nodes build it.
worker::actor_graph graph_of_profiles(const profiled_actors& actors) {
  worker::actor_graph graph;
  for (const auto& [name, actor] : actors) {
    const auto& definition = actor.definition;
    graph.add({.name = name,
               .inputs = definition.inputs,
               .outputs = definition.outputs,
               .is_queue = definition.is_queue(),
               .tables = definition.wait_for_upstream ? definition.tables : std::vector<std::string>{}});
  }
  return graph;
}

class need_collector {
public:
  need_collector(const profiled_actor& actor, const profiled_actors& actors,
                 const std::set<std::string>& declared_topics)
      : actor_(actor), definition_(actor.definition), usage_(actor.usage), actors_(actors),
        declared_topics_(declared_topics) {}

  std::vector<needed_acl> collect() && {
    add_named_topics();
    add_groups();
    if (definition_.is_queue()) // its workers have no state and no transactions, and wait for no other actor
      return std::move(needs_);
    add_transactions();
    add_own_topics();
    add_upstream(); // last, so that it can leave out what the others imply
    return std::move(needs_);
  }

private:
  void add(acl_operation operation, acl_resource resource, const std::string& name, const std::string& purpose,
           bool is_certain = true) {
    auto covers = [&](const needed_acl& other) {
      const auto implies_describe =
          other.acl.operation == acl_operation::read || other.acl.operation == acl_operation::write;
      return other.acl.resource == resource && other.acl.name == name
             && (other.acl.operation == operation || (operation == acl_operation::describe && implies_describe));
    };
    if (std::ranges::none_of(needs_, covers))
      needs_.push_back(
          {{.resource = resource, .name = name, .principal = {}, .operation = operation}, purpose, {name}, is_certain});
  }

  void add_named_topics() {
    for (const auto& topic : definition_.inputs)
      add(acl_operation::read, acl_resource::topic, topic, "to read its input");
    for (const auto& topic : definition_.tables)
      add(acl_operation::read, acl_resource::topic, topic, "to read its table");
    for (const auto& topic : definition_.outputs)
      add(acl_operation::write, acl_resource::topic, topic, "to write its output");
    if (!definition_.dead_letter_topic.empty())
      add(acl_operation::write, acl_resource::topic, definition_.dead_letter_topic, "to write its dead letters");
  }

  void add_groups() {
    add(acl_operation::read, acl_resource::group, definition_.name, "to join its group");
    if (!definition_.is_queue())
      return;
    add(acl_operation::alter_configs, acl_resource::group, definition_.name, "to configure its share group");
    add(acl_operation::read, acl_resource::group, worker::instances_group(definition_.name), "to place its instances");
  }

  /// The transactional id of an instance is NAME-NUMBER.
  void add_transactions() {
    if (usage_.has_changelog || usage_.has_repartition_topic || is_exactly_once())
      add_transactions_from(definition_.name + '-');
  }

  /// The prefix `orders-` would also let the actor `orders` fence the actors `orders-eu` and `orders-2`. So a prefix
  /// that covers the ids of another actor is replaced by one for each next digit.
  void add_transactions_from(const std::string& prefix) {
    const auto covers_other = std::ranges::any_of(
        actors_, [&](const auto& other) { return other.first != definition_.name && other.first.starts_with(prefix); });
    if (!covers_other)
      return add_transactional_ids(prefix, metadata::acl_pattern::prefixed);
    if (!prefix.ends_with('-'))
      add_transactional_ids(prefix, metadata::acl_pattern::literal);
    for (const auto digit : std::string_view{"0123456789"})
      add_transactions_from(prefix + digit);
  }

  void add_transactional_ids(const std::string& name, metadata::acl_pattern pattern) {
    needed_acl need{{acl_resource::transactional_id, name, pattern, {}, "*", acl_operation::write},
                    "to commit its transactions",
                    {},
                    usage_.is_known || is_exactly_once()};
    for (std::int32_t instance = 0; instance < actor_.instances; ++instance)
      if (auto id = definition_.name + '-' + std::to_string(instance);
          pattern == metadata::acl_pattern::literal ? id == name : id.starts_with(name))
        need.resources.push_back(std::move(id));
    needs_.push_back(std::move(need));
  }

  bool is_exactly_once() const { return definition_.guarantee == metadata::actor_guarantee::exactly_once; }

  void add_own_topic(const std::string& topic, const std::string& purpose) {
    if (!declared_topics_.contains(topic))
      add(acl_operation::create, acl_resource::topic, topic, purpose, usage_.is_known);
    add(acl_operation::read, acl_resource::topic, topic, purpose, usage_.is_known);
    add(acl_operation::write, acl_resource::topic, topic, purpose, usage_.is_known);
    const auto has_one_instance =
        definition_.inputs.empty() || definition_.placement == metadata::actor_placement::singleton;
    if (!usage_.is_keyed && !has_one_instance)
      add(acl_operation::alter, acl_resource::topic, topic, "to add partitions once an input has more",
          usage_.is_known);
  }

  void add_own_topics() {
    if (usage_.has_changelog) {
      const auto topic = metadata::changelog_topic(definition_.name);
      add_own_topic(topic, "to keep its state");
      add(acl_operation::describe_configs, acl_resource::topic, topic, "to check that its state is compacted",
          usage_.is_known);
    }
    if (usage_.has_repartition_topic) {
      const auto topic = metadata::repartition_topic(definition_.name);
      add_own_topic(topic, "to take each record to the instance of its key");
      add(acl_operation::remove, acl_resource::topic, topic, "to delete the records that it has handled",
          usage_.is_known);
    }
    if (definition_.uses_failed_topic()) {
      const auto topic = metadata::letter_topic(definition_);
      const std::string purpose = "to keep its late and skipped records";
      if (!declared_topics_.contains(topic))
        add(acl_operation::create, acl_resource::topic, topic, purpose, usage_.has_windows);
      add(acl_operation::write, acl_resource::topic, topic, purpose, usage_.has_windows);
    }
    // Any stream may have to repeat inputs for a repair, but it runs without these until then.
    if ((definition_.may_have_letters() || !definition_.is_queue()) && !definition_.inputs.empty()) {
      const auto is_certain = definition_.uses_failed_topic() ? usage_.has_windows : definition_.may_have_letters();
      const auto topic = metadata::owned_topic(definition_.name, metadata::topic_role::replay);
      add(acl_operation::read, acl_resource::topic, topic, "to read its replayed dead letters and repeated inputs",
          is_certain);
      add(acl_operation::remove, acl_resource::topic, topic, "to delete the records that it has handled", is_certain);
    }
  }

  void add_upstream() {
    if (!actor_.waits_by_acl || (!definition_.wait_for_upstream && !usage_.uses_event_time))
      return;
    const auto is_certain = definition_.wait_for_upstream || usage_.is_known;
    const auto graph = graph_of_profiles(actors_);
    for (const auto* one : graph.upstream_of(definition_.name)) {
      if (one->is_queue)
        continue;
      const auto purpose = "to wait for actor '" + one->name + "'";
      add(acl_operation::describe, acl_resource::group, one->name, purpose, is_certain);
      for (const auto& topic : one->inputs)
        add(acl_operation::describe, acl_resource::topic, topic, purpose, is_certain);
      if (one->inputs.empty()) // a source commits its progress as an offset of this topic
        add(acl_operation::describe, acl_resource::topic, metadata::changelog_topic(one->name), purpose, is_certain);
      if (const auto& usage = actors_.at(one->name).usage; usage.has_repartition_topic)
        add(acl_operation::describe, acl_resource::topic, metadata::repartition_topic(one->name), purpose,
            is_certain && usage.is_known);
    }
  }

  const profiled_actor& actor_;
  const metadata::actor_definition& definition_;
  const actor_usage& usage_;
  const profiled_actors& actors_;
  const std::set<std::string>& declared_topics_;
  std::vector<needed_acl> needs_;
};

} // namespace

std::vector<needed_acl> needed_acls(const std::string& name, const profiled_actors& actors,
                                    const std::set<std::string>& declared_topics) {
  return need_collector{actors.at(name), actors, declared_topics}.collect();
}

} // namespace troupe::topology
