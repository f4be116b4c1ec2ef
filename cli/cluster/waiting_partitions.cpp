#include "cli/cluster/waiting_partitions.hpp"

#include "cli/common/node_list_text.hpp"
#include "runtime/base/text.hpp"
#include "runtime/wire/describe_topic_partitions.hpp"

namespace troupe::command {

namespace {

std::string brokers_text(const std::vector<std::int32_t>& ids) {
  return (ids.size() == 1 ? "broker " : "brokers ") + node_list_text(ids);
}

std::string why_waiting(const wire::describe_topic_partitions_response::partition& partition,
                        const std::string& topic) {
  auto election = "`troupe cluster elect-leaders " + printable(topic) + " --unclean`";
  auto complete = partition.isr_nodes;
  for (auto id : partition.eligible_leader_replicas.value_or(std::vector<std::int32_t>{}))
    complete.push_back(id);
  if (!complete.empty())
    return "waits for a replica with all acknowledged records: start "
           + std::string{complete.size() > 1 ? "one of " : ""} + brokers_text(complete) + ", or accept a loss with "
           + election;
  auto missing =
      partition.offline_replicas.empty() ? "" : " (missing: " + brokers_text(partition.offline_replicas) + ')';
  return "has no replica that is sure to have all acknowledged records. If they lost only write caches, the longest "
         "log leads when all replicas are back"
         + missing + " or unclean_recovery_timeout_ms has passed. Otherwise accept the loss with " + election;
}

} // namespace

std::map<partition_id, std::string> explain_waiting(admin_client& client, const std::string& topic) {
  std::map<partition_id, std::string> reasons;
  wire::describe_topic_partitions_request request;
  request.topics = {{topic}};
  do {
    auto page = client.call_broker<wire::describe_topic_partitions_response>(admin_client::any_broker, request);
    if (!page || page->topics.empty() || page->topics.front().partitions.empty())
      break;
    for (const auto& partition : page->topics.front().partitions)
      if (partition.leader_id < 0)
        reasons[partition_id{partition.partition_index}] = why_waiting(partition, topic);
    request.cursor = page->next_cursor;
  } while (request.cursor);
  return reasons;
}

} // namespace troupe::command
