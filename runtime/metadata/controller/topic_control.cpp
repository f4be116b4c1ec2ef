#include "runtime/metadata/controller/topic_control.hpp"

#include "runtime/base/cluster_lineage.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/metadata/configs/option_tables.hpp"
#include "runtime/metadata/configs/schemas_topic.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/controller/output_retention.hpp"
#include "runtime/metadata/controller/placement.hpp"
#include "runtime/metadata/copied_records.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/partition_queries.hpp"
#include "runtime/metadata/restored_origin.hpp"
#include "runtime/metadata/table_retention.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/metadata/topic_traits.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace troupe::metadata {

namespace {

using placed_replicas = std::vector<std::vector<node_id>>;

error check_partition_count(const metadata_image& image, std::int64_t added, std::int64_t total) {
  if (total > limits::partitions_per_topic_max)
    return {errc::invalid_partitions, "a topic can have at most " + std::to_string(limits::partitions_per_topic_max)
                                          + " partitions, and " + std::to_string(total) + " were requested"};
  if (static_cast<std::int64_t>(image.partition_count()) + added > limits::partitions_max)
    return {errc::invalid_partitions,
            "a cluster can have at most " + std::to_string(limits::partitions_max) + " partitions"};
  return {};
}

bool is_ready(const broker& b) { return !b.fenced && !b.shutting_down; }

error check_replicas(const metadata_image& image, const std::vector<node_id>& replicas) {
  if (replicas.empty())
    return {errc::invalid_replica_assignment, "a partition needs at least one replica"};
  auto leader = false;
  for (auto node : replicas) {
    auto* b = image.find_broker(node);
    if (!b)
      return {errc::invalid_replica_assignment, "there is no broker " + std::to_string(node.value())};
    if (b->is_closed())
      return closed_error(*b);
    if (std::count(replicas.begin(), replicas.end(), node) > 1)
      return {errc::invalid_replica_assignment, "broker " + std::to_string(node.value()) + " is named twice"};
    leader = leader || is_ready(*b);
  }
  if (!leader)
    return {errc::invalid_replica_assignment, "none of the assigned brokers is available as leader"};
  return {};
}

/// Checks assignments of partitions `first`, `first` + 1 ...: all with the same number of replicas.
error check_assignments(const metadata_image& image, const placed_replicas& assignments, std::size_t factor) {
  for (auto& replicas : assignments) {
    if (auto wrong = check_replicas(image, replicas); wrong.code != errc::none)
      return wrong;
    if (replicas.size() != factor)
      return {errc::invalid_replica_assignment, "every partition of a topic needs the same number of replicas"};
  }
  return {};
}

result<placed_replicas> manual_assignment(const metadata_image& image, const new_topic& wanted) {
  if (wanted.partitions != -1 || wanted.replication_factor != -1)
    return fail(errc::invalid_request,
                "with an assignment of replicas, partitions and replication factor must be left at -1");
  std::map<partition_id, std::vector<node_id>> sorted;
  for (auto& [partition, replicas] : wanted.assignments)
    if (!sorted.emplace(partition, replicas).second)
      return fail(errc::invalid_replica_assignment,
                  "partition " + std::to_string(partition.value()) + " is assigned twice");
  placed_replicas placed;
  for (auto& [partition, replicas] : sorted) {
    if (partition.value() != static_cast<std::int32_t>(placed.size()))
      return fail(errc::invalid_replica_assignment,
                  "partitions are numbered from 0 without a gap, and " + std::to_string(placed.size()) + " is missing");
    placed.push_back(replicas);
  }
  if (auto wrong = check_assignments(image, placed, placed.front().size()); wrong.code != errc::none)
    return std::unexpected<error>(std::move(wrong));
  auto count = static_cast<std::int64_t>(placed.size());
  if (auto wrong = check_partition_count(image, count, count); wrong.code != errc::none)
    return std::unexpected<error>(std::move(wrong));
  return placed;
}

std::int16_t default_factor(const metadata_image& image, const controller_config& config) {
  std::int64_t least = config.may_have_fewer_replicas ? 1 : config.default_replication_factor;
  std::int64_t most = std::max(config.default_replication_factor, config.default_replication_factor_max);
  return static_cast<std::int16_t>(
      std::max(least, std::min(static_cast<std::int64_t>(undrained_broker_count(image)), most)));
}

result<placed_replicas> automatic_assignment(const metadata_image& image, const new_topic& wanted,
                                             const controller_config& config, random_source& random) {
  if (wanted.partitions == 0 || wanted.partitions < -1)
    return fail(errc::invalid_partitions, "a topic needs at least one partition");
  if (wanted.replication_factor == 0 || wanted.replication_factor < -1)
    return fail(errc::invalid_replication_factor, "a partition needs at least one replica");
  auto partitions = wanted.partitions == -1 ? config.default_partitions : wanted.partitions;
  if (auto wrong = check_partition_count(image, partitions, partitions); wrong.code != errc::none)
    return std::unexpected<error>(std::move(wrong));
  auto factor = wanted.replication_factor == -1 ? default_factor(image, config) : wanted.replication_factor;
  return place(image, partitions, factor, random);
}

result<config_overrides> check_configs(const new_topic& wanted, bool with_hint) {
  config_overrides overrides;
  for (auto& [key, value] : wanted.configs) {
    if (!value)
      return fail(errc::invalid_config, key.substr(0, 200) + " has no value");
    // A copy of another topic's configs, such as a restore under a new name, does not bring that topic's owner.
    if (key != owner_key || is_owner_of(*value, wanted.name))
      overrides.insert_or_assign(key, *value);
  }
  if (auto valid = validate_topic_options(overrides, with_hint); !valid)
    return fail(std::move(valid));
  if (auto allowed = check_write_caching(wanted.name, overrides); !allowed)
    return fail(std::move(allowed));
  return overrides;
}

record new_partition(const metadata_image& image, const topic_id& topic, std::size_t number,
                     const std::vector<node_id>& replicas) {
  std::vector<node_id> ready;
  for (auto node : replicas)
    if (is_ready(*image.find_broker(node)))
      ready.push_back(node);
  auto leader = ready.front();
  return partition_record{topic,
                          partition_id{static_cast<std::int32_t>(number)},
                          replicas,
                          std::move(ready),
                          leader,
                          leader_epoch{0},
                          partition_epoch{0}};
}

void add_partitions(const metadata_image& image, const topic_id& topic, std::size_t first,
                    const placed_replicas& placed, bool by_hand, std::vector<record>& records) {
  for (std::size_t i = 0; i < placed.size(); ++i) {
    records.push_back(new_partition(image, topic, first + i, placed[i]));
    if (by_hand)
      records.push_back(partition_placement_record{topic, partition_id{static_cast<std::int32_t>(first + i)}, true});
  }
}

/// A topic that gives out ids may have had a predecessor that was lost whole, so it starts behind the cluster's gaps.
void inherit_epoch_gaps(const metadata_image& image, std::vector<record>& records) {
  auto recoveries = std::min<std::int64_t>(cluster_lineage::parse(image.lineage()).recoveries, 1'000);
  leader_epoch highest{static_cast<std::int32_t>(recoveries * epoch_gap)};
  image.for_each_topic([&](const topic& t) {
    if (is_copy_of_own_topic(image, t)) // its gap stands for no loss
      return;
    for (const auto& p : t.partitions)
      highest = std::max(highest, p.leader_epoch);
  });
  for (auto& one : records)
    if (auto* created = std::get_if<partition_record>(&one))
      created->leader_epoch = leader_epoch{skipped_epochs(leader_epoch{0}, highest)};
}

/// The names that come more than once.
template <class Items, class NameOf>
std::set<std::string> repeated_names(const Items& items, NameOf name_of) {
  std::map<std::string, int> counts;
  for (auto& item : items)
    ++counts[name_of(item)];
  std::set<std::string> repeated;
  for (auto& [name, count] : counts)
    if (count > 1)
      repeated.insert(name);
  return repeated;
}

error deletion_disabled() { return {errc::policy_violation, "topic deletion is disabled (delete.topic.enable=false)"}; }

} // namespace

created_topic topic_control::create_one(const new_topic& wanted, bool repeated) {
  created_topic made;
  made.name = wanted.name;
  auto refuse = [&made](error why) {
    made.what = std::move(why);
    return made;
  };
  if (auto wrong = check_new_topic_name(wanted.name); wrong.code != errc::none)
    return refuse(std::move(wrong));
  if (repeated)
    return refuse({errc::invalid_request, "the request names the topic " + wanted.name + " more than once"});
  if (image().find_topic(wanted.name))
    return refuse({errc::topic_already_exists, wanted.name});
  if (auto* other = image().find_lookalike(wanted.name))
    return refuse(lookalike_error(wanted.name, other->name));
  auto placed = wanted.assignments.empty() ? automatic_assignment(image(), wanted, config(), into().random())
                                           : manual_assignment(image(), wanted);
  if (!placed)
    return refuse(std::move(placed).error());
  auto overrides = check_configs(wanted, into().gives_hints());
  if (!overrides) {
    into().count_hint(overrides.error());
    return refuse(std::move(overrides).error());
  }
  if (config().defaults.is_registry_topic(wanted.name))
    if (auto problem = schemas_topic_problem(placed->size(), *overrides); !problem.empty())
      return refuse({errc::policy_violation, std::move(problem)});
  if (auto allowed = check_config_level(*overrides, image().level()); !allowed)
    return refuse(std::move(allowed).error());
  if (auto allowed = check_tiering(wanted.name, {}, *overrides, config().defaults, image().overrides_of(config().self));
      !allowed)
    return refuse(std::move(allowed).error());
  overrides = with_originals(image(), with_output_retention(image(), wanted.name, std::move(*overrides)));
  overrides = with_table_retention(image(), wanted.name, std::move(*overrides));
  made.id = random_topic_id();
  made.partitions = static_cast<std::int32_t>(placed->size());
  made.replication_factor = static_cast<std::int16_t>(placed->front().size());
  made.configs =
      config().defaults.describe(*overrides, made.replication_factor, image().overrides_of(config().self), wanted.name);
  // The broker that forwarded the request refuses a reply with a name that it does not know.
  std::erase_if(made.configs, [&](auto& one) { return level_of_config(one.option->name) > image().level(); });
  std::vector<record> records{topic_record{wanted.name, made.id}};
  for (auto& [key, value] : *overrides)
    records.push_back(topic_config_record{made.id, key, value});
  add_partitions(image(), made.id, 0, *placed, !wanted.assignments.empty(), records);
  if (traits_of(wanted.name).gives_out_ids)
    inherit_epoch_gaps(image(), records);
  add(std::move(records));
  return made;
}

create_topics_reply topic_control::decide(const create_topics& what) {
  create_topics_reply answer;
  auto repeated = repeated_names(what.topics, [](auto& t) { return t.name; });
  for (auto& wanted : what.topics)
    answer.topics.push_back(create_one(wanted, repeated.contains(wanted.name)));
  if (what.validate_only)
    for (auto& t : answer.topics)
      t.id = {};
  return answer;
}

error topic_control::delete_one(const topic& t, const std::string& cause) {
  if (!config().defaults.allows_topic_deletion())
    return deletion_disabled();
  if (config().defaults.is_registry_topic(t.name))
    return {errc::policy_violation, "_schemas cannot be deleted while schema_registry_listener is set"};
  into().note_deletion("topic " + t.name + " (id " + t.id.to_string() + ", " + std::to_string(t.partitions.size())
                       + " partition(s)) " + cause);
  add({remove_topic_record{t.id}});
  return {};
}

delete_topics_reply topic_control::decide(const delete_topics& what) {
  delete_topics_reply answer;
  auto key = [this](const topic_reference& t) {
    auto* known = t.id.is_zero() ? image().find_topic(t.name) : image().find_topic(t.id);
    return known ? known->id.to_string() : "name " + t.name + t.id.to_string();
  };
  auto repeated = repeated_names(what.topics, key);
  for (auto& wanted : what.topics) {
    auto by_id = !wanted.id.is_zero();
    auto* known = by_id ? image().find_topic(wanted.id) : image().find_topic(wanted.name);
    auto& item = answer.topics.emplace_back(deleted_topic{wanted.name, wanted.id, {}});
    if (!config().defaults.allows_topic_deletion()) // as in Kafka, also for a topic that does not exist
      item.what = deletion_disabled();
    else if (by_id != wanted.name.empty())
      item.what = {errc::invalid_request, "specify a topic by either its name or its id"};
    else if (repeated.contains(key(wanted)))
      item.what = {errc::invalid_request, "the request names the topic more than once"};
    else if (!known)
      item.what = {by_id ? errc::unknown_topic_id : errc::unknown_topic_or_partition,
                   by_id ? wanted.id.to_string() : wanted.name.substr(0, limits::topic_name_max_bytes)};
    else {
      item = {known->name, known->id, {}};
      item.what = delete_one(*known, "by DeleteTopics");
    }
  }
  return answer;
}

error topic_control::extend_one(const more_partitions& wanted) {
  auto* known = image().find_topic(wanted.topic);
  if (!known)
    return {errc::unknown_topic_or_partition, wanted.topic.substr(0, limits::topic_name_max_bytes)};
  auto present = static_cast<std::int32_t>(known->partitions.size());
  if (is_internal_topic(wanted.topic))
    return {errc::invalid_partitions, "The partition count of an internal topic cannot change: groups and transactions "
                                      "would lose their state"};
  if (config().defaults.is_registry_topic(wanted.topic))
    return {errc::invalid_partitions, "_schemas cannot get more partitions while schema_registry_listener is set"};
  if (wanted.total <= present)
    return {errc::invalid_partitions, "Topic already has " + std::to_string(present) + " partition(s), and "
                                          + std::to_string(wanted.total) + " were requested"};
  auto added = wanted.total - present;
  if (auto wrong = check_partition_count(image(), added, wanted.total); wrong.code != errc::none)
    return wrong;
  auto& first = known->partitions.front();
  auto factor = first.replicas.size() - first.removing.size(); // as many as it has when it is done
  placed_replicas placed;
  if (!wanted.assignments) {
    auto chosen = place(image(), added, static_cast<std::int32_t>(factor), into().random());
    if (!chosen)
      return std::move(chosen).error();
    placed = std::move(*chosen);
  } else if (wanted.assignments->size() != static_cast<std::size_t>(added)) {
    return {errc::invalid_replica_assignment, std::to_string(added) + " partitions are to be added, and "
                                                  + std::to_string(wanted.assignments->size()) + " are assigned"};
  } else if (auto wrong = check_assignments(image(), *wanted.assignments, factor); wrong.code != errc::none) {
    return wrong;
  } else {
    placed = *wanted.assignments;
  }
  std::vector<record> records;
  add_partitions(image(), known->id, static_cast<std::size_t>(present), placed, wanted.assignments.has_value(),
                 records);
  add(std::move(records));
  return {};
}

create_partitions_reply topic_control::decide(const create_partitions& what) {
  create_partitions_reply answer;
  auto repeated = repeated_names(what.topics, [](auto& t) { return t.topic; });
  for (auto& wanted : what.topics)
    if (repeated.contains(wanted.topic))
      answer.topics.push_back({wanted.topic, {errc::invalid_request, "the request names the topic more than once"}});
    else if (const auto* known = image().find_topic(wanted.topic); known && known->is_mirror())
      answer.topics.push_back({wanted.topic, read_only_error(known->name, known->mirror->link)});
    else
      answer.topics.push_back({wanted.topic, extend_one(wanted)});
  return answer;
}

} // namespace troupe::metadata
