#include "cli/recover/recovery_report.hpp"

#include "cli/common/node_list_text.hpp"
#include "cli/common/text_table.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <algorithm>
#include <ranges>

#include <boost/core/demangle.hpp>

namespace troupe::command {

namespace {

constexpr std::size_t risk_rows_max = 20;

std::vector<std::int32_t> node_numbers(const std::vector<node_id>& nodes) {
  std::vector<std::int32_t> numbers;
  for (auto node : nodes)
    numbers.push_back(node.value());
  return numbers;
}

/// Including those that wait to vote again.
std::vector<std::int32_t> controllers_of(const recovery::recovery_plan& plan) {
  auto all = node_numbers(plan.members.awaited);
  for (const auto& voter : plan.members.voters)
    all.push_back(voter.node.value());
  std::ranges::sort(all);
  return all;
}

std::string more_rows_text(std::size_t count) {
  return count > risk_rows_max ? "    and " + std::to_string(count - risk_rows_max) + " more; --json lists all\n" : "";
}

std::string risk_table(const std::vector<recovery::partition_at_risk>& at_risk, const std::string& where) {
  text_table table;
  table.row({"PARTITION", where, "COMPLETE ON"});
  for (std::size_t i = 0; i < std::min(at_risk.size(), risk_rows_max); ++i) {
    const auto& one = at_risk[i];
    table.row({one.topic + '/' + std::to_string(one.partition.value()), one.has_replica ? "incomplete" : "none",
               one.complete_on.empty() ? "-" : node_list_text(node_numbers(one.complete_on))});
  }
  return table.str("    ") + more_rows_text(at_risk.size());
}

std::string lost_metadata_text(const metadata::metadata_image& image) {
  std::string text =
      "  - Topics that were created since, with their records and their groups' offsets. Deleted ones return.\n"
      "  - Group offsets and transactions since. A group whose offsets are newer than the records skips new ones.\n";
  if (image.find_topic(metadata::schemas_topic_name))
    text += "  - Schemas that were registered since. The registry skips ids, so that theirs are not used again.\n";
  for (const auto& [name, link] : image.links())
    if (!link->is_promoted)
      text += "  - A promotion or failover of link " + name
              + " since: its topics are mirrors again. In that case, run\n"
                "    `troupe link failover "
              + name + "` as soon as the node is up.\n";
  return text;
}

json risk_as_json(const recovery::partition_at_risk& one) {
  return {{"topic", one.topic},
          {"partition", one.partition.value()},
          {"has_replica", one.has_replica},
          {"complete_on", node_numbers(one.complete_on)}};
}

std::string deletions_text(const replica_changes& changes) {
  auto directories = strings::join(changes.directories, ",", printable);
  auto advice = "The node sets them aside for a day. To keep a copy for longer, save " + directories
                + " first. `troupe log dump DIR --topic-partition=ID --records`\n"
                  "prints a partition's records from it, and the newest ones with --journal.\n";
  if (!changes.deleted)
    return "  - Replicas that the recovered cluster does not assign to this node, which may be the last copies. To "
           "list\n"
           "    them, run this command while a broker of that cluster responds.\n"
           + advice;
  if (changes.deleted->empty())
    return "This node deletes none of its replicas.\n";
  text_table table;
  table.row({"PARTITION", "ID"});
  for (const auto& [name, topic] : *changes.deleted | std::views::take(risk_rows_max))
    table.row({(topic.empty() ? "(unknown)" : topic) + '/' + std::to_string(name.partition.value()), name.to_string()});
  return "This node deletes these replicas, which may be the last copies, since the recovered cluster does not assign\n"
         "them to it:\n"
         + table.str("    ") + more_rows_text(changes.deleted->size()) + advice;
}

/// Its type and its subject. Values may be secret.
template <class Record>
std::string metadata_record_text(const Record& one, const metadata::metadata_image& image) {
  auto text = boost::core::demangle(typeid(one).name());
  text.erase(0, text.rfind(':') + 1);
  if constexpr (requires { one.topic.to_string(); }) {
    const auto* topic = image.find_topic(one.topic);
    text += ' ' + (topic ? topic->name : one.topic.to_string());
  }
  if constexpr (requires { one.partition.value(); })
    text += '/' + std::to_string(one.partition.value());
  if constexpr (requires { one.node.value(); })
    text += " of node " + std::to_string(one.node.value());
  if constexpr (requires { one.name.c_str(); })
    text += ' ' + one.name;
  if constexpr (requires { one.key.c_str(); })
    text += ' ' + one.key;
  return text;
}

std::vector<std::string> dropped_records(const raft::entry& entry, const metadata::metadata_image& image) {
  auto records = metadata::decode(entry.payload.view());
  if (!records)
    return {"unreadable: " + records.error().message()};
  std::vector<std::string> all;
  for (const auto& record : *records)
    all.push_back(std::visit([&](const auto& one) { return metadata_record_text(one, image); }, record));
  return all;
}

std::string dropped_text(const recovery::recovery_plan& plan) {
  text_table table;
  table.row({"ENTRY", "RECORD"});
  std::size_t count = 0;
  for (const auto& entry : plan.dropped->entries)
    for (const auto& record : dropped_records(entry, *plan.image))
      if (++count <= risk_rows_max)
        table.row({std::to_string(entry.at.index.value()), record});
  return "\nThe next entry cannot be applied: " + printable(plan.dropped->cause) + "\nThe log is copied to "
         + printable(plan.saved_log()) + ", and these changes are dropped:\n" + table.str("    ")
         + more_rows_text(count)
         + "If every controller reports this entry, they never took effect. No record is lost if all other nodes "
           "rejoin.\n";
}

json dropped_as_json(const recovery::recovery_plan& plan) {
  auto as_json = [&](const raft::entry& entry) {
    return json{{"index", entry.at.index.value()}, {"records", dropped_records(entry, *plan.image)}};
  };
  return {{"cause", plan.dropped->cause},
          {"copy", plan.saved_log()},
          {"entries", json_array(plan.dropped->entries, as_json)}};
}

} // namespace

std::string changes_text(const replica_changes& changes) {
  if (changes.moved_away.empty())
    return deletions_text(changes);
  return deletions_text(changes)
         + "These partitions have moved away from this node since. Those with other replicas wait for the nodes that "
           "have\ntheir records, or for an unclean election:\n"
         + risk_table(changes.moved_away, "REPLICA HERE");
}

json changes_as_json(const replica_changes& changes) {
  auto as_json = [](const auto& one) {
    return json{{"topic", one.second}, {"partition", one.first.partition.value()}, {"id", one.first.to_string()}};
  };
  return {{"deleted_replicas", changes.deleted ? json_array(*changes.deleted, as_json) : json{}},
          {"moved_away", json_array(changes.moved_away, risk_as_json)}};
}

std::string risks_text(const recovery::recovery_plan& plan) {
  auto survivor = plan.lineage.survivor;
  auto index = std::to_string(plan.last.index.value());
  text_table table;
  table.row({"cluster", plan.lineage.cluster_id});
  table.row({"survivor", "node " + std::to_string(survivor.value())
                             + (plan.members.has(survivor) ? ", a voter" : ", an observer")});
  table.row({"controllers", node_list_text(controllers_of(plan))});
  table.row({"metadata log", "ends at term " + std::to_string(plan.last.term.value()) + ", index " + index});
  table.row({"topics", std::to_string(plan.image->topic_count()) + ", with "
                           + std::to_string(plan.image->partition_count()) + " partition(s)"});
  if (plan.dropped)
    return table.str() + dropped_text(plan);
  auto text =
      table.str()
      + "\nWhat may be lost:\n  - Changes to topics, configs, users, ACLs, quotas, actors and links after index "
      + index
      + ".\n    If several nodes survive, recover the one with the highest term, then the highest index.\n"
        "  - Records that were written after this node lost contact with the cluster, or after its copy was made,\n"
        "    unless the object store has them. `troupe tier verify` then names those that are not served again.\n"
      + lost_metadata_text(*plan.image);
  if (plan.members.voters.size() > 1)
    text +=
        "  - Everything newer on the other controllers, if they are running and this host merely cannot reach them.\n"
        "    The recovery would stop them. Check with `troupe status` from another host first.\n";
  auto at_risk = recovery::partitions_at_risk(*plan.image, survivor);
  if (at_risk.empty())
    return text + "Every partition had a complete replica on this node at that time.\n";
  return text + "  - Records of " + std::to_string(at_risk.size())
         + " partition(s) without a complete replica here, unless a broker that has one rejoins:\n"
         + risk_table(at_risk, "REPLICA HERE");
}

std::string risks_text(const recovery::rejoin_plan& plan) {
  auto text =
      "The cluster was recovered from node " + std::to_string(plan.lineage.survivor.value())
      + ". Rejoining discards this node's metadata log and keeps its replicas.\n\nWhat may be lost:\n"
        "  - Records that the recovered cluster's partition leaders do not have. This node sets them aside for a "
        "day,\n"
        "    if its disk has room.\n";
  if (plan.lost_entries > 0)
    text += "  - " + std::to_string(plan.lost_entries) + " metadata log entries that the survivor did not have.\n";
  for (const auto& topic : plan.lost_topics.value_or(std::vector<std::string>{}))
    text +=
        "  - All records of topic " + topic + ", which the recovered cluster does not know, and its groups' offsets.\n";
  auto missed = recovery::partitions_at_risk(*plan.own, plan.lineage.survivor);
  std::erase_if(missed, [](const auto& one) { return !one.has_replica; });
  if (plan.lost_entries > 0 && !missed.empty())
    text += "  - The newest records of these partitions, which went on without the survivor, if it leads them now:\n"
            + risk_table(missed, "ON SURVIVOR");
  return text;
}

std::vector<std::string> next_steps(const recovery::recovery_plan& plan) {
  auto survivor = plan.lineage.survivor;
  auto self = std::to_string(survivor.value());
  auto others = controllers_of(plan);
  auto was_controller = std::erase(others, survivor.value()) > 0;
  const std::string restart_clients = "Restart the clients, which may hold offsets and schemas that were lost.";
  if (others.empty() && plan.image->broker_count() <= 1)
    return plan.dropped ? std::vector<std::string>{"Start this node."}
                        : std::vector<std::string>{"Start this node.", restart_clients};
  std::vector<std::string> steps{
      "Start this node first. It is the only voter now.",
      "Start each other node that has kept its data. It exits as fenced: run `troupe recover "
      "FILE --name NODE --rejoin` there, and start it again."};
  if (!plan.dropped)
    steps.emplace_back("Start the lost nodes with empty data directories.");
  if (!others.empty())
    steps.push_back("Wait until `troupe cluster status` lists " + node_list_text(others)
                    + " as voters again. Use `troupe cluster remove-controller ID` for any that will not return.");
  if (!was_controller && !others.empty())
    steps.push_back("Then run `troupe cluster remove-controller " + self
                    + "`, since this node was not a voter before.");
  if (plan.dropped)
    return steps;
  if (!recovery::partitions_at_risk(*plan.image, survivor).empty())
    steps.emplace_back("For partitions that still have no leader, accept the loss with `troupe cluster elect-leaders "
                       "TOPIC --unclean`; --dry-run shows it first.");
  steps.push_back(restart_clients);
  return steps;
}

std::vector<std::string> next_steps(const recovery::rejoin_plan&) {
  return {"Start this node. If it was a controller, it votes again once it has caught up."};
}

json plan_as_json(const recovery::recovery_plan& plan) {
  return {{"cluster", plan.lineage.cluster_id},
          {"survivor", plan.lineage.survivor.value()},
          {"controllers", controllers_of(plan)},
          {"last_term", plan.last.term.value()},
          {"last_index", plan.last.index.value()},
          {"topics", plan.image->topic_count()},
          {"partitions", plan.image->partition_count()},
          {"dropped", plan.dropped ? dropped_as_json(plan) : json{}},
          {"at_risk", json_array(recovery::partitions_at_risk(*plan.image, plan.lineage.survivor), risk_as_json)}};
}

json plan_as_json(const recovery::rejoin_plan& plan) {
  return {{"cluster", plan.lineage.cluster_id},
          {"survivor", plan.lineage.survivor.value()},
          {"lost_entries", plan.lost_entries},
          {"lost_topics", plan.lost_topics ? json(*plan.lost_topics) : json{}}};
}

} // namespace troupe::command
