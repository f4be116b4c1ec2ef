// The admin client's group calls.
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/routing.hpp"
#include "actors/admin_client/share_failures.hpp"
#include "actors/admin_client/share_progress.hpp"
#include "runtime/client/consumer_protocol.hpp"
#include "runtime/client/fetched_offsets.hpp"
#include "runtime/client/request_topics.hpp"
#include "runtime/wire/consumer_group_describe.hpp"
#include "runtime/wire/delete_groups.hpp"
#include "runtime/wire/describe_groups.hpp"
#include "runtime/wire/list_groups.hpp"
#include "runtime/wire/offset_commit.hpp"
#include "runtime/wire/offset_delete.hpp"
#include "runtime/wire/share_group.hpp"
#include "runtime/wire/share_group_offsets.hpp"
#include "runtime/wire/streams_group_describe.hpp"

namespace troupe {

namespace {

using client::offsets_by_name_version;

template <class Response, class Request, class Take>
result<void> call_group(admin_client& admin, const std::string& group, const Request& request, Take take,
                        wire::api_version max_version = INT16_MAX) {
  return admin_routing{admin}
      .to_coordinator<Response>(coordinator_type::group, group, request, take, max_version)
      .transform([](std::int32_t) {});
}

/// The coordinator would change the other partitions, and its error is retriable, so it would only come at the timeout.
template <class Topic>
result<void> check_partitions_exist(admin_client& admin, const std::vector<Topic>& topics,
                                    std::string Topic::*name_of = &Topic::name) {
  for (const auto& topic : topics) {
    std::vector<partition_id> numbers;
    numbers.reserve(topic.partitions.size());
    for (const auto& partition : topic.partitions)
      numbers.emplace_back(partition.partition_index);
    auto known = admin.describe_topic(std::invoke(name_of, topic)).and_then([&](const admin_client::topic_info& all) {
      return all.only(numbers);
    });
    if (!known)
      return fail(std::move(known));
  }
  return {};
}

admin_client::group_member to_group_member(const wire::describe_groups_response::described_group_member& from) {
  admin_client::group_member member{from.member_id, from.group_instance_id, from.client_id, from.client_host, {}};
  if (auto assigned = client::read_assignment(from.member_assignment.view()))
    for (const auto& one : assigned->partitions)
      member.assignment[one.topic].push_back(one.partition);
  return member;
}

template <class Member>
admin_client::group_member to_group_member(const Member& from) {
  admin_client::group_member member{from.member_id, {}, from.client_id, from.client_host, {}};
  if constexpr (requires { from.instance_id; })
    member.instance_id = from.instance_id;
  for (const auto& topic : from.assignment.topic_partitions)
    for (auto partition : topic.partitions)
      member.assignment[topic.topic_name].emplace_back(partition);
  return member;
}

/// A member's assignment is the input partitions of its active tasks.
std::vector<admin_client::group_member> members_of_group(admin_client& admin,
                                                         const wire::streams_described_group& group) {
  std::map<std::string, std::map<std::string, std::ptrdiff_t>> inputs; // partition counts by subtopology and topic
  if (!group.members.empty() && group.topology && group.topology->subtopologies)
    for (const auto& one : *group.topology->subtopologies)
      wire::for_each_input(one, [&](const std::string& name) {
        auto& size = inputs[one.subtopology_id][name] = INT32_MAX;
        if (one.source_topics.size() + one.repartition_source_topics.size()
            > 1) // it may have fewer partitions than there are tasks
          if (auto topic = admin.describe_topic(name))
            size = std::ssize(topic->partitions);
      });
  std::vector<admin_client::group_member> members;
  for (const auto& from : group.members) {
    members.push_back({from.member_id, from.instance_id, from.client_id, from.client_host, {}});
    for (const auto& tasks : from.assignment.active_tasks)
      for (const auto& [topic, size] : inputs[tasks.subtopology_id])
        for (auto partition : tasks.partitions)
          if (partition < size)
            members.back().assignment[topic].emplace_back(partition);
  }
  return members;
}

std::vector<admin_client::group_member> members_of_group(admin_client&, const auto& group) {
  std::vector<admin_client::group_member> members;
  for (const auto& member : group.members)
    members.push_back(to_group_member(member));
  return members;
}

template <class Response, class Request>
result<admin_client::group_info> describe_group_with(admin_client& admin, const std::string& group) {
  typename decltype(Response::groups)::value_type found;
  auto take = [&](const Response& response) {
    return only_entry_error(response.groups).and_then([&] {
      found = response.groups.front();
      auto is_unknown = found.group_state == "Dead"; // how DescribeGroups says it before version 6
      return is_unknown ? retriable_result(wire::number(wire::error_code::group_id_not_found)) : result<void>{};
    });
  };
  Request request;
  if constexpr (requires { request.group_ids; })
    request.group_ids = {group};
  else
    request.groups = {group};
  auto coordinator = admin_routing{admin}.to_coordinator<Response>(coordinator_type::group, group, request, take);
  if (!coordinator)
    return fail(std::move(coordinator));
  auto members = members_of_group(admin, found);
  if constexpr (Request::api == wire::api_key::describe_groups) {
    return admin_client::group_info{
        {group, found.group_state, found.protocol_type}, found.protocol_data, *coordinator, members};
  } else if constexpr (Request::api == wire::api_key::streams_group_describe) {
    return admin_client::group_info{{group, found.group_state, "streams", "streams"},
                                    found.assignor_name.value_or("sticky"),
                                    *coordinator,
                                    members};
  } else {
    const auto* type = Request::api == wire::api_key::share_group_describe ? "share" : "consumer";
    return admin_client::group_info{{group, found.group_state, type, type}, found.assignor_name, *coordinator, members};
  }
}

/// Keeps the broker's message, which tells a missing group from one of another type.
template <class Response>
result<void> share_change_result(const Response& response) {
  auto outcome = retriable_result(response.error_code, response.error_message);
  if (!outcome && outcome.error() == errc::not_found)
    outcome.error().detail = response.error_message.value_or("there is no such share group");
  return outcome;
}

} // namespace

result<std::vector<admin_client::group_listing>> admin_client::list_groups() {
  std::map<std::string, group_listing> found;
  auto take = [&](std::int32_t, const wire::list_groups_response& response) -> result<void> {
    for (const auto& group : response.groups)
      found[group.group_id] = {group.group_id, group.group_state, group.protocol_type,
                               group.group_type.empty() ? "classic" : group.group_type};
    return {};
  };
  return admin_routing{*this}
      .to_all_brokers<wire::list_groups_response>(wire::list_groups_request{}, take)
      .transform([&] { return sorted_values(std::move(found)); });
}

result<admin_client::group_info> admin_client::describe_group(const std::string& group) {
  auto found = describe_group_with<wire::describe_groups_response, wire::describe_groups_request>(*this, group);
  for (auto* describe :
       {&describe_group_with<wire::consumer_group_describe_response, wire::consumer_group_describe_request>,
        &describe_group_with<wire::share_group_describe_response, wire::share_group_describe_request>,
        &describe_group_with<wire::streams_group_describe_response, wire::streams_group_describe_request>})
    if (!found && found.error() == errc::not_found)
      if (auto other = describe(*this, group); other || other.error() != errc::unsupported_version)
        found = std::move(other);
  return found;
}

result<void> admin_client::delete_group(const std::string& group) {
  auto take = [](const wire::delete_groups_response& response) { return only_entry_error(response.results); };
  return call_group<wire::delete_groups_response>(*this, group, wire::delete_groups_request{{group}}, take);
}

result<client::offset_map> fetch_group_commits(admin_client& admin, const std::string& group, bool require_stable) {
  const auto request = client::fetch_all_offsets({group}, require_stable);
  client::offset_map found;
  auto take = [&](const wire::offset_fetch_response& response) {
    auto all = client::offsets_in(response);
    found = std::move(all.front().offsets);
    return retriable_result(all.front().first_error_code());
  };
  return call_group<wire::offset_fetch_response>(admin, group, request, take, offsets_by_name_version).transform([&] {
    return std::move(found);
  });
}

result<void> store_group_commits(admin_client& admin, const std::string& group, const client::offset_map& offsets) {
  wire::offset_commit_request request;
  request.group_id = group;
  client::add_offsets(request.topics, offsets);
  auto take = [](const wire::offset_commit_response& response) { return first_partition_error(response.topics); };
  if (auto known = check_partitions_exist(admin, request.topics); !known)
    return known;
  return call_group<wire::offset_commit_response>(admin, group, request, take, offsets_by_name_version);
}

result<void> store_group_commits(admin_client& admin, const std::string& group, const client::offset_map& offsets,
                                 const std::map<std::string, topic_id>& ids) {
  wire::offset_commit_request request;
  request.group_id = group;
  client::add_offsets(request.topics, offsets);
  for (auto& topic : request.topics)
    topic.topic_id = ids.at(topic.name);
  auto take = [](const wire::offset_commit_response& response) { return first_partition_error(response.topics); };
  return call_group<wire::offset_commit_response>(admin, group, request, take);
}

result<client::offset_map> fetch_group_commits(admin_client& admin, const std::string& group,
                                               const client::partition_set& partitions,
                                               const std::map<std::string, topic_id>& ids) {
  auto request = client::fetch_all_offsets({group}, false);
  auto& topics = request.groups.front().topics.emplace();
  for (const auto& [name, partition] : partitions) {
    auto& topic = client::topic_entry(topics, name);
    topic.topic_id = ids.at(name);
    topic.partition_indexes.push_back(partition.value());
  }
  client::offset_map found;
  auto take = [&](wire::offset_fetch_response response) {
    for (auto& one : response.groups)
      for (auto& topic : one.topics)
        if (const auto asked = std::ranges::find_if(topics, [&](auto& x) { return x.topic_id == topic.topic_id; });
            asked != topics.end())
          topic.name = asked->name;
    auto all = client::offsets_in(response);
    found = std::move(all.front().offsets);
    return retriable_result(all.front().first_error_code());
  };
  return call_group<wire::offset_fetch_response>(admin, group, request, take).transform([&] {
    return std::move(found);
  });
}

result<admin_client::topic_offsets> admin_client::committed_offsets(const std::string& group) {
  return fetch_group_commits(*this, group, false).transform([](const client::offset_map& commits) {
    topic_offsets found;
    for (const auto& [input, position] : commits)
      found[input.topic][input.partition] = position.next;
    return found;
  });
}

result<void> admin_client::commit_offsets(const std::string& group, const topic_offsets& offsets) {
  client::offset_map commits;
  for (const auto& [topic, partitions] : offsets)
    for (auto [partition, next] : partitions)
      commits[{topic, partition}] = {next};
  return store_group_commits(*this, group, commits);
}

result<void> admin_client::delete_offsets(const std::string& group, const partitions_by_topic& partitions) {
  wire::offset_delete_request request{group, {}};
  for (const auto& [topic, numbers] : partitions) {
    request.topics.push_back({topic, {}});
    for (auto number : numbers)
      request.topics.back().partitions.push_back({number.value()});
  }
  if (auto known = check_partitions_exist(*this, request.topics); !known)
    return known;
  return call_group<wire::offset_delete_response>(
      *this, group, request, [](const wire::offset_delete_response& response) {
        return response.error_code != 0 ? retriable_result(response.error_code)
                                        : first_partition_error(response.topics);
      });
}

result<share_progress> read_share_progress(admin_client& admin, const std::string& group) {
  using response_type = wire::describe_share_group_offsets_response;
  share_progress found;
  auto take = [&](const response_type& response) -> result<void> {
    if (auto described = only_entry_error(response.groups); !described)
      return described.error() == errc::not_found ? result<void>{} : described;
    const auto& entry = response.groups.front();
    if (entry.time_ms >= 0)
      found.now = timestamp_ms{entry.time_ms};
    for (const auto& topic : entry.topics)
      for (const auto& one : topic.partitions)
        found.topics[topic.topic_name][partition_id{one.partition_index}] = {
            offset{one.start_offset}, one.lag, offset{one.spent_below}, timestamp_ms{one.spent_failed_at_ms},
            one.waiting};
    return first_partition_error(entry.topics);
  };
  const wire::describe_share_group_offsets_request request{{{group, std::nullopt}}, true};
  return call_group<response_type>(admin, group, request, take).transform([&] { return std::move(found); });
}

result<admin_client::share_positions> admin_client::share_offsets(const std::string& group) {
  return read_share_progress(*this, group).transform([](const share_progress& progress) {
    share_positions found;
    for (const auto& [topic, partitions] : progress.topics)
      for (const auto& [partition, one] : partitions)
        found[topic][partition] = {one.start, one.lag};
    return found;
  });
}

result<share_failures> count_share_failures(admin_client& admin, const std::string& group) {
  using response_type = wire::describe_share_group_offsets_response;
  constexpr wire::api_version without_lag = 0; // which would wait for the leaders
  share_failures sum;
  auto take = [&](const response_type& response) -> result<void> {
    if (auto described = only_entry_error(response.groups); !described)
      return described;
    for (const auto& topic : response.groups.front().topics)
      for (const auto& one : topic.partitions) {
        if (one.failed < 0)
          return fail(errc::unsupported_version, "the cluster does not count failed records");
        sum.failed += one.failed;
        sum.discarded += one.discarded;
        sum.discarded_at_ms = std::max(sum.discarded_at_ms, one.discarded_at_ms);
        sum.waiting += one.waiting;
        if (one.waiting > 0)
          sum.waiting_since_ms = std::min(sum.waiting_since_ms, one.waiting_since_ms);
        sum.lost += one.lost;
        sum.lost_at_ms = std::max(sum.lost_at_ms, one.lost_at_ms);
      }
    return {};
  };
  const wire::describe_share_group_offsets_request request{{{group, std::nullopt}}, true};
  return call_group<response_type>(admin, group, request, take, without_lag).transform([&] { return sum; });
}

result<void> admin_client::alter_share_offsets(const std::string& group, const topic_offsets& starts) {
  wire::alter_share_group_offsets_request request{group, {}};
  for (const auto& [topic, partitions] : starts) {
    request.topics.push_back({topic, {}});
    for (auto [partition, start] : partitions)
      request.topics.back().partitions.push_back({partition.value(), start.value()});
  }
  if (auto known = check_partitions_exist(*this, request.topics, &wire::new_share_topic_offsets::topic_name); !known)
    return known;
  auto take = [](const wire::alter_share_group_offsets_response& response) {
    return share_change_result(response).and_then([&] { return first_partition_error(response.responses); });
  };
  return call_group<wire::alter_share_group_offsets_response>(*this, group, request, take);
}

result<void> admin_client::delete_share_offsets(const std::string& group, const std::vector<std::string>& topics) {
  wire::delete_share_group_offsets_request request{group, {}};
  for (const auto& topic : topics)
    request.topics.push_back({topic});
  auto take = [](const wire::delete_share_group_offsets_response& response) -> result<void> {
    for (const auto& topic : response.responses)
      if (topic.error_code != 0)
        return kafka_result(topic.error_code, topic.error_message)
            .transform_error(error_about("topic", topic.topic_name));
    return share_change_result(response);
  };
  return call_group<wire::delete_share_group_offsets_response>(*this, group, request, take);
}

} // namespace troupe
