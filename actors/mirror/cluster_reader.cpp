#include "actors/mirror/cluster_reader.hpp"

#include "runtime/base/list_offset.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/client/fetched_offsets.hpp"
#include "runtime/wire/list_groups.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "runtime/wire/share_group_offsets.hpp"

namespace troupe::mirror {

namespace {

void take_group_error(surveyed_group& group, const error& why) {
  group.is_read = why == errc::none || why == errc::group_not_found;
  if (!group.is_read)
    group.failure = why;
}

void take_offset(surveyed_group& group, const named_partition& partition, std::int16_t error_code, group_offset found) {
  if (auto why = client::broker_error(error_code); why == errc::unstable_offset_commit)
    group.unreadable[partition] = {why.code, "a transaction that commits some of them is open"};
  else if (why != errc::none && why != errc::group_not_found)
    group.unreadable[partition] = why;
  else if (why == errc::none && found.at >= offset{0})
    group.offsets[partition] = std::move(found);
}

void take_offsets(surveyed_group& group, const client::fetched_offsets& fetched) {
  take_group_error(group, client::broker_error(fetched.error_code));
  for (const auto& [where, error_code] : fetched.errors)
    take_offset(group, {where.topic, where.partition}, error_code, {});
  for (const auto& [where, committed] : fetched.offsets)
    group.offsets[{where.topic, where.partition}] = {committed.next, committed.metadata};
}

} // namespace

void cluster_reader::read_groups(node_id broker, const metadata::name_filter& filter, std::size_t per_request,
                                 group_table& into) const {
  auto failed = std::bind_front(problem, "list the groups of broker " + std::to_string(broker.value()));
  auto to = client::destination::broker(broker);
  auto take = [=, *this, &into](const wire::list_groups_response& response) {
    if (response.error_code != 0)
      failed(client::broker_error(response.error_code));
    std::vector<std::string> batch;
    for (const auto& one : response.groups) {
      if (!filter.matches(one.group_id))
        continue;
      auto& group = into[one.group_id];
      group.is_share_group = one.protocol_type == "share";
      group.has_members = one.group_state != "Empty" && one.group_state != "Dead";
      if (group.is_share_group)
        read_share_offsets(to, one.group_id, into);
      else
        batch.push_back(one.group_id);
      if (batch.size() == per_request)
        read_offsets(to, std::exchange(batch, {}), into);
    }
    if (!batch.empty())
      read_offsets(to, batch, into);
  };
  stage.ask<wire::list_groups_response>(cluster, to, wire::list_groups_request{}, take, failed);
}

void cluster_reader::read_group(const std::string& name, group_table& into) const {
  if (auto to = client::destination::group_coordinator(name); into.at(name).is_share_group)
    read_share_offsets(to, name, into);
  else
    read_offsets(to, {name}, into);
}

void cluster_reader::read_offsets(const client::destination& to, const std::vector<std::string>& groups,
                                  group_table& into) const {
  auto take = [groups, &into](const wire::offset_fetch_response& response) {
    for (const auto& one : client::offsets_in(response))
      if (auto group = into.find(response.groups.empty() ? groups.front() : one.group); group != into.end())
        take_offsets(group->second, one);
  };
  auto failed = [groups, &into](const error& why) {
    for (const auto& group : groups)
      take_group_error(into[group], why);
  };
  stage.ask<wire::offset_fetch_response>(cluster, to, client::fetch_all_offsets(groups, true), take, failed,
                                         client::offsets_by_name_version);
}

void cluster_reader::read_share_offsets(const client::destination& to, const std::string& name,
                                        group_table& into) const {
  auto& group = into[name];
  auto take = [&group](const wire::describe_share_group_offsets_response& response) {
    for (const auto& described : response.groups) {
      take_group_error(group, client::broker_error(described.error_code));
      for (const auto& topic : described.topics)
        for (const auto& one : topic.partitions)
          take_offset(group, {topic.topic_name, partition_id{one.partition_index}}, one.error_code,
                      {offset{one.start_offset}});
    }
  };
  stage.ask<wire::describe_share_group_offsets_response>(cluster, to,
                                                         wire::describe_share_group_offsets_request{{{name, {}}}}, take,
                                                         [&group](const error& why) { take_group_error(group, why); });
}

void cluster_reader::read_bounds(const partitions_by_broker& partitions, bound which, offset_table& into) const {
  for (const auto& [broker, names] : partitions) {
    wire::list_offsets_request request;
    request.isolation_level = which == bound::stable ? 1 : 0;
    for (const auto& [topic, partition] : names) {
      if (request.topics.empty() || request.topics.back().name != topic)
        request.topics.push_back({topic, {}});
      request.topics.back().partitions.push_back(
          {partition.value(), -1, which == bound::start ? list_offset::earliest : list_offset::latest});
    }
    auto take = [&into](const wire::list_offsets_response& response) {
      for (const auto& topic : response.topics)
        for (const auto& one : topic.partitions)
          if (one.error_code == 0 && one.offset >= 0)
            into[{topic.name, partition_id{one.partition_index}}] = offset{one.offset};
    };
    stage.ask<wire::list_offsets_response>(
        cluster, client::destination::broker(broker), request, take,
        std::bind_front(problem, "read the log offsets of broker " + std::to_string(broker.value())));
  }
}

} // namespace troupe::mirror
