#include "actors/operations/replica_logs.hpp"

#include "runtime/wire/describe_log_dirs.hpp"

namespace troupe::operations {

namespace {

storage::log_outline outline_of(const wire::describe_log_dirs_response::describe_log_dirs_partition& described) {
  storage::log_outline log{offset{described.log_start_offset}, offset{described.log_end_offset}};
  for (const auto& [epoch, start] : described.epochs)
    log.epochs.push_back({leader_epoch{epoch}, offset{start}});
  return log;
}

} // namespace

replica_logs describe_replica_logs(admin_client& admin, const admin_client::partitions_by_topic& partitions) {
  wire::describe_log_dirs_request request;
  request.include_logs = true;
  auto& topics = request.topics.emplace();
  for (const auto& [topic, numbers] : partitions) {
    topics.push_back({topic, {}});
    for (auto number : numbers)
      topics.back().partitions.push_back(number.value());
  }
  replica_logs logs;
  for (auto broker : admin.live_brokers().value_or(admin_client::broker_ids{}))
    if (auto response = admin.call_broker<wire::describe_log_dirs_response>(broker, request))
      for (const auto& directory : response->results)
        for (const auto& topic : directory.topics)
          for (const auto& one : topic.partitions)
            if (one.has_log)
              logs[{topic.name, partition_id{one.partition_index}, broker}] = outline_of(one);
  return logs;
}

std::string offsets_text(offset from, offset end) {
  return from < end ? std::to_string(from.value()) + " to " + std::to_string(end.value() - 1) : "none";
}

} // namespace troupe::operations
