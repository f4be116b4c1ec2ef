#include "cli/group/group_membership.hpp"

#include "runtime/wire/error_code.hpp"

#include <set>

namespace troupe::command {

namespace {

constexpr auto protocol_type = "consumer";
constexpr auto assignor = "range";

} // namespace

wire::join_group_request group_membership::join_request() const {
  wire::join_group_request request;
  request.group_id = options_.group;
  request.session_timeout_ms = options_.session_timeout_ms;
  request.rebalance_timeout_ms = options_.rebalance_timeout_ms;
  request.member_id = identity_.member_id;
  request.protocol_type = protocol_type;
  request.protocols.push_back({assignor, bytes::copy_of(write_subscription({options_.topic}))});
  return request;
}

std::vector<std::string> group_membership::topics_to_deal() const {
  std::set<std::string> wanted;
  for (auto& [member, topics] : topics_by_member_)
    wanted.insert(topics.begin(), topics.end());
  return {wanted.begin(), wanted.end()};
}

wire::sync_group_request group_membership::sync_request(const std::map<std::string, std::int32_t>& sizes) const {
  wire::sync_group_request request;
  request.group_id = options_.group;
  request.generation_id = identity_.generation;
  request.member_id = identity_.member_id;
  request.protocol_type = protocol_type;
  request.protocol_name = assignor;
  for (auto& [member, given] : assign_ranges(topics_by_member_, sizes))
    request.assignments.push_back({member, bytes::copy_of(write_assignment(given))});
  return request;
}

wire::heartbeat_request group_membership::heartbeat_request() const {
  return {options_.group, identity_.generation, identity_.member_id, {}};
}

wire::leave_group_request group_membership::leave_request() const {
  return {options_.group, identity_.member_id, {{identity_.member_id, {}, {}}}};
}

bool group_membership::understands(std::int16_t code) noexcept {
  switch (static_cast<wire::error_code>(code)) {
  case wire::error_code::none:
  case wire::error_code::member_id_required:
  case wire::error_code::unknown_member_id:
  case wire::error_code::illegal_generation:
  case wire::error_code::rebalance_in_progress:
    return true;
  default:
    return false;
  }
}

bool group_membership::is_accepted(std::int16_t code) {
  if (code == wire::number(wire::error_code::none))
    return true;
  if (code == wire::number(wire::error_code::unknown_member_id))
    identity_.member_id.clear();
  state_ = state::outside;
  partitions_.clear();
  return false;
}

void group_membership::take(const wire::join_group_response& answer) {
  if (answer.error_code == wire::number(wire::error_code::member_id_required))
    identity_.member_id = answer.member_id;
  if (!is_accepted(answer.error_code))
    return;
  identity_ = {answer.generation_id, answer.member_id};
  topics_by_member_.clear();
  if (answer.leader == answer.member_id)
    for (auto& member : answer.members)
      topics_by_member_[member.member_id] =
          read_subscription(member.metadata.view()).value_or(std::vector<std::string>{});
  state_ = state::joined;
}

void group_membership::take(const wire::sync_group_response& answer, std::int64_t now_ms) {
  if (!is_accepted(answer.error_code))
    return;
  auto given = read_assignment(answer.assignment.view()).value_or(partitions_by_topic{});
  partitions_ = std::move(given[options_.topic]);
  heartbeat_at_ms_ = now_ms + options_.heartbeat_every_ms;
  state_ = state::reading;
}

void group_membership::take(const wire::heartbeat_response& answer, std::int64_t now_ms) {
  if (is_accepted(answer.error_code))
    heartbeat_at_ms_ = now_ms + options_.heartbeat_every_ms;
}

} // namespace troupe::command
