// What a shard does with each command.
#include "runtime/coordinator/group_shard.hpp"

#include <algorithm>
#include <utility>

namespace troupe::coordinator {

namespace {

bool fits(const std::string& text) { return text.size() <= text_max_bytes; }

errc check_join(const join_group& what, const group_settings& settings) {
  if (what.session_timeout_ms < settings.min_session_timeout_ms
      || what.session_timeout_ms > settings.max_session_timeout_ms)
    return errc::invalid_session_timeout;
  std::size_t metadata_bytes = 0;
  auto has_room = fits(what.client_id) && fits(what.client_host) && fits(what.protocol_type)
                  && fits(what.who.instance.value_or(""));
  for (auto& protocol : what.protocols) {
    has_room = has_room && fits(protocol.name);
    metadata_bytes += protocol.metadata.size();
  }
  return has_room && metadata_bytes <= member_metadata_max_bytes ? errc::none : errc::invalid_request;
}

/// What concerns members needs a group with a name; offsets may be under none, as they once could.
bool needs_name(const group_command& what) { return what.index() <= group_command{leave_group{}}.index(); }

timestamp_ms expiry_of(const commit_offsets& what, moment now) {
  return what.retention_ms == -1 ? no_timestamp : timestamp_ms{time_after(now.wall.value(), what.retention_ms)};
}

} // namespace

shard_output group_shard::ask(ticket who, const std::string& group, group_command& what, moment now) {
  shard_output out;
  if (!fits(group) || (group.empty() && needs_name(what)))
    out.answers.push_back({who, errc::invalid_group, {}});
  else
    std::visit([&](auto& one) { on(who, group, one, now, out); }, what);
  return out;
}

void group_shard::on(ticket who, const std::string& id, join_group& what, moment now, shard_output& out) {
  auto code = check_join(what, settings_);
  if (code == errc::none && !groups_.contains(id))
    code = !what.who.member.empty()       ? errc::unknown_member
           : groups_.size() >= groups_max ? errc::coordinator_not_available
                                          : errc::none;
  if (code != errc::none) {
    out.answers.push_back({who, code, join_group_reply{}});
    return;
  }
  if (what.rebalance_timeout_ms <= 0)
    what.rebalance_timeout_ms = what.session_timeout_ms;
  auto of = make(id);
  group_output made;
  of->second.members.join(who, what, ids_, now, made);
  take(of, std::move(made), out);
}

void group_shard::on(ticket who, const std::string& id, sync_group& what, moment now, shard_output& out) {
  auto of = groups_.find(id);
  if (of == groups_.end()) {
    out.answers.push_back({who, errc::unknown_member, sync_group_reply{}});
    return;
  }
  group_output made;
  of->second.members.sync(who, what, now, made);
  take(of, std::move(made), out);
}

void group_shard::on(ticket who, const std::string& id, heartbeat& what, moment now, shard_output& out) {
  auto of = groups_.find(id);
  auto code = of == groups_.end() ? errc::unknown_member : of->second.members.beat(what, now);
  out.answers.push_back({who, code, heartbeat_reply{}});
}

void group_shard::on(ticket who, const std::string& id, leave_group& what, moment now, shard_output& out) {
  auto of = groups_.find(id);
  if (of == groups_.end()) {
    leave_group_reply nobody{std::vector<errc>(what.members.size(), errc::unknown_member)};
    out.answers.push_back({who, errc::none, std::move(nobody)});
    return;
  }
  group_output made;
  out.answers.push_back({who, errc::none, of->second.members.leave(what, now, made)});
  take(of, std::move(made), out);
}

void group_shard::on(ticket who, const std::string& id, commit_offsets& what, moment now, shard_output& out) {
  auto of = groups_.find(id);
  auto code = errc::none;
  if (of != groups_.end())
    code = of->second.members.admit_commit(what.who, what.generation, now);
  else if (what.generation >= 0)
    code = errc::illegal_generation;
  else if (groups_.size() >= groups_max)
    code = errc::coordinator_not_available;
  commit_offsets_reply reply;
  std::vector<group_record> records;
  if (code == errc::none)
    for (auto& one : what.offsets) {
      auto fits = one.metadata.size() <= settings_.offset_metadata_max_bytes;
      reply.offsets.push_back(fits ? errc::none : errc::offset_metadata_too_large);
      if (fits)
        records.emplace_back(offset_record{
            id, std::move(one.of),
            stored_offset{one.at, one.epoch, std::move(one.metadata), now.wall, one.topic, expiry_of(what, now)}});
    }
  given_answer then{who, code, std::move(reply)};
  if (records.empty())
    out.answers.push_back(std::move(then));
  else
    write(id, std::move(records), std::move(then), out);
}

void group_shard::on(ticket who, const std::string& id, fetch_offsets& what, moment, shard_output& out) {
  static const std::map<partition_name, stored_offset> none;
  auto of = groups_.find(id);
  auto& known = of == groups_.end() ? none : of->second.offsets;
  fetch_offsets_reply reply;
  auto tell = [&](const partition_name& name, const stored_offset& one) {
    reply.offsets.push_back({name, one.at, one.epoch, one.metadata});
  };
  if (what.partitions)
    for (auto& name : *what.partitions) {
      auto found = known.find(name);
      tell(name,
           found == known.end() ? stored_offset{no_offset, no_leader_epoch, {}, no_timestamp, {}} : found->second);
    }
  else
    for (auto& [name, one] : known)
      tell(name, one);
  out.answers.push_back({who, errc::none, std::move(reply)});
}

void group_shard::on(ticket who, const std::string& id, delete_offsets& what, moment, shard_output& out) {
  auto of = groups_.find(id);
  auto code = of == groups_.end() ? errc::group_not_found : errc::none;
  auto has_members = code == errc::none && !of->second.members.is_deserted();
  if (has_members && of->second.members.protocol_type() != "consumer")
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
  if (gone.empty())
    out.answers.push_back(std::move(then));
  else
    write(id, std::move(gone), std::move(then), out);
}

void group_shard::on(ticket who, const std::string& id, describe_group&, moment, shard_output& out) {
  auto of = groups_.find(id);
  if (of == groups_.end())
    out.answers.push_back({who, errc::group_not_found, describe_group_reply{}});
  else
    out.answers.push_back({who, errc::none, of->second.members.describe()});
}

void group_shard::on(ticket who, const std::string& id, delete_group&, moment, shard_output& out) {
  auto of = groups_.find(id);
  auto code = of == groups_.end() ? errc::group_not_found : errc::none;
  if (code == errc::none && !of->second.members.is_deserted())
    code = errc::group_not_empty;
  std::vector<group_record> gone;
  if (code == errc::none) {
    for (auto& [name, value] : of->second.offsets)
      gone.emplace_back(offset_record{id, name, {}});
    if (of->second.is_stored)
      gone.emplace_back(generation_record{id, {}});
  }
  given_answer then{who, code, delete_group_reply{}};
  if (gone.empty())
    out.answers.push_back(std::move(then));
  else
    write(id, std::move(gone), std::move(then), out);
}

void group_shard::on(ticket who, const std::string&, list_groups&, moment, shard_output& out) {
  list_groups_reply reply;
  for (auto& [id, known] : groups_)
    reply.groups.push_back({id, known.members.protocol_type(), known.members.state()});
  out.answers.push_back({who, errc::none, std::move(reply)});
}

/// Whoever asks it is there already.
void group_shard::on(ticket who, const std::string&, find_coordinator&, moment, shard_output& out) {
  out.answers.push_back({who, errc::invalid_request, find_coordinator_reply{}});
}

} // namespace troupe::coordinator
