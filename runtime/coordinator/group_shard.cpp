#include "runtime/coordinator/group_shard.hpp"

#include "runtime/coordinator/streams/streams_commands.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

namespace troupe::coordinator {

namespace {

/// The records of one batch of deletions, which so fits into what a topic takes.
constexpr std::size_t deletions_max = 1'000;
constexpr std::string_view topic_is_gone = "the topic was deleted";

} // namespace

// --- what is stored ---

void group_shard::replay(const group_record& what, producer_id transaction) {
  auto of = std::visit([this](auto& one) { return make(one.group); }, what);
  replay_into(of, what, transaction);
  forget_if_unused(of);
}

void group_shard::replay_into(group_map::iterator of, const group_record& what, producer_id transaction) {
  auto& [id, known] = *of;
  if (auto* one = std::get_if<offset_record>(&what)) {
    offset_count_ -= known.offsets.committed().size();
    known.offsets.replay(*one, transaction);
    offset_count_ += known.offsets.committed().size();
    if (transaction != no_producer_id)
      transactions_[transaction].insert(id);
  } else if (auto* generation = std::get_if<generation_record>(&what)) {
    known.is_stored = generation->value.has_value();
    if (is_passive(id))
      known.members.replay(*generation);
  } else if (auto* shared = std::get_if<share_record>(&what); shared && is_passive(id)) {
    known.members.replay(*shared);
  } else if (is_passive(id)) {
    known.members.replay(std::get<consumer_record>(what));
  }
}

std::set<std::string> group_shard::replay_marker(const logged_marker& marker) {
  auto ended = transactions_.extract(marker.producer);
  if (!ended)
    return {};
  for (auto& id : ended.mapped()) {
    auto of = make(id);
    auto& offsets = of->second.offsets;
    offset_count_ -= offsets.committed().size();
    offsets.replay(marker);
    offset_count_ += offsets.committed().size();
    forget_if_unused(of);
  }
  return std::move(ended.mapped());
}

void group_shard::loaded(moment now) {
  is_loaded_ = true;
  next_expiry_ms_ = time_after(now.ms, settings_->offsets_retention_check_interval_ms);
  for (auto of = groups_.begin(); of != groups_.end(); ++of) {
    of->second.members.begin(context_of(of->first, now));
    schedule(of);
  }
}

write_id group_shard::write(pending_write what) {
  ++make(what.group)->second.writing;
  writes_.emplace(next_write_, std::move(what));
  return next_write_++;
}

void group_shard::note_deletions(const pending_write& what, shard_output& out) const {
  deleted_offsets gone{what.group, 0, what.deletion_cause};
  for (const auto& record : what.records) {
    const auto* committed = std::get_if<offset_record>(&record);
    const auto* share = std::get_if<share_record>(&record);
    const auto* state = share && std::holds_alternative<std::monostate>(share->value)
                            ? std::get_if<topic_partition>(&share->key)
                            : nullptr;
    if (state || (committed && !committed->value))
      ++gone.partitions;
    if (state && !cluster_->find(state->topic))
      gone.cause = topic_is_gone;
  }
  if (gone.partitions > 0)
    out.deletions.push_back(std::move(gone));
}

void group_shard::write_or_answer(pending_write what, shard_output& out) {
  note_deletions(what, out);
  if (!what.records.empty())
    out.writes.push_back(write(std::move(what)));
  else if (what.then)
    out.answers.push_back(std::move(*what.then));
}

void group_shard::delete_in_batches(const std::string& id, const std::set<partition_name>& partitions,
                                    std::string_view cause, shard_output& out) {
  std::vector<group_record> records;
  for (auto& name : partitions) {
    records.emplace_back(offset_record{id, name, {}});
    if (records.size() == deletions_max)
      write_or_answer({id, std::exchange(records, {}), {}, {}, cause}, out);
  }
  write_or_answer({id, std::move(records), {}, {}, cause}, out);
}

std::vector<group_record> group_shard::group_tombstones(group_map::iterator of) {
  auto records = of->second.members.end(of->first);
  if (of->second.is_stored)
    records.emplace_back(generation_record{of->first, {}});
  return records;
}

std::set<partition_name> group_shard::offsets_in_flight(group_map::const_iterator of, bool only_transactional) const {
  std::set<partition_name> all;
  if (of->second.writing > 0)
    for (auto& [number, pending] : writes_)
      if (pending.group == of->first && (pending.transaction || !only_transactional))
        for (auto& record : pending.records)
          if (auto* one = std::get_if<offset_record>(&record))
            all.insert(one->of);
  return all;
}

shard_output group_shard::written(write_id write, errc code, moment now) {
  auto done = writes_.extract(write);
  CHECK(!done.empty(), "every write is answered once");
  auto& [id, records, then, transaction, deletion_cause] = done.mapped();
  auto of = make(id);
  --of->second.writing;
  if (code == errc::none)
    for (auto& record : records)
      replay_into(of, record, transaction ? transaction->producer : no_producer_id);
  shard_output out;
  if (is_passive(id))
    return out;
  if (then) {
    if (code != errc::none)
      then->code = code;
    out.answers.push_back(std::move(*then));
  }
  group_output made;
  auto& members = of->second.members;
  members.written(records, code, context_of(id, now), made);
  out.is_stuck = code == errc::too_large && is_queued(records.back()) && members.has_unwritten_changes();
  auto deferred = std::exchange(of->second.deferred, {});
  take(of, std::move(made), now, out);
  for (auto& [who, what] : deferred) {
    if (code == errc::none)
      dispatch(who, id, what, now, out);
    else
      out.answers.push_back({who, errc::coordinator_not_available, {}});
  }
  return out;
}

// --- delegation ---

bool group_shard::may_join(const std::string& id, const group_command& what) const {
  if (auto* shared = std::get_if<share_command>(&what))
    return creates_group(*shared) && has_room_for(id);
  if (auto* streams = std::get_if<std::shared_ptr<streams_heartbeat>>(&what))
    return (*streams)->joins() && has_room_for(id);
  auto* beat = std::get_if<consumer_heartbeat>(&what);
  return (beat ? beat->epoch == consumer_heartbeat::join_epoch : std::holds_alternative<join_group>(what))
         && has_room_for(id);
}

bool group_shard::has_members(const std::string& id) const {
  auto of = groups_.find(id);
  return of != groups_.end() && !of->second.members.is_deserted();
}

std::vector<std::string> group_shard::groups_with_members() const {
  std::vector<std::string> ids;
  for (auto& [id, known] : groups_)
    if (!known.members.is_deserted())
      ids.push_back(id);
  return ids;
}

bool group_shard::is_writing(const std::string& id) const {
  auto of = groups_.find(id);
  return of != groups_.end() && (of->second.writing > 0 || of->second.members.has_unwritten_changes());
}

std::optional<list_groups_reply::group> group_shard::listing_of(const std::string& id) const {
  auto of = groups_.find(id);
  if (of == groups_.end())
    return std::nullopt;
  auto& members = of->second.members;
  return list_groups_reply::group{id, members.protocol_type(), members.state(), members.type()};
}

std::unique_ptr<group_shard> group_shard::delegate(const std::string& id, moment now) {
  CHECK(!is_writing(id), "a delegate starts from all that is in the log");
  auto of = make(id);
  unschedule(of);
  delegated_[id] = *listing_of(id);
  auto other = std::make_unique<group_shard>(*settings_, ids_.next());
  other->settings_ = settings_; // the group points to them
  other->cluster_ = cluster_;
  other->offset_count_ = of->second.offsets.committed().size();
  for (auto& [producer, ids] : transactions_)
    if (ids.contains(id))
      other->transactions_[producer] = {id};
  other->forget_if_unused(other->groups_.insert(*of).first);
  other->loaded(now);
  other->next_expiry_ms_ = next_expiry_ms_;
  return other;
}

write_id group_shard::relay(const std::string& id, std::vector<group_record> records,
                            std::optional<offset_transaction> transaction) {
  return write({id, std::move(records), {}, std::move(transaction)});
}

void group_shard::reclaim(const std::string& id) {
  delegated_.erase(id);
  forget_if_unused(make(id));
}

// --- time ---

void group_shard::schedule(group_map::iterator which) {
  auto& [id, known] = *which;
  auto due_ms = known.members.due_ms();
  if (due_ms >= known.due_ms)
    return;
  unschedule(which);
  known.due_ms = due_ms;
  agenda_.emplace(due_ms, id);
}

void group_shard::unschedule(group_map::iterator which) {
  agenda_.erase({std::exchange(which->second.due_ms, no_deadline_ms), which->first});
}

/// Carries out what the members of a group came to.
void group_shard::take(group_map::iterator of, group_output made, moment now, shard_output& out) {
  auto& [id, known] = *of;
  for (auto& one : made.store) {
    std::vector<group_record> records;
    records.emplace_back(generation_record{id, std::move(one.what)});
    write_or_answer({id, std::move(records), std::move(one.then)}, out);
  }
  write_or_answer({id, known.members.next_write(context_of(id, now))}, out);
  std::move(made.answers.begin(), made.answers.end(), std::back_inserter(out.answers));
  schedule(of);
  forget_if_unused(of);
}

void group_shard::forget_if_unused(group_map::iterator which) {
  auto& [id, known] = *which;
  if (known.is_stored || known.writing > 0 || !known.offsets.empty() || !known.members.is_deserted()
      || known.members.type() != group_type::classic || delegated_.contains(id))
    return;
  unschedule(which);
  groups_.erase(which);
}

shard_output group_shard::tick(moment now) {
  shard_output out;
  std::vector<std::string> due;
  while (!agenda_.empty() && agenda_.begin()->first <= now.ms)
    due.push_back(std::move(agenda_.extract(agenda_.begin()).value().second));
  for (auto& id : due) {
    auto of = groups_.find(id);
    of->second.due_ms = no_deadline_ms;
    group_output made;
    of->second.members.tick(context_of(id, now), made);
    take(of, std::move(made), now, out);
  }
  if (next_expiry_ms_ <= now.ms) {
    next_expiry_ms_ = time_after(now.ms, settings_->offsets_retention_check_interval_ms);
    for (auto of = groups_.begin(); of != groups_.end(); ++of)
      if (!is_passive(of->first))
        expire_offsets(of, now, out);
  }
  return out;
}

/// Counts from when the group lost its last member, but for offsets that somebody has committed since.
bool group_shard::has_expired(const group& of, const stored_offset& one, moment now) const {
  if (one.expires_at != no_timestamp)
    return now.expiry_wall() >= one.expires_at;
  auto since = std::max(one.committed_at, of.members.empty_since().value_or(no_timestamp));
  return now.expiry_wall().value() - since.value() >= settings_->offsets_retention_ms;
}

void group_shard::expire_offsets(group_map::iterator of, moment now, shard_output& out) {
  auto& [id, known] = *of;
  auto in_use = known.members.topics_in_use();
  // `troupe group replay` keeps its position in such a group. Without it, finished jobs would run again.
  const auto is_replay_position =
      id.ends_with("-replay") && known.members.protocol_type().empty() && !known.offsets.committed().empty();
  if (!in_use || is_replay_position || context_of(id, now).cluster.is_actor(id))
    return;
  // A tombstone would land after these and undo them. Skipping their whole group would starve one that commits often.
  auto in_flight = offsets_in_flight(of, false);
  std::set<partition_name> gone;
  for (auto& [name, value] : known.offsets.committed())
    if (!in_use->contains(name.topic) && has_expired(known, value, now) && !in_flight.contains(name)
        && !known.offsets.is_pending(name) && !(value.link_version >= 0 && cluster_->mirrored_since(name.topic)))
      gone.insert(name);
  auto is_dead = gone.size() == known.offsets.committed().size() && !known.offsets.has_pending()
                 && known.members.is_deserted() && !is_writing(id);
  delete_in_batches(id, gone, "they have expired", out);
  if (is_dead)
    write_or_answer({id, group_tombstones(of)}, out);
}

/// What is still on its way to the log comes there before this; the last word on an offset counts.
shard_output group_shard::forget(const std::function<bool(const std::string&, const topic_id&)>& is_gone) {
  std::map<std::string, std::set<partition_name>> gone;
  std::map<std::string, std::map<partition_name, stored_offset>> adjusted;
  auto judge = [&](const std::string& id, const partition_name& name, const stored_offset& value, bool is_decided) {
    auto limit = cluster_->limit_of(name.topic, name.partition, value.topic, value.link_time());
    if (!limit && is_gone(name.topic, value.topic))
      gone[id].insert(name);
    if (!limit || (value.at <= limit->highest && (value.topic == limit->topic || value.topic.is_zero())))
      return;
    // This supersedes the offset of an open transaction, which must not take effect early.
    const auto& committed = groups_.at(id).offsets.committed();
    auto& kept = adjusted[id][name] = value;
    if (!is_decided)
      kept.at = committed.contains(name) ? committed.at(name).at : offset{0};
    kept.at = std::min(kept.at, limit->highest);
    kept.epoch = no_leader_epoch;
    kept.topic = limit->topic;
  };
  for (auto& entry : groups_)
    entry.second.offsets.for_each_latest(
        [&](auto& name, auto& value) { judge(entry.first, name, value, !entry.second.offsets.is_pending(name)); });
  for (auto& [number, pending] : writes_)
    for (auto& record : pending.records)
      if (auto* one = std::get_if<offset_record>(&record)) {
        gone[pending.group].erase(one->of);
        adjusted[pending.group].erase(one->of);
        if (one->value)
          judge(pending.group, one->of, *one->value, !pending.transaction);
      }
  shard_output out;
  for (auto& [id, offsets] : adjusted)
    for (auto& [name, value] : offsets)
      write_or_answer({id, {offset_record{id, name, std::move(value)}}}, out);
  for (auto& [id, names] : gone)
    delete_in_batches(id, names, topic_is_gone, out);
  return out;
}

} // namespace troupe::coordinator
