#include "actors/operations/waiting_partitions.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <set>

namespace troupe::operations {

namespace {

constexpr std::int64_t waiting_quorum_timeout_ms = 1'000;

std::string brokers_text(const std::vector<std::int32_t>& ids) {
  return (ids.size() == 1 ? "broker " : "brokers ") + strings::join(ids, ",");
}

bool follows_quorum(const admin_client::quorum_info& quorum, std::int32_t node) {
  constexpr std::int64_t silence_max_ms = 1'000;
  auto members = quorum.voters;
  members.insert(members.end(), quorum.observers.begin(), quorum.observers.end());
  auto found = std::ranges::find(members, node, &admin_client::quorum_member::id);
  return found != members.end() && std::ranges::all_of(members, [&](const auto& other) {
           return other.caught_up_at_ms - found->caught_up_at_ms < silence_max_ms;
         });
}

} // namespace

std::string why_waiting(const wire::describe_topic_partitions_response::partition& partition, const std::string& topic,
                        const admin_client::cluster_info& cluster, const result<admin_client::quorum_info>& quorum) {
  if (!quorum && admin_requests::is_unavailable(quorum.error()))
    return "waits for the active controller, which does not respond: check the controllers and the network first";
  auto election = "`troupe cluster elect-leaders " + printable(topic) + " --unclean`";
  auto complete = partition.isr_nodes;
  for (auto id : partition.eligible_leader_replicas.value_or(std::vector<std::int32_t>{}))
    complete.push_back(id);
  for (auto id : complete)
    if (std::ranges::count(cluster.brokers, id, &admin_client::broker_info::id) == 0
        && (!quorum || follows_quorum(*quorum, id)))
      return "has all its records on " + brokers_text({id})
             + ", which does not offer the listener that this client uses: add that listener to it";
  std::string remedy = "start ";
  for (auto id : complete) {
    auto listed = std::ranges::find(cluster.brokers, id, &admin_client::broker_info::id);
    const auto is_active = listed != cluster.brokers.end() && !listed->is_fenced;
    if (is_active && std::ranges::count(partition.offline_replicas, id) > 0)
      remedy = "repair the data directory of ";
    else if (is_active)
      return "has all its records on " + brokers_text({id}) + ", which is running: wait, or see its log";
  }
  if (!complete.empty())
    return "waits for a replica with all acknowledged records: " + remedy + (complete.size() > 1 ? "one of " : "")
           + brokers_text(complete)
           + (partition.offline_replicas.size() < partition.replica_nodes.size()
                  ? "; only if that data is lost for good, accept a loss with " + election
                  : "");
  auto missing =
      partition.offline_replicas.empty() ? "" : " (missing: " + brokers_text(partition.offline_replicas) + ')';
  return "has no replica that is sure to have all acknowledged records. If they lost only write caches, the longest "
         "log leads when all replicas are back"
         + missing + " or unclean_recovery_timeout_ms has passed. Otherwise accept the loss with " + election;
}

std::map<partition_id, std::string> explain_waiting(admin_client& client, const std::string& topic) {
  std::map<partition_id, std::string> reasons;
  const auto cluster = client.describe_cluster();
  if (!cluster)
    return reasons;
  const auto quorum = admin_client{client.access(), {.timeout_ms = waiting_quorum_timeout_ms}}.describe_quorum();
  wire::describe_topic_partitions_request request;
  request.topics = {{topic}};
  do {
    auto page = client.call_broker<wire::describe_topic_partitions_response>(admin_client::any_broker, request);
    if (!page || page->topics.empty() || page->topics.front().partitions.empty())
      break;
    for (const auto& partition : page->topics.front().partitions)
      if (partition.leader_id < 0)
        reasons[partition_id{partition.partition_index}] = why_waiting(partition, topic, *cluster, quorum);
    request.cursor = page->next_cursor;
  } while (request.cursor);
  return reasons;
}

std::vector<std::string> explain_examples(admin_client& client, const std::vector<std::string>& examples) {
  std::set<std::string> topics;
  for (const auto& example : examples)
    topics.insert(example.substr(0, example.rfind('/')));
  std::vector<std::string> lines;
  for (const auto& topic : topics) {
    std::map<std::string, std::vector<partition_id>> by_reason;
    for (const auto& [partition, reason] : explain_waiting(client, topic))
      by_reason[reason].push_back(partition);
    for (const auto& [reason, partitions] : by_reason)
      lines.push_back(printable(topic) + '/' + std::to_string(partitions.front().value())
                      + (partitions.size() > 1 ? " (and " + std::to_string(partitions.size() - 1) + " more) " : " ")
                      + reason);
  }
  return lines;
}

} // namespace troupe::operations
