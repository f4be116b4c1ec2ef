// JoinGroup: who may join, and what that changes.
#include "runtime/coordinator/classic/classic_group.hpp"

#include "runtime/coordinator/consumer/classic_payloads.hpp"

#include <algorithm>
#include <utility>

namespace troupe::coordinator {

namespace {

bool has(const std::vector<member_protocol>& protocols, const std::string& name) {
  return std::any_of(protocols.begin(), protocols.end(), [&](auto& one) { return one.name == name; });
}

} // namespace

void classic_group::join(ticket who, join_group& what, random_source& ids, moment now, group_output& out) {
  auto code = check_join(what);
  if (code != errc::none)
    out.answers.push_back({who, code, join_group_reply{}});
  else if (what.who.member.empty())
    join_new(who, what, ids, now, out);
  else if (announced_.erase(what.who.member) > 0)
    add(who, what, what.who.member, now, out);
  else
    join_again(who, members_.at(what.who.member), what, now, out);
}

errc classic_group::check_join(const join_group& what) const {
  auto& id = what.who.member;
  auto is_replacement = id.empty() && what.who.instance && instances_.contains(*what.who.instance);
  auto is_known = is_replacement || announced_.contains(id) || members_.contains(id);
  if (!id.empty() && !announced_.contains(id))
    if (auto code = check(what.who); code != errc::none)
      return code;
  if (!is_known && members_.size() + announced_.size() >= settings_->max_size)
    return errc::group_full;
  return is_supported(what) ? errc::none : errc::inconsistent_group_protocol;
}

/// Whether there is a protocol that it has in common with all others.
bool classic_group::is_supported(const join_group& what) const {
  auto before = what.who.member;
  if (before.empty() && what.who.instance)
    if (auto known = instances_.find(*what.who.instance); known != instances_.end())
      before = known->second;
  auto others = members_.size() - (members_.contains(before) ? 1 : 0);
  if (others == 0)
    return !what.protocol_type.empty() && !what.protocols.empty();
  return what.protocol_type == protocol_type_
         && std::any_of(what.protocols.begin(), what.protocols.end(), [&](auto& wanted) {
              return std::all_of(members_.begin(), members_.end(), [&](auto& entry) {
                return entry.first == before || has(entry.second.protocols, wanted.name);
              });
            });
}

void classic_group::join_new(ticket who, join_group& what, random_source& ids, moment now, group_output& out) {
  auto id = new_member_id(what.who, what.client_id, ids);
  if (what.who.instance && instances_.contains(*what.who.instance)) {
    replace_static(who, what, std::move(id), now, out);
  } else if (!what.who.instance && what.can_rejoin_with_id) {
    // Who joins and is gone, again and again, leaves no members behind (KIP-394).
    auto until_ms = now.ms + what.session_timeout_ms;
    wake_at(until_ms);
    announced_[id] = until_ms;
    join_group_reply reply;
    reply.member = std::move(id);
    out.answers.push_back({who, errc::member_id_required, std::move(reply)});
  } else {
    add(who, what, std::move(id), now, out);
  }
}

void classic_group::add(ticket who, join_group& what, std::string id, moment now, group_output& out) {
  if (members_.empty())
    protocol_type_ = what.protocol_type;
  if (leader_.empty())
    leader_ = id;
  if (what.who.instance)
    instances_[*what.who.instance] = id;
  more_came_ = true;
  auto& one = members_[id];
  one.who = {std::move(id), what.who.instance};
  one.is_new = true;
  take_wishes(one, what);
  wait_to_join(who, one, now, out);
}

void classic_group::join_again(ticket who, member& known, join_group& what, moment now, group_output& out) {
  // The leader joins again where it wants to assign anew; any other, where its answer was lost.
  auto goes_on = known.protocols == what.protocols
                 && (state_ == group_state::completing_rebalance
                     || (state_ == group_state::stable && known.who.member != leader_));
  take_wishes(known, what);
  if (!goes_on) {
    wait_to_join(who, known, now, out);
    return;
  }
  sign_of_life(known, now);
  wake_at(known.expires_ms);
  out.answers.push_back({who, errc::none, reply_to(known)});
}

void classic_group::take_wishes(member& known, join_group& what) {
  known.client_id = std::move(what.client_id);
  known.client_host = std::move(what.client_host);
  known.session_timeout_ms = what.session_timeout_ms;
  known.rebalance_timeout_ms = what.rebalance_timeout_ms;
  known.protocols = std::move(what.protocols);
  for (auto& one : known.protocols) // of memory of its own: a slice keeps all of the request
    one.metadata = bytes::copy_of(one.metadata.view());
}

/// The process of a static member was started anew (KIP-345): it goes on with what the one before had.
void classic_group::replace_static(ticket who, join_group& what, std::string id, moment now, group_output& out) {
  auto before = std::exchange(instances_.at(*what.who.instance), id);
  auto node = members_.extract(before);
  node.key() = id;
  auto& one = members_.insert(std::move(node)).position->second;
  one.who.member = id;
  answer_beat(one, errc::fenced_instance, out);
  if (one.joining) {
    --joining_;
    out.answers.push_back({*std::exchange(one.joining, {}), errc::fenced_instance, join_group_reply{}});
  }
  if (one.syncing)
    out.answers.push_back({*std::exchange(one.syncing, {}), errc::fenced_instance, sync_group_reply{}});
  auto led = leader_ == before;
  if (led)
    leader_ = id;
  auto topics = subscription_of(one);
  const auto must_rebalance = state_ != group_state::stable || was_revoking(one);
  take_wishes(one, what);
  if (must_rebalance || !goes_on_with(one, topics)) {
    wait_to_join(who, one, now, out);
    return;
  }
  sign_of_life(one, now);
  wake_at(one.expires_ms); // the new session timeout may be shorter
  auto reply = reply_to(one);
  if (led && what.can_skip_assignment) {
    reply.skip_assignment = true;
  } else if (led) { // it would assign, and is not to: it is told that another one leads
    reply.leader = before;
    reply.members.clear();
  }
  out.store.push_back({to_store(since_), given_answer{who, errc::none, std::move(reply)}});
}

/// The restarted process owns nothing, so it would never start the rebalance that its predecessor owed the group.
bool classic_group::was_revoking(const member& replaced) const {
  std::vector assignments{replaced.assignment.view()}; // first, since it nearly always settles the matter
  for (const auto& [id, one] : members_)
    assignments.push_back(one.assignment.view());
  return protocol_type_ == "consumer" && has_unassigned_partition(metadata_of(replaced).view(), assignments);
}

/// What is assigned still fits: the members agree on the same protocol, and it reads the same topics.
bool classic_group::goes_on_with(const member& replaced, const std::optional<std::set<std::string>>& topics) const {
  return vote() == protocol_ && subscription_of(replaced) == topics;
}

join_group_reply classic_group::reply_to(const member& who) const {
  join_group_reply reply;
  reply.generation = generation_;
  reply.protocol_type = protocol_type_;
  reply.protocol = protocol_;
  reply.leader = leader_;
  reply.member = who.who.member;
  if (who.who.member == leader_)
    for (auto& [id, one] : members_)
      reply.members.push_back({one.who, metadata_of(one)});
  return reply;
}

} // namespace troupe::coordinator
