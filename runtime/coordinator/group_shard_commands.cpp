// What a shard does with each command.
#include "runtime/coordinator/group_shard.hpp"

#include "runtime/coordinator/consumer/consumer_requests.hpp"
#include "runtime/coordinator/streams/streams_requests.hpp"

#include <algorithm>
#include <utility>

namespace troupe::coordinator {

namespace {

constexpr std::string_view gone_at_source = "the source of their cluster link no longer has them";

bool fits(const std::string& text) { return text.size() <= text_max_bytes; }

errc check_join(const join_group& what, const group_settings& settings) {
  if (what.session_timeout_ms < settings.min_session_timeout_ms
      || what.session_timeout_ms > settings.max_session_timeout_ms)
    return errc::invalid_session_timeout;
  std::size_t metadata_bytes = 0;
  auto has_room = fits(what.client_id) && fits(what.client_host) && fits(what.protocol_type) && fits(what.who.member)
                  && fits(what.who.instance.value_or(""));
  for (auto& protocol : what.protocols) {
    has_room = has_room && fits(protocol.name);
    metadata_bytes += protocol.metadata.size();
  }
  return has_room && metadata_bytes <= member_metadata_max_bytes ? errc::none : errc::invalid_request;
}

/// What concerns members needs a group with a name; offsets may be under none, as they once could.
bool needs_name(const group_command& what) { return what.index() <= group_command{leave_group{}}.index(); }

template <class... Commands>
bool is_one_of(const group_command& what) {
  return (std::holds_alternative<Commands>(what) || ...);
}

bool serves(const membership& group, const group_command& what) {
  if (group.type() == group_type::share)
    return is_one_of<share_command, delete_group, fetch_offsets>(what);
  if (group.type() != group_type::streams || (is_one_of<join_group>(what) && group.is_deserted()))
    return true;
  return !needs_name(what) && !is_one_of<consumer_heartbeat, describe_consumer_group>(what);
}

/// The error of a command that is meant for another kind of group.
errc refusal_by_other_type(const group_command& what) {
  if (std::holds_alternative<join_group>(what))
    return errc::inconsistent_group_protocol;
  return needs_name(what) ? errc::unknown_member : errc::group_not_found;
}

timestamp_ms expiry_of(const commit_offsets& what, moment now) {
  return what.retention_ms == -1 ? no_timestamp : timestamp_ms{time_after(now.wall.value(), what.retention_ms)};
}

} // namespace

shard_output group_shard::ask(ticket who, const std::string& group, group_command& what, moment now) {
  shard_output out;
  if (!fits(group) || (group.empty() && needs_name(what)))
    out.answers.push_back({who, errc::invalid_group, {}});
  else
    dispatch(who, group, what, now, out);
  return out;
}

void group_shard::dispatch(ticket who, const std::string& id, group_command& what, moment now, shard_output& out) {
  auto of = groups_.find(id);
  auto* join = std::get_if<join_group>(&what);
  if (auto code = join ? check_join(*join, *settings_) : errc::none; code != errc::none) {
    out.answers.push_back({who, code, join_group_reply{}});
  } else if (of != groups_.end() && !serves(of->second.members, what)) {
    out.answers.push_back(
        {who, refusal_by_other_type(what),
         consumer_heartbeat_reply{"this group id belongs to a " + of->second.members.protocol_type() + " group"}});
  } else if (of != groups_.end() && of->second.members.defers(what)) {
    of->second.deferred.emplace_back(who, std::move(what));
    take(of, {}, now, out);
  } else {
    std::visit([&](auto& one) { on(who, id, one, now, out); }, what);
  }
}

/// A group that does not exist responds like an empty one, and is forgotten again.
template <class Command>
void group_shard::ask_members(ticket who, const std::string& id, Command& what, moment now, shard_output& out) {
  auto of = make(id);
  group_output made;
  of->second.members.ask(who, what, context_of(id, now), made);
  take(of, std::move(made), now, out);
}

template <class Command>
void group_shard::ask_if_valid(result<void> valid, ticket who, const std::string& id, Command& what, moment now,
                               shard_output& out) {
  if (valid && !has_room_for(id))
    valid = fail(errc::coordinator_not_available, "its partition of __consumer_offsets has too many groups");
  if (valid)
    ask_members(who, id, what, now, out);
  else
    out.answers.push_back({who, valid.error().code, consumer_heartbeat_reply{valid.error().message()}});
}

void group_shard::on(ticket who, const std::string& id, join_group& what, moment now, shard_output& out) {
  if (what.rebalance_timeout_ms <= 0)
    what.rebalance_timeout_ms = what.session_timeout_ms;
  if (what.who.member.empty() && !has_room_for(id))
    out.answers.push_back({who, errc::coordinator_not_available, join_group_reply{}});
  else
    ask_members(who, id, what, now, out);
}

void group_shard::on(ticket who, const std::string& id, consumer_heartbeat& what, moment now, shard_output& out) {
  auto valid = validate(what, *settings_);
  if (id.empty())
    valid = fail(errc::invalid_request, "GroupId must not be empty");
  else if (valid && what.epoch != consumer_heartbeat::join_epoch && !groups_.contains(id))
    valid = fail(errc::group_not_found);
  ask_if_valid(std::move(valid), who, id, what, now, out);
}

void group_shard::on(ticket who, const std::string& id, share_command& what, moment now, shard_output& out) {
  auto of = groups_.find(id);
  auto valid = validate(what);
  if (id.empty())
    valid = fail(std::holds_alternative<share_heartbeat>(what) ? errc::invalid_request : errc::invalid_group,
                 "GroupId must not be empty");
  else if (valid && of != groups_.end() && of->second.members.type() != group_type::share)
    valid = fail(errc::group_not_found,
                 "this id belongs to a " + std::string{name(of->second.members.type())} + " group, not a share group");
  else if (valid && of == groups_.end() && !creates_group(what))
    valid = fail(errc::group_not_found);
  ask_if_valid(std::move(valid), who, id, what, now, out);
}

void group_shard::on(ticket who, const std::string& id, std::shared_ptr<streams_heartbeat>& what, moment now,
                     shard_output& out) {
  auto of = groups_.find(id);
  auto type = of == groups_.end() ? group_type::classic : of->second.members.type();
  auto valid = validate(*what);
  if (id.empty())
    valid = fail(errc::invalid_request, "GroupId must not be empty");
  else if (valid && type == group_type::consumer)
    valid = fail(errc::group_not_found, "this id belongs to a consumer group, not a streams group");
  else if (valid && type == group_type::classic && has_members(id))
    valid =
        fail(errc::group_not_found, "this id belongs to a classic group: stop its members and wait until it is empty");
  else if (valid && type == group_type::classic && !what->joins())
    valid = fail(errc::group_not_found);
  ask_if_valid(std::move(valid), who, id, *what, now, out);
}

errc group_shard::admit_from_link(group_map::const_iterator of, const commit_offsets& what, moment now) const {
  timestamp_ms since{0};
  for (const auto& one : what.offsets) {
    auto mirrored = cluster_->mirrored_since(one.of.topic);
    if (!mirrored)
      return errc::unknown_topic_or_partition;
    since = std::max(since, *mirrored);
  }
  if (of == groups_.end())
    return errc::none;
  const auto& [members, offsets] = std::tie(of->second.members, of->second.offsets);
  for (const auto& [name, value] : offsets.committed()) // the verdict must not depend on which offsets have changed
    since = std::max(since, cluster_->mirrored_since(name.topic).value_or(since));
  // A commit that a wrong clock has dated in the future may precede a cut that has a wall time. Keeping it could skip
  // records, whereas replacing it can only repeat some.
  constexpr std::int64_t clock_skew_ms = 60'000;
  auto cut_at = no_timestamp;
  for (const auto& [name, value] : offsets.committed())
    cut_at = std::max(cut_at, cluster_->last_cut_time(name.topic, name.partition));
  auto is_own = [&](const auto& one) {
    return one.second.link_version < 0
           && (cut_at == no_timestamp || one.second.committed_at <= std::max(now.wall, cut_at) + clock_skew_ms)
           && one.second.link_time() >= cluster_->mirrored_since(one.first.topic).value_or(since);
  };
  if (!members.is_deserted() || offsets.has_pending() || std::ranges::any_of(offsets.committed(), is_own))
    return errc::group_not_empty;
  // A write in flight may be a client's. An older version is that of a coordinator that the link has replaced.
  auto is_newer = [&what](const auto& one) { return one.second.link_version > what.link_version; };
  return of->second.writing > 0 || std::ranges::any_of(offsets.committed(), is_newer) ? errc::busy : errc::none;
}

void group_shard::on(ticket who, const std::string& id, commit_offsets& what, moment now, shard_output& out) {
  auto of = groups_.find(id);
  auto code = what.link_version < 0 ? errc::none : admit_from_link(of, what, now);
  if (code != errc::none)
    return out.answers.push_back({who, code, commit_offsets_reply{}});
  if (of != groups_.end())
    code = of->second.members.admit(what, now);
  else if (what.generation >= 0)
    code = what.transaction && what.knows_member_epochs ? errc::group_not_found : errc::illegal_generation;
  else if (!has_room_for(id))
    code = errc::coordinator_not_available;
  // A link deletes only its own copies, and so nothing from before a failback.
  auto is_copied = [&](const partition_name& name) {
    if (of == groups_.end() || !of->second.offsets.committed().contains(name))
      return false;
    const auto& stored = of->second.offsets.committed().at(name);
    return stored.link_version >= 0 && stored.link_time() >= *cluster_->mirrored_since(name.topic);
  };
  commit_offsets_reply reply;
  std::vector<group_record> records;
  if (code == errc::none)
    for (auto& one : what.offsets) {
      // The source has accepted what a link commits.
      auto fits =
          one.metadata.size() <= (what.link_version < 0 ? settings_->offset_metadata_max_bytes : text_max_bytes);
      reply.offsets.push_back(fits ? errc::none : errc::offset_metadata_too_large);
      if (what.link_version >= 0 && one.at == no_offset) {
        if (is_copied(one.of))
          records.emplace_back(offset_record{id, std::move(one.of), {}});
        continue;
      }
      auto logical_time = cluster_->logical_time(one.of.topic);
      auto committed_at = now.wall;
      if (logical_time == no_timestamp) // then the controller's clock dates a cut, and may be ahead of this one
        committed_at = std::max(now.wall, cluster_->last_cut_time(one.of.topic, one.of.partition));
      if (fits)
        records.emplace_back(
            offset_record{id, std::move(one.of),
                          stored_offset{one.at, one.epoch, std::move(one.metadata), committed_at, one.topic,
                                        expiry_of(what, now), what.link_version, logical_time}});
    }
  given_answer then{who, code, std::move(reply)};
  write_or_answer({id, std::move(records), std::move(then), std::move(what.transaction), gone_at_source}, out);
}

void group_shard::on(ticket who, const std::string& id, fetch_offsets& what, moment, shard_output& out) {
  auto of = make(id);
  auto& offsets = of->second.offsets;
  // A transactional commit that has been admitted counts before it reaches the log: its member may be fenced by then.
  auto in_flight = offsets_in_flight(of, true);
  fetch_offsets_reply reply;
  auto tell = [&](const partition_name& name) {
    auto is_unstable = what.require_stable && (offsets.is_pending(name) || in_flight.contains(name));
    if (auto found = offsets.committed().find(name); found != offsets.committed().end() && !is_unstable)
      reply.offsets.push_back({name, found->second.at, found->second.epoch, found->second.metadata});
    else
      reply.offsets.push_back({name, no_offset, no_leader_epoch, {}, {}, is_unstable});
  };
  if (what.partitions)
    std::ranges::for_each(*what.partitions, tell);
  else
    for (auto& entry : offsets.committed())
      tell(entry.first);
  out.answers.push_back({who, of->second.members.admit(what), std::move(reply)});
  forget_if_unused(of);
}

void group_shard::on(ticket who, const std::string& id, delete_offsets& what, moment, shard_output& out) {
  auto of = groups_.find(id);
  auto code = of == groups_.end() ? errc::group_not_found : errc::none;
  auto has_members = code == errc::none && !of->second.members.is_deserted();
  if (has_members && of->second.members.protocol_type() != "consumer"
      && of->second.members.type() != group_type::streams)
    code = errc::group_not_empty;
  delete_offsets_reply reply;
  std::vector<group_record> gone;
  if (code == errc::none)
    for (auto& name : what.partitions) {
      auto is_read = has_members && of->second.members.reads(name.topic);
      reply.partitions.push_back(is_read ? errc::group_subscribed_to_topic : errc::none);
      if (!is_read && of->second.offsets.contains(name))
        gone.emplace_back(offset_record{id, std::move(name), {}});
    }
  given_answer then{who, code, std::move(reply)};
  write_or_answer({id, std::move(gone), std::move(then)}, out);
}

void group_shard::on(ticket who, const std::string& id, describe_group& what, moment now, shard_output& out) {
  if (!groups_.contains(id))
    out.answers.push_back({who, errc::group_not_found, describe_group_reply{}});
  else
    ask_members(who, id, what, now, out);
}

void group_shard::on(ticket who, const std::string& id, delete_group&, moment, shard_output& out) {
  auto of = groups_.find(id);
  auto code = of == groups_.end() ? errc::group_not_found : errc::none;
  if (code == errc::none && !of->second.members.is_deserted())
    code = errc::group_not_empty;
  std::vector<group_record> gone;
  if (code == errc::none) {
    of->second.offsets.for_each_latest([&](auto& name, auto&) { gone.emplace_back(offset_record{id, name, {}}); });
    std::ranges::move(group_tombstones(of), std::back_inserter(gone));
  }
  given_answer then{who, code, delete_group_reply{}};
  write_or_answer({id, std::move(gone), std::move(then)}, out);
}

void group_shard::on(ticket who, const std::string&, list_groups&, moment, shard_output& out) {
  list_groups_reply reply;
  for (auto& [id, known] : groups_)
    reply.groups.push_back(delegated_.contains(id) ? delegated_.at(id) : *listing_of(id));
  out.answers.push_back({who, errc::none, std::move(reply)});
}

/// Whoever asks it is there already.
void group_shard::on(ticket who, const std::string&, find_coordinator&, moment, shard_output& out) {
  out.answers.push_back({who, errc::invalid_request, find_coordinator_reply{}});
}

} // namespace troupe::coordinator
