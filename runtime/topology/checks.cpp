#include "runtime/topology/checks.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/worker/placement/report.hpp"

#include <algorithm>

namespace troupe::topology {

namespace {

using problem_list = std::vector<problem>;

/// The lowest value among the brokers that report one.
template <class Nodes>
std::optional<std::int64_t> lowest_setting(const Nodes& nodes, std::string_view name) {
  std::optional<std::int64_t> lowest;
  for (const auto& [id, node] : nodes) {
    if constexpr (requires { node.is_broker; })
      if (!node.is_broker)
        continue;
    if (auto found = node.settings.find(name); found != node.settings.end())
      if (auto value = metadata::to_int64(found->second))
        lowest = std::min(*value, lowest.value_or(*value));
  }
  return lowest;
}

void check_new_topics(const desired_state& desired, const cluster_state& actual, problem_list& found) {
  std::map<std::string, std::string_view> lookalikes;
  for (const auto& [name, topic] : actual.topics)
    lookalikes.emplace(metadata::lookalike_key(name), name);
  for (const auto& [name, topic] : desired.topics) {
    const metadata::config_overrides configs{topic.configs.begin(), topic.configs.end()};
    auto valid = metadata::validate_topic_options(configs, false);
    if (valid)
      valid = metadata::check_write_caching(name, configs);
    if (!valid) {
      const auto& detail = valid.error().detail;
      found.push_back({"topic", name, detail.substr(0, detail.find(' ')), "topic '" + name + "' is invalid", detail});
    }
    if (actual.topics.contains(name))
      continue;
    if (auto wrong = metadata::check_new_topic_name(name); wrong.code != errc::none)
      found.push_back({"topic", name, "name", "invalid topic name", wrong.detail});
    else if (auto [other, is_new] = lookalikes.emplace(metadata::lookalike_key(name), name); !is_new)
      found.push_back(
          {"topic", name, "name", "invalid topic name", metadata::lookalike_error(name, other->second).detail});
  }
}

void check_partition_total(const desired_state& desired, const cluster_state& actual, problem_list& found) {
  auto by_default = lowest_setting(actual.brokers, "num.partitions")
                        .value_or(lowest_setting(desired.nodes, "num.partitions").value_or(1));
  std::int64_t total = 0;
  for (const auto& [name, topic] : actual.topics)
    total += std::ssize(topic.partitions);
  for (const auto& [name, topic] : desired.topics) {
    auto existing = actual.topics.find(name);
    std::int64_t added = topic.partitions > 0 ? topic.partitions : by_default;
    if (existing != actual.topics.end())
      added = std::max<std::int64_t>(topic.partitions - std::ssize(existing->second.partitions), 0);
    total += added;
    if (added > 0 && total > limits::partitions_max)
      return found.push_back({"topic", name, "partitions",
                              "topic '" + name + "' raises the number of partitions to " + std::to_string(total),
                              "a cluster can have at most " + std::to_string(limits::partitions_max) + " partitions"});
  }
}

/// An actor's changelog and groups are named after it, and must be its own.
void check_actor_names(const desired_state& desired, const cluster_state& actual, problem_list& found) {
  auto actors = desired.actors;
  actors.insert(actual.actors.begin(), actual.actors.end());
  std::map<std::string, std::string> changelog_owners;
  std::map<std::string, std::string> replay_owners;
  for (const auto& [name, actor] : actors) {
    if (actor.is_queue())
      continue;
    changelog_owners.emplace(metadata::changelog_topic(name), name);
    // A topic of that name that no definition has named so far may be the one that a replay has created.
    const auto replays = metadata::owned_topic(name, metadata::topic_role::replay);
    auto names_it = [&](const auto& one) { return metadata::names_topic(one.second, replays); };
    if (actor.may_have_letters() && actual.actors.contains(name) && actual.topics.contains(replays)
        && std::ranges::none_of(actual.actors, names_it))
      replay_owners.emplace(replays, name);
  }
  // Blames the first actor if the file declares it, else the second.
  auto conflict = [&](const std::string& first, const std::string& key, const std::string& second,
                      const std::string& what, const std::string& hint) {
    if (desired.actors.contains(first))
      found.push_back({"actor", first, key, what, hint});
    else if (desired.actors.contains(second))
      found.push_back({"actor", second, "name", what, hint});
  };
  for (const auto& [name, actor] : actors) {
    for (const auto& [key, topic] : topics_of(actor)) {
      auto what = "actor '" + name + "' writes to topic '" + topic + "'";
      if (key == "inputs" || key == "tables")
        continue;
      if (auto owner = changelog_owners.find(topic); owner != changelog_owners.end())
        conflict(name, key, owner->second, what,
                 "it holds the state of actor '" + owner->second + "'; rename the topic or that actor");
      else if (auto reader = replay_owners.find(topic); reader != replay_owners.end())
        conflict(name, key, reader->second, what,
                 "that name is for the replayed dead letters of actor '" + reader->second + "'; use another topic");
      else if (metadata::is_internal_topic(topic))
        conflict(name, key, name, what, "only the cluster writes to an internal topic");
    }
    if (auto group = worker::instances_group(name); actor.is_queue() && actors.contains(group))
      conflict(group, "name", name, "actors '" + name + "' and '" + group + "' would share a group",
               "a queue divides its instances in the group NAME-instances; rename one of them");
  }
  auto count = actual.actors.size();
  for (const auto& [name, actor] : desired.actors)
    if (!actual.actors.contains(name) && ++count > metadata::actors_max)
      return found.push_back({"actor", name, "name", "too many actors",
                              "a cluster can have at most " + std::to_string(metadata::actors_max) + " actors"});
}

} // namespace

std::vector<problem> check_definitions(const desired_state& desired, const cluster_state& actual) {
  problem_list found;
  check_new_topics(desired, actual, found);
  check_partition_total(desired, actual, found);
  check_actor_names(desired, actual, found);
  return found;
}

std::vector<problem> check_broker_limits(const desired_state& desired, const cluster_state& actual) {
  problem_list found;
  auto check = [&](const std::string& key, auto member, const std::string& config) {
    auto limit = std::max(lowest_setting(desired.nodes, config), lowest_setting(actual.brokers, config));
    for (const auto& [name, actor] : desired.actors)
      if (limit && actor.is_queue() && actor.*member > *limit)
        found.push_back({"actor", name, key,
                         "queue '" + name + "' has " + key + " = " + std::to_string(std::int64_t{actor.*member}),
                         "the brokers allow " + std::to_string(*limit) + "; lower it, or raise " + config});
  };
  check("instances", &metadata::actor_definition::instances, "group.share.max.size");
  check("max_attempts", &metadata::actor_definition::max_attempts, "group.share.max.delivery.count.limit");
  return found;
}

} // namespace troupe::topology
