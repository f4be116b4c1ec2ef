#include "runtime/coordinator/consumer/classic_members.hpp"

#include "runtime/coordinator/consumer/classic_payloads.hpp"

namespace troupe::coordinator {

namespace {

/// Null if the list has none that all classic members support.
const member_protocol* common_protocol(const consumer_state& state, const std::vector<member_protocol>& protocols) {
  auto found =
      std::ranges::find_if(protocols, [&](const auto& one) { return state.all_classic_members_support(one.name); });
  return found == protocols.end() ? nullptr : &*found;
}

/// `Member` is a join_group or a stored_member.
template <class Member>
member_profile classic_member_profile(const Member& member, const std::vector<member_protocol>& protocols,
                                      const classic_subscription& subscription) {
  return {member.who.instance,
          subscription.rack,
          member.client_id,
          member.client_host,
          subscription.topics,
          {},
          member.rebalance_timeout_ms,
          {},
          classic_profile{member.session_timeout_ms, protocols}};
}

errc check_classic_member(const consumer_state& state, const member_name& who, std::int32_t generation) {
  if (auto code = state.check(who); code != errc::none)
    return code;
  if (!state.find(who.member)->classic)
    return errc::unknown_member;
  return generation == state.assignment_of(who.member).epoch ? errc::none : errc::illegal_generation;
}

/// Waits until all missing partitions are free, because each rejoin may interrupt the member.
bool must_rejoin(const consumer_state& state, const std::string& member) {
  const auto& current = state.assignment_of(member);
  if (current.epoch < state.assignment_epoch().epoch || current.state == member_state::unrevoked)
    return true;
  return current.state == member_state::unreleased
         && std::ranges::all_of(state.target_of(member), [&](const auto& one) {
              return current.assigned.contains(one) || !state.is_owned(one);
            });
}

/// These need no user data in an assignment, though librdkafka puts some there.
bool is_stock_assignor(const std::optional<std::string>& name) {
  return name == "range" || name == "roundrobin" || name == "sticky" || name == "cooperative-sticky";
}

} // namespace

result<join_group_reply> serve(consumer_group& group, const group_context& context, join_group& what) {
  const auto& state = group.state();
  if (what.protocol_type != "consumer" || !common_protocol(state, what.protocols))
    return fail(errc::inconsistent_group_protocol);
  auto subscription = parse_subscription(what.protocols.front().metadata.view(), context.cluster);
  if (!subscription)
    return fail(errc::inconsistent_group_protocol);
  auto is_new = what.who.member.empty();
  if (auto code = state.check(what.who); what.who.instance && !is_new && code != errc::none)
    return fail(code);
  const auto* holder = state.member_of_instance(what.who.instance);
  if (!holder && !state.find(what.who.member) && state.members().size() >= context.settings.consumer_max_size)
    return fail(errc::group_full);
  join_group_reply reply;
  const auto& member = reply.member = is_new ? new_member_id(what.who, what.client_id, context.ids) : what.who.member;
  if (is_new && !what.who.instance && what.can_rejoin_with_id)
    return reply;
  if (is_new && holder)
    group.replace(context, *holder, member);
  group.set_profile(context, member, classic_member_profile(what, what.protocols, *subscription));
  group.update_target(context);
  group.reconcile(context, member, is_new ? partition_set{} : subscription->owned);
  group.renew_session(context, member);
  group.end_rebalance(member);
  group.start_rebalance(context, member); // until its SyncGroup
  reply.generation = state.assignment_of(member).epoch;
  reply.protocol_type = what.protocol_type;
  reply.protocol = what.protocols.front().name;
  return reply;
}

result<sync_group_reply> serve(consumer_group& group, const group_context& context, const sync_group& what) {
  const auto& state = group.state();
  const auto& member = what.who.member;
  if (auto code = check_classic_member(state, what.who, what.generation); code != errc::none)
    return fail(code);
  const auto& protocols = state.find(member)->classic->protocols;
  // Not always its first one: it may have joined before the upgrade.
  auto protocol =
      what.protocol ? std::ranges::find(protocols, *what.protocol, &member_protocol::name) : protocols.begin();
  if (protocol == protocols.end() || what.protocol_type.value_or("consumer") != "consumer")
    return fail(errc::inconsistent_group_protocol);
  group.renew_session(context, member);
  const auto& current = state.assignment_of(member);
  if (current.epoch < state.assignment_epoch().epoch && current.state != member_state::unrevoked)
    return fail(errc::rebalance_in_progress);
  group.end_rebalance(member);
  return sync_group_reply{"consumer", protocol->name,
                          encode_assignment(partitions_of(current.assigned), context.cluster)};
}

result<heartbeat_reply> serve(consumer_group& group, const group_context& context, const heartbeat& what) {
  if (auto code = check_classic_member(group.state(), what.who, what.generation); code != errc::none)
    return fail(code);
  group.renew_session(context, what.who.member);
  group.update_target(context);
  if (!must_rejoin(group.state(), what.who.member))
    return {};
  group.start_rebalance(context, what.who.member);
  return fail(errc::rebalance_in_progress);
}

result<leave_group_reply> serve(consumer_group& group, const group_context& context, const leave_group& what) {
  leave_group_reply reply;
  for (auto who : what.members) {
    if (const auto* holder = group.state().member_of_instance(who.instance); holder && who.member.empty())
      who.member = *holder;
    if (reply.members.emplace_back(group.state().check(who)) == errc::none)
      group.remove(context, who.member);
  }
  group.update_target(context);
  return reply;
}

result<consumer_group> upgrade(const classic_group& classic, const group_context& context) {
  auto before = classic.snapshot();
  if (!before.members.empty() && !context.settings.upgrades_live_groups)
    return fail(errc::group_not_found,
                "it is a classic group, and group.consumer.migration.policy forbids upgrading it");
  consumer_group group;
  group.changes().add(generation_record{context.id, {}});
  group.change(context, consumer_key::epoch, {}, group_epoch{before.generation});
  group.change(context, consumer_key::assignment_epoch, {}, target_epoch{before.generation, context.now.wall});
  for (const auto& member : before.members) {
    const auto& id = member.who.member;
    const auto& protocols = classic.protocols_of(id);
    auto subscription = parse_subscription(protocols.front().metadata.view(), context.cluster);
    auto assignment = parse_assignment(member.assignment.view(), context.cluster);
    if (before.protocol_type != "consumer" || !subscription || !assignment)
      return fail(errc::group_not_found, "it is a classic group whose members are not consumers");
    if (assignment->has_user_data && !is_stock_assignor(before.protocol))
      return fail(errc::group_not_found, "it is a classic group with a custom assignor, which prevents upgrading it");
    current_assignment current{before.generation, before.generation, member_state::stable, {}, {}};
    for (const auto& partition : assignment->partitions)
      current.assigned.emplace(partition, before.generation);
    // A cooperative member keeps what it has lost until it rejoins without it.
    for (const auto& partition : subscription->owned)
      if (!current.assigned.contains(partition)) {
        current.revoking.emplace(partition, before.generation);
        current.state = member_state::unrevoked;
      }
    group.set_profile(context, id, classic_member_profile(member, protocols, *subscription));
    group.change(context, consumer_key::target, id, std::move(assignment->partitions));
    group.change(context, consumer_key::assignment, id, std::move(current));
  }
  group.begin(context);
  return group;
}

std::optional<stored_generation> downgrade(const consumer_group& group, const group_context& context) {
  const auto& state = group.state();
  const auto& members = state.members();
  if (!context.settings.downgrades_live_groups || state.classic_members() != members.size()
      || members.size() > context.settings.max_size || !group.is_settled())
    return std::nullopt;
  const auto& [leader, first] = *members.begin();
  const auto* protocol = common_protocol(state, first.classic->protocols);
  if (!protocol)
    return std::nullopt;
  stored_generation after{"consumer", state.epoch().epoch, protocol->name, leader, context.now.wall, {}};
  for (const auto& [id, profile] : members)
    after.members.push_back(
        {{id, profile.instance},
         profile.client_id,
         profile.client_host,
         profile.rebalance_timeout_ms,
         profile.classic->session_timeout_ms,
         std::ranges::find(profile.classic->protocols, protocol->name, &member_protocol::name)->metadata,
         encode_assignment(state.target_of(id), context.cluster)});
  return after;
}

} // namespace troupe::coordinator
