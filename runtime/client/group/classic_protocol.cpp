#include "runtime/client/group/classic_protocol.hpp"

#include "runtime/client/broker_errors.hpp"
#include "runtime/client/consumer_protocol.hpp"

#include <exception>
#include <tuple>
#include <utility>

namespace troupe::client {

result<group_assignment> run_assignor(const assignor& which, std::vector<member_subscription> members,
                                      const topic_leaders& topics) {
  std::map<named_partition, std::string> owners; // of two claims, the one of the later generation holds
  std::ranges::stable_sort(members, std::greater{}, &member_subscription::generation);
  for (auto& member : members)
    std::erase_if(member.owned, [&](auto& partition) { return !owners.emplace(partition, member.member_id).second; });
  std::ranges::sort(members, {}, [](auto& one) {
    return std::tuple{!one.instance_id, one.instance_id, one.member_id};
  });
  group_assignment wanted;
  try {
    wanted = which.assign(members, topics);
  } catch (const std::exception& thrown) {
    return fail(errc::invalid_argument, "assignor " + which.name + " threw an exception: " + thrown.what());
  }
  group_assignment given;
  partition_set seen;
  for (auto& member : members) {
    auto& share = given[member.member_id] = std::move(wanted[member.member_id]);
    for (auto& partition : share.partitions)
      if (!seen.insert(partition).second)
        return fail(errc::invalid_argument, "assignor " + which.name + " assigned " + partition.to_string() + " twice");
    std::erase_if(share.partitions, [&](auto& partition) {
      auto owner = owners.find(partition);
      return which.is_cooperative && owner != owners.end() && owner->second != member.member_id;
    });
  }
  return given;
}

classic_protocol::classic_protocol(membership& member) : member_(member), assignors_(member.options.assignors) {
  if (assignors_.empty())
    assignors_ = {range_assignor(), round_robin_assignor(), cooperative_sticky_assignor()};
  is_cooperative_ = std::ranges::all_of(assignors_, &assignor::is_cooperative);
}

std::optional<member_request> classic_protocol::next_request(std::int64_t now_ms) {
  auto& who = member_.identity;
  if (auto sync = std::exchange(sync_, std::nullopt); sync && who.generation >= 0)
    return std::move(*sync);
  must_join_ |= who.generation < 0;
  if (must_join_ && !is_cooperative_)
    member_.release_all();
  if (must_join_ && member_.is_settled())
    return join_request();
  const auto wait_ms = member_.options.holds_heartbeats && !must_join_ ? member_.options.session_timeout_ms / 5 : 0;
  if (who.generation >= 0 && now_ms >= member_.heartbeat_at_ms)
    return wire::heartbeat_request{who.group_id, who.generation, who.member_id, who.instance_id,
                                   static_cast<std::int32_t>(wait_ms)};
  return std::nullopt;
}

wire::join_group_request classic_protocol::join_request() {
  auto& options = member_.options;
  is_join_unanswered_ = true;
  joined_with_ = {{}, {}, member_.topics, options.user_data, member_.target, assigned_generation_};
  wire::join_group_request request;
  request.group_id = options.group_id;
  request.session_timeout_ms = static_cast<std::int32_t>(options.session_timeout_ms);
  request.rebalance_timeout_ms = static_cast<std::int32_t>(options.rebalance_timeout_ms);
  request.member_id = member_.identity.member_id;
  request.group_instance_id = member_.identity.instance_id;
  request.protocol_type = "consumer";
  for (auto& one : assignors_)
    request.protocols.push_back({one.name, write_subscription(joined_with_)});
  return request;
}

error classic_protocol::on_response(const member_response& response, std::int64_t now_ms) {
  error what;
  if (auto* joined = std::get_if<wire::join_group_response>(&response))
    what = on_joined(*joined);
  else if (auto* synced = std::get_if<wire::sync_group_response>(&response))
    what = on_synced(*synced);
  else if (auto* left = std::get_if<wire::leave_group_response>(&response))
    what = broker_error(left->error_code);
  else
    what = on_error(std::get<wire::heartbeat_response>(response).error_code);
  if (what == errc::none)
    member_.heartbeat_at_ms = now_ms + member_.options.heartbeat_interval_ms;
  return what;
}

error classic_protocol::on_error(std::int16_t code) {
  const auto is_denied = code == wire::number(wire::error_code::group_authorization_failed);
  auto what = broker_error(code, is_denied ? "this needs Read on the group" : "");
  if (what == errc::unknown_member)
    member_.identity.member_id.clear();
  if (what == errc::unknown_member || what == errc::illegal_generation)
    member_.lose();
  else if (what.code != errc::rebalance_in_progress)
    return what;
  must_join_ = true;
  return {};
}

error classic_protocol::on_joined(const wire::join_group_response& response) {
  auto& who = member_.identity;
  auto code = errc_of(response.error_code);
  is_join_unanswered_ = false;
  if (code != errc::none && code != errc::member_id_required)
    return on_error(response.error_code);
  who.member_id = response.member_id;
  if (code == errc::member_id_required)
    return {};
  // A static member stays in a group that rebalances without it.
  if (who.instance_id && response.generation_id > std::int64_t{who.generation} + 1)
    member_.lose();
  who.generation = response.generation_id;
  sync_ = wire::sync_group_request{
      who.group_id, who.generation, who.member_id, who.instance_id, "consumer", response.protocol_name, {}};
  group_subscription_.clear();
  assigned_topics_.clear();
  return response.leader == who.member_id ? lead(response) : error{};
}

error classic_protocol::lead(const wire::join_group_response& response) {
  auto chosen = std::ranges::find(assignors_, response.protocol_name.value_or(""), &assignor::name);
  if (chosen == assignors_.end())
    return {errc::inconsistent_group_protocol, "the coordinator chose an assignor that this member did not offer"};
  std::vector<member_subscription> members;
  for (auto& one : response.members) {
    // A member with an unreadable subscription gets nothing; the others go on.
    auto& member = members.emplace_back(read_subscription(one.metadata.view()).value_or(member_subscription{}));
    member.member_id = one.member_id;
    member.instance_id = one.group_instance_id;
    group_subscription_.insert(member.topics.begin(), member.topics.end());
  }
  follows_leaders_ = chosen->follows_leaders;
  assigned_topics_ = group_topics();
  if (response.skip_assignment)
    return {};
  auto given = run_assignor(*chosen, std::move(members), assigned_topics_);
  if (!given)
    return given.error();
  for (auto& [id, share] : *given)
    sync_->assignments.push_back({id, write_assignment(share)});
  return {};
}

error classic_protocol::on_synced(const wire::sync_group_response& response) {
  if (response.error_code != 0)
    return on_error(response.error_code);
  auto share = read_assignment(response.assignment.view());
  if (!share)
    return {errc::malformed, "cannot decode the assignment from the group's leader"};
  must_join_ = !std::ranges::includes(share->partitions, joined_with_.owned);
  // A static member that restarts with other topics is given its old assignment.
  if (assigned_generation_ < 0 && member_.identity.instance_id)
    must_join_ |=
        std::erase_if(share->partitions, [this](auto& one) { return !member_.topics.contains(one.topic); }) > 0;
  assigned_generation_ = member_.identity.generation;
  member_.target = std::move(share->partitions);
  member_.assignor_data = std::move(share->user_data);
  member_.has_news = true;
  on_change();
  return {};
}

topic_leaders classic_protocol::group_topics() const {
  topic_leaders topics;
  for (auto& name : group_subscription_)
    if (auto* topic = member_.image->find_topic(name))
      std::ranges::transform(topic->partitions, std::back_inserter(topics[name]), &metadata::partition::leader);
  return topics;
}

void classic_protocol::on_change() {
  auto is_same = [this](auto& a, auto& b) {
    return follows_leaders_ ? a == b : a.first == b.first && a.second.size() == b.second.size();
  };
  must_join_ |= joined_with_.topics != member_.topics || joined_with_.user_data != member_.options.user_data
                || !std::ranges::equal(group_topics(), assigned_topics_, is_same);
}

std::optional<member_request> classic_protocol::leave_request(bool remove_static_member) {
  auto& who = member_.identity;
  // A static member is in the group from its first JoinGroup, but learns its id only when the rebalance ends.
  auto is_member = !who.member_id.empty() || (who.instance_id && is_join_unanswered_);
  if (!is_member || (who.instance_id && !remove_static_member))
    return std::nullopt;
  return wire::leave_group_request{who.group_id, who.member_id, {{who.member_id, who.instance_id, {}}}};
}

} // namespace troupe::client
