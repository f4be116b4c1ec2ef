#include "cli/recover/recovery_report.hpp"

#include "cli/common/node_list_text.hpp"
#include "cli/common/text_table.hpp"

#include <algorithm>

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

std::string risk_table(const std::vector<recovery::partition_at_risk>& at_risk) {
  text_table table;
  table.row({"PARTITION", "REPLICA HERE", "COMPLETE ON"});
  for (std::size_t i = 0; i < std::min(at_risk.size(), risk_rows_max); ++i) {
    const auto& one = at_risk[i];
    table.row({one.topic + '/' + std::to_string(one.partition.value()), one.has_replica ? "incomplete" : "none",
               one.complete_on.empty() ? "-" : node_list_text(node_numbers(one.complete_on))});
  }
  auto text = table.str("    ");
  if (at_risk.size() > risk_rows_max)
    text += "    and " + std::to_string(at_risk.size() - risk_rows_max) + " more; --json lists all\n";
  return text;
}

} // namespace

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
  auto text = table.str() + "\nWhat may be lost:\n  - Changes to topics, configs, users and ACLs after index " + index
              + ".\n    If several nodes survive, recover the one with the highest term, then the highest index.\n"
                "  - Records that were written after this node lost contact with the cluster.\n";
  auto at_risk = recovery::partitions_at_risk(*plan.image, survivor);
  if (at_risk.empty())
    return text + "Every partition had a complete replica on this node at that time.\n";
  return text + "  - Records of " + std::to_string(at_risk.size())
         + " partition(s) without a complete replica here, unless a broker that has one rejoins:\n"
         + risk_table(at_risk);
}

std::string risks_text(const recovery::rejoin_plan& plan) {
  auto text = "The cluster was recovered from node " + std::to_string(plan.lineage.survivor.value())
              + ". Rejoining discards this node's metadata log and keeps its replicas.\n\nWhat may be lost:\n"
                "  - Records that the recovered cluster's partition leaders do not have.\n";
  if (plan.lost_entries > 0)
    text += "  - " + std::to_string(plan.lost_entries) + " metadata log entries that the survivor did not have.\n";
  if (!plan.lost_topics)
    return text + "  - Replicas of topics that the recovered cluster does not know.\n";
  for (const auto& topic : *plan.lost_topics)
    text += "  - All records of topic " + topic + ", which the recovered cluster does not know.\n";
  return text;
}

std::vector<std::string> next_steps(const recovery::recovery_plan& plan) {
  auto survivor = plan.lineage.survivor;
  auto self = std::to_string(survivor.value());
  auto others = controllers_of(plan);
  auto was_controller = std::erase(others, survivor.value()) > 0;
  std::vector<std::string> steps{
      "Start this node first. It is the only voter now.",
      "Start each other node that has kept its data. It exits as fenced: run `troupe recover "
      "FILE --name NODE --rejoin` there, and start it again.",
      "Start the lost nodes with empty data directories."};
  if (!others.empty())
    steps.push_back("Wait until `troupe cluster status` lists " + node_list_text(others)
                    + " as voters again. Use `troupe cluster remove-controller ID` for any that will not return.");
  if (!was_controller && !others.empty())
    steps.push_back("Then run `troupe cluster remove-controller " + self
                    + "`, since this node was not a voter before.");
  if (!recovery::partitions_at_risk(*plan.image, survivor).empty())
    steps.emplace_back("For partitions that still have no leader, accept the loss with `troupe cluster elect-leaders "
                       "TOPIC --unclean`.");
  return steps;
}

std::vector<std::string> next_steps(const recovery::rejoin_plan&) {
  return {"Start this node. If it was a controller, it votes again once it has caught up."};
}

json plan_as_json(const recovery::recovery_plan& plan) {
  auto risk_as_json = [](const recovery::partition_at_risk& one) {
    return json{{"topic", one.topic},
                {"partition", one.partition.value()},
                {"has_replica", one.has_replica},
                {"complete_on", node_numbers(one.complete_on)}};
  };
  return {{"cluster", plan.lineage.cluster_id},
          {"survivor", plan.lineage.survivor.value()},
          {"controllers", controllers_of(plan)},
          {"last_term", plan.last.term.value()},
          {"last_index", plan.last.index.value()},
          {"topics", plan.image->topic_count()},
          {"partitions", plan.image->partition_count()},
          {"at_risk", json_array(recovery::partitions_at_risk(*plan.image, plan.lineage.survivor), risk_as_json)}};
}

json plan_as_json(const recovery::rejoin_plan& plan) {
  return {{"cluster", plan.lineage.cluster_id},
          {"survivor", plan.lineage.survivor.value()},
          {"lost_entries", plan.lost_entries},
          {"lost_topics", plan.lost_topics ? json(*plan.lost_topics) : json{}}};
}

} // namespace troupe::command
