#include "runtime/coordinator/share/share_group.hpp"

#include "runtime/coordinator/share/share_assignor.hpp"

namespace troupe::coordinator {

namespace {

template <class Key, class Value>
void replay_share_entry(std::map<Key, Value>& entries, const share_record& what) {
  if (const auto* value = std::get_if<Value>(&what.value))
    entries.insert_or_assign(std::get<Key>(what.key), *value);
  else if (const auto* key = std::get_if<Key>(&what.key))
    entries.erase(*key);
}

} // namespace

result<void> validate(const share_command& what) {
  const auto* beat = std::get_if<share_heartbeat>(&what);
  if (!beat)
    return {};
  if (beat->member.empty() || beat->rack == "")
    return fail(errc::invalid_request, "MemberId and RackId must not be empty");
  if (beat->epoch < consumer_heartbeat::leave_epoch)
    return fail(errc::invalid_request, "MemberEpoch must be at least -1");
  if (creates_group(what) && (!beat->topics || beat->topics->empty()))
    return fail(errc::invalid_request, "joining requires SubscribedTopicNames");
  auto longest = std::max(beat->member.size(), beat->rack.value_or("").size());
  std::size_t topics_bytes = 0;
  if (beat->topics)
    for (const auto& topic : *beat->topics) {
      longest = std::max(longest, topic.size());
      topics_bytes += topic.size() + sizeof(std::int16_t);
    }
  if (longest > text_max_bytes || topics_bytes > member_metadata_max_bytes)
    return fail(errc::invalid_request, "a name is limited to 32767 bytes, and SubscribedTopicNames to 1 MiB");
  return {};
}

bool creates_group(const share_command& what) {
  const auto* beat = std::get_if<share_heartbeat>(&what);
  return beat ? beat->epoch == consumer_heartbeat::join_epoch : std::holds_alternative<alter_share_offsets>(what);
}

// --- records ---

void share_group::replay(const share_record& what) {
  if (const auto* epoch = std::get_if<std::int32_t>(&what.value); what.key == share_key{})
    epoch_ = epoch ? *epoch : 0;
  replay_share_entry(members_, what);
  replay_share_entry(states_, what);
  replay_share_entry(snapshots_, what);
}

void share_group::change(const group_context& context, share_key key, share_value value) {
  share_record record{context.id, std::move(key), std::move(value)};
  replay(record);
  changes_.add(std::move(record));
}

void share_group::begin(const group_context& context) {
  catalog_version_ = -1;
  targets_.clear();
  deadlines_.clear();
  for (const auto& [id, member] : members_) {
    targets_[id] = member.assigned;
    renew_session(id, context);
  }
}

std::vector<group_record> share_group::tombstones(const std::string& id) const {
  std::vector<group_record> all{share_record{id, {}, {}}};
  for (const auto& [partition, state] : states_)
    all.emplace_back(share_record{id, partition, {}});
  for (const auto& [key, runs] : snapshots_)
    all.emplace_back(share_record{id, key, {}});
  return all;
}

result<group_answer> share_group::serve(share_command& what, const group_context& context) {
  return std::visit([&](auto& one) { return on(one, context); }, what);
}

// --- members ---

result<group_answer> share_group::on(share_heartbeat& what, const group_context& context) {
  auto found = members_.find(what.member);
  if (what.epoch == consumer_heartbeat::join_epoch) {
    if (found == members_.end() && members_.size() >= context.settings.share_max_size)
      return fail(errc::group_full, "group.share.max.size is " + std::to_string(context.settings.share_max_size));
  } else if (found == members_.end()) {
    return fail(errc::unknown_member);
  } else if (what.epoch == consumer_heartbeat::leave_epoch) {
    remove(what.member, context);
    assign(context, true);
    return consumer_heartbeat_reply{{}, what.member, what.epoch};
  } else if (what.epoch != found->second.epoch && what.epoch != found->second.previous_epoch) {
    return fail(errc::fenced_member_epoch,
                "got " + std::to_string(what.epoch) + ", expected " + std::to_string(found->second.epoch));
  }
  return advance(what, context);
}

consumer_heartbeat_reply share_group::advance(share_heartbeat& what, const group_context& context) {
  auto& stored = members_[what.member];
  auto member = stored;
  member.client_id = std::move(what.client_id);
  member.client_host = std::move(what.client_host);
  if (what.rack)
    member.rack = std::move(what.rack);
  if (what.topics)
    sort_unique(member.topics = *what.topics);
  auto has_subscribed = member.topics != stored.topics;
  if (has_subscribed)
    change(context, what.member, member);
  if (has_subscribed || catalog_version_ != context.cluster.version())
    assign(context, has_subscribed);
  if (member.epoch != epoch_) {
    member.previous_epoch = what.epoch;
    member.epoch = epoch_;
    member.assigned = targets_.at(what.member);
  }
  if (member != stored)
    change(context, what.member, member);
  renew_session(what.member, context);
  auto interval_ms = context.cluster.configs_of(context.id)
                         .share_heartbeat_interval_ms.value_or(context.settings.share_heartbeat_interval_ms);
  consumer_heartbeat_reply reply{{}, what.member, member.epoch, static_cast<std::int32_t>(interval_ms)};
  if (what.epoch != member.epoch || what.topics)
    reply.assignment = std::move(member.assigned);
  return reply;
}

void share_group::renew_session(const std::string& member, const group_context& context) {
  auto timeout_ms = context.cluster.configs_of(context.id)
                        .share_session_timeout_ms.value_or(context.settings.share_session_timeout_ms);
  due_ms_ = std::min(due_ms_, deadlines_[member] = time_after(context.now.ms, timeout_ms));
}

void share_group::remove(const std::string& member, const group_context& context) {
  change(context, member, {});
  targets_.erase(member);
  deadlines_.erase(member);
}

void share_group::tick(const group_context& context) {
  due_ms_ = no_deadline_ms;
  std::vector<std::string> expired;
  for (const auto& [id, member] : members_) {
    if (deadlines_[id] > context.now.ms)
      due_ms_ = std::min(due_ms_, deadlines_[id]);
    else
      expired.push_back(id);
  }
  for (const auto& id : expired)
    remove(id, context);
  if (!expired.empty())
    assign(context, true);
}

void share_group::assign(const group_context& context, bool have_members_changed) {
  if (std::exchange(catalog_version_, context.cluster.version()) != context.cluster.version())
    delete_states([&](const topic_id& id) { return !context.cluster.find(id); }, context);
  assignment_input input;
  std::map<topic_id, std::size_t> positions;
  for (const auto& [id, member] : members_) {
    auto& entry = input.members.emplace_back(assignment_input::member{{}, targets_[id]});
    for (const auto& name : member.topics)
      if (auto topic = context.cluster.find(name)) {
        if (positions.emplace(topic->id, input.topics.size()).second)
          add_states(input.topics.emplace_back(*topic), context);
        entry.topics.push_back(positions[topic->id]);
      }
  }
  auto has_changed = have_members_changed;
  auto assigned = assign_shared(input);
  for (auto target = assigned.begin(); const auto& [id, member] : members_) {
    has_changed = has_changed || targets_[id] != *target;
    targets_[id] = std::move(*target++);
  }
  if (has_changed)
    change(context, {}, epoch_ + 1);
}

result<group_answer> share_group::on(describe_share_group&, const group_context&) {
  describe_consumer_group_reply reply{state(), epoch_, epoch_, "simple", {}};
  for (const auto& [id, one] : members_)
    reply.members.push_back(
        {{id, {}}, one.rack, one.epoch, one.client_id, one.client_host, one.topics, {}, one.assigned, {}});
  return reply;
}

// --- partitions ---

/// A partition that is added to a topic later starts at its first record, so that none is missed.
void share_group::add_states(const cluster_catalog::topic& topic, const group_context& context) {
  auto start = states_.contains({topic.id, partition_id{0}}) ? offset{0} : no_offset;
  for (auto i = topic.partitions - 1; i >= 0 && !states_.contains({topic.id, partition_id{i}}); --i)
    change(context, topic_partition{topic.id, partition_id{i}}, share_state{.start = start});
}

/// `snapshot` is as in an update.
void share_group::set_state(topic_partition partition, share_value state, const std::optional<std::string>& snapshot,
                            const group_context& context) {
  change(context, partition, std::move(state));
  if (snapshot && (!snapshot->empty() || snapshots_.contains({partition})))
    change(context, share_snapshot_key{partition}, snapshot->empty() ? share_value{} : *snapshot);
}

share_states_reply share_group::delete_states(const std::function<bool(const topic_id&)>& matches,
                                              const group_context& context) {
  share_states_reply deleted;
  for (const auto& entry : states_)
    if (matches(entry.first.topic))
      deleted.states.emplace_back(entry);
  for (const auto& entry : deleted.states)
    set_state(entry.first, {}, "", context);
  return deleted;
}

result<group_answer> share_group::on(update_share_state& what, const group_context& context) {
  auto found = states_.find(what.partition);
  if (found == states_.end())
    return fail(errc::unknown_topic_or_partition);
  const auto& stored = found->second;
  if (what.state.epoch < stored.epoch)
    return fail(errc::fenced_leader_epoch);
  if (what.state.owner != 0) {
    if (what.state.owner != stored.owner || what.state.sequence <= stored.sequence)
      return fail(errc::fenced_state_epoch);
    const auto snapshot = std::exchange(what.state.snapshot, {});
    set_state(what.partition, std::move(what.state), snapshot, context);
    return share_states_reply{};
  }
  // Random, because a counter would start again when the group is deleted and created.
  auto owner = (context.ids.next() + stored.owner) | 1;
  const auto was_reset = stored.owner == 0;
  change(context, what.partition, share_state{what.state.epoch, owner, 0, stored.start, stored.finished, stored.runs});
  share_states_reply claimed{{*found}};
  claimed.states[0].second.sequence = was_reset ? 1 : 0;
  if (const auto snapshot = snapshots_.find({what.partition}); snapshot != snapshots_.end())
    claimed.states[0].second.snapshot = snapshot->second;
  return claimed;
}

result<group_answer> share_group::on(describe_share_offsets&, const group_context&) {
  return share_states_reply{{states_.begin(), states_.end()}};
}

result<group_answer> share_group::on(alter_share_offsets& what, const group_context& context) {
  if (has_members())
    return fail(errc::group_not_empty);
  for (const auto& [partition, start] : what.starts)
    if (auto topic = context.cluster.find(partition.topic); !topic || partition.partition.value() >= topic->partitions)
      return fail(errc::coordinator_loading); // the sender's metadata is newer, or older
  change(context, {}, epoch_ + 1);
  for (const auto& [partition, start] : what.starts) {
    add_states(*context.cluster.find(partition.topic), context);
    set_state(partition, share_state{.epoch = states_[partition].epoch, .start = start}, "", context);
  }
  return share_states_reply{};
}

result<group_answer> share_group::on(delete_share_offsets& what, const group_context& context) {
  if (has_members())
    return fail(errc::group_not_empty);
  sort_unique(what.topics);
  return delete_states([&](const topic_id& id) { return std::ranges::binary_search(what.topics, id); }, context);
}

} // namespace troupe::coordinator
