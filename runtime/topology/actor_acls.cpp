#include "runtime/topology/actor_acls.hpp"

#include "runtime/metadata/topic_owner.hpp"
#include "runtime/worker/placement/report.hpp"

#include <algorithm>

namespace troupe::topology {

namespace {

using metadata::acl_operation;
using metadata::acl_resource;

class need_collector {
public:
  need_collector(const profiled_actor& actor, const profiled_actors& actors,
                 const std::set<std::string>& declared_topics)
      : actor_(actor), definition_(actor.definition), usage_(actor.usage), actors_(actors),
        declared_topics_(declared_topics) {}

  std::vector<needed_acl> collect() && {
    add_named_topics();
    add_groups();
    if (definition_.is_queue()) // its workers have no state and no transactions
      return std::move(needs_);
    add_transactions();
    add_own_topics();
    return std::move(needs_);
  }

private:
  void add(acl_operation operation, acl_resource resource, const std::string& name, const std::string& purpose,
           bool is_certain = true) {
    auto covers = [&](const needed_acl& other) {
      return other.acl.resource == resource && other.acl.name == name && other.acl.operation == operation;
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
