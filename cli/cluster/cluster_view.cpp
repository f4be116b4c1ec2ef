#include "cli/cluster/cluster_view.hpp"

#include "actors/admin_client/placement_admin.hpp"
#include "cli/cluster/move_text.hpp"
#include "cli/common/json.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"
#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

std::string names_of(const std::vector<operations::quorum_member>& members) {
  return members.empty() ? "none" : strings::join(members, ", ", &operations::quorum_member::id);
}

std::string quorum_text(const operations::cluster_view& view) {
  if (!view.quorum)
    return "unknown: " + view.quorum_missing;
  auto& quorum = *view.quorum;
  return "leader " + (quorum.leader < 0 ? std::string{"none"} : std::to_string(quorum.leader)) + ", term "
         + std::to_string(quorum.term) + ", voters " + names_of(quorum.voters) + ", observers "
         + names_of(quorum.observers);
}

std::string tally_text(const operations::partition_tally& tally) {
  if (tally.count == 0)
    return "none";
  auto text =
      operations::with_commas(static_cast<std::uint64_t>(tally.count)) + ": " + strings::join(tally.examples, ", ");
  return static_cast<std::size_t>(tally.count) > tally.examples.size() ? text + ", ..." : text;
}

json voter_json(const operations::quorum_member& member) {
  return {{"node", member.id}, {"end_offset", member.end_offset}, {"caught_up_ms_ago", member.caught_up_ms_ago}};
}

json tally_json(const operations::partition_tally& tally) {
  return {{"count", tally.count}, {"examples", tally.examples}};
}

json broker_json(const operations::broker_row& broker) {
  json line{{"node", broker.id}, {"host", broker.host}, {"port", broker.port}};
  if (broker.rack)
    line["rack"] = *broker.rack;
  line.update({{"fenced", broker.is_fenced},
               {"leads", broker.leads},
               {"replicas", broker.replicas},
               {"lagging", broker.lagging}});
  if (!broker.sickness.empty())
    line["sickness"] = {{"cause", broker.sickness_cause}, {"message", broker.sickness}};
  return line;
}

std::string broker_text(const operations::broker_row& broker) {
  auto text = to_string(config::address{broker.host, static_cast<std::uint16_t>(broker.port)})
              + (broker.rack ? "  rack " + *broker.rack : "") + (broker.is_fenced ? "  fenced" : "  active")
              + "  leads " + std::to_string(broker.leads) + ", replicas " + std::to_string(broker.replicas);
  return broker.lagging == 0 ? text : text + ", out of sync " + std::to_string(broker.lagging);
}

std::string drain_text(const operations::cluster_view& view, const operations::broker_row& broker) {
  if (!view.balancer
      || std::ranges::count(view.balancer->drained, broker.id, &wire::move_report::drained_broker::node) == 0)
    return {};
  return broker.replicas > 0 ? ", draining" : ", drained";
}

} // namespace

bool is_led(const operations::cluster_view& view) {
  return view.controller >= 0 && view.leaderless.count == 0 && (!view.quorum || view.quorum->leader >= 0);
}

std::string view_as_text(const operations::cluster_view& view) {
  text_table table;
  table.row({"cluster", view.cluster_id});
  table.row({"controller", view.controller < 0 ? "none" : std::to_string(view.controller)});
  table.row({"quorum", quorum_text(view)});
  if (view.controller < 0)
    table.row({"note", "without a controller, the brokers and partitions below are the last known state"});
  for (auto& broker : view.brokers) {
    table.row({"broker " + std::to_string(broker.id), broker_text(broker) + drain_text(view, broker)});
    if (!broker.sickness.empty())
      table.row({"", "sick: " + broker.sickness});
  }
  table.row({"partitions", operations::with_commas(static_cast<std::uint64_t>(view.partitions)) + " of "
                               + operations::with_commas(static_cast<std::uint64_t>(view.topics)) + " topics"});
  table.row({"  leaderless", tally_text(view.leaderless)});
  table.row({"  under min.insync.replicas", tally_text(view.under_min_isr)});
  table.row({"  under-replicated", tally_text(view.under_replicated)});
  if (view.balancer)
    table.row({"balancer", balancer_summary(*view.balancer)});
  return table.str();
}

std::string view_as_json(const operations::cluster_view& view) {
  json line{{"cluster", view.cluster_id}, {"led", is_led(view)}, {"controller", view.controller}};
  if (view.quorum)
    line["quorum"] = {{"leader", view.quorum->leader},
                      {"term", view.quorum->term},
                      {"committed", view.quorum->committed},
                      {"voters", json_array(view.quorum->voters, voter_json)},
                      {"observers", json_array(view.quorum->observers, voter_json)}};
  line.update({{"brokers", json_array(view.brokers, broker_json)},
               {"topics", view.topics},
               {"partitions", view.partitions},
               {"leaderless", tally_json(view.leaderless)},
               {"under_min_isr", tally_json(view.under_min_isr)},
               {"under_replicated", tally_json(view.under_replicated)}});
  if (view.balancer)
    line["balancer"] = admin_requests::move_report_json<json>(*view.balancer);
  return dump(line);
}

} // namespace troupe::command
