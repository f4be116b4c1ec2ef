// The admin client's calls about the offsets of partitions.
#include "actors/admin_client/routing.hpp"
#include "runtime/wire/delete_records.hpp"
#include "runtime/wire/list_offsets.hpp"

namespace troupe {

result<admin_client::partition_offsets> admin_client::list_offsets(const topic_info& topic, timestamp_ms time,
                                                                   bool read_committed) {
  partition_offsets found;
  auto send = [&](std::int32_t leader, const std::vector<std::int32_t>& partitions) -> result<void> {
    wire::list_offsets_request request{-1, read_committed, {{topic.name, {}}}, options_.wire_timeout_ms()};
    for (auto partition : partitions)
      request.topics.front().partitions.push_back({partition, -1, time.value()});
    auto response = call_broker<wire::list_offsets_response>(leader, request);
    if (!response)
      return fail(std::move(response));
    partition_offsets listed;
    for (const auto& entry : response->topics)
      for (const auto& partition : entry.partitions)
        listed[partition_id{partition.partition_index}] = offset{partition.offset};
    for (auto partition : partitions) {
      auto entry = listed.find(partition_id{partition});
      if (entry == listed.end())
        return fail(errc::malformed, "the ListOffsets response lacks partition " + std::to_string(partition));
      found[entry->first] = entry->second;
    }
    return first_partition_error(response->topics).transform_error([&](error what) {
      if (what.detail == wire::name(wire::error_code::offset_not_available))
        what.detail += ": a new leader of topic '" + topic.name
                       + "' does not know the high watermark until min.insync.replicas are in sync";
      return what;
    });
  };
  return admin_routing{*this}.to_leaders(topic, send).transform([&] { return std::move(found); });
}

result<admin_client::partition_offsets> admin_client::list_offsets(const std::string& topic, timestamp_ms time,
                                                                   bool read_committed) {
  return describe_topic(topic).and_then(
      [&](const topic_info& found) { return list_offsets(found, time, read_committed); });
}

result<std::vector<admin_client::deleted_records>> admin_client::delete_records(const std::string& topic,
                                                                                const partition_offsets& before) {
  std::vector<partition_id> wanted;
  for (const auto& entry : before)
    wanted.push_back(entry.first);
  std::vector<deleted_records> all;
  auto send = [&](std::int32_t leader, const std::vector<std::int32_t>& partitions) -> result<void> {
    wire::delete_records_request request{{{topic, {}}}, options_.wire_timeout_ms()};
    for (auto partition : partitions)
      request.topics.front().partitions.push_back({partition, before.at(partition_id{partition}).value()});
    auto response = call_broker<wire::delete_records_response>(leader, request);
    if (!response)
      return fail(std::move(response));
    std::vector<deleted_records> these;
    for (const auto& entry : response->topics)
      for (const auto& one : entry.partitions) {
        if (one.error_code == wire::number(wire::error_code::not_leader_or_follower))
          return retriable_result(one.error_code);
        std::optional<std::string> why;
        if (one.error_code == wire::number(wire::error_code::policy_violation))
          why = "the topic is compacted, or is a read-only mirror";
        else if (one.error_code == wire::number(wire::error_code::topic_authorization_failed))
          why = "this needs Delete on the topic";
        these.push_back({make_outcome(topic, one.error_code, why, one.partition_index), offset{one.low_watermark}});
      }
    all.insert(all.end(), these.begin(), these.end());
    return {};
  };
  return admin_routing{*this}.to_leaders(topic, wanted, send).transform([&] { return std::move(all); });
}

} // namespace troupe
