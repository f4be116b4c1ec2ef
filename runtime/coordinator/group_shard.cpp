#include "runtime/coordinator/group_shard.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

namespace troupe::coordinator {

namespace {

/// The records of one batch of deletions, which so fits into what a topic takes.
constexpr std::size_t deletions_max = 1'000;

} // namespace

// --- what is stored ---

void group_shard::replay(const group_record& what) {
  std::visit([this](auto& one) { replay_one(one); }, what);
}

void group_shard::replay_one(const offset_record& what) {
  auto of = make(what.group);
  auto& offsets = of->second.offsets;
  offset_count_ -= offsets.size();
  if (what.value)
    offsets[what.of] = *what.value;
  else
    offsets.erase(what.of);
  offset_count_ += offsets.size();
  forget_if_unused(of);
}

void group_shard::replay_one(const generation_record& what) {
  auto of = make(what.group);
  auto& [id, known] = *of;
  known.is_stored = what.value.has_value();
  if (!is_loaded_ && what.value)
    known.members.restore(*what.value);
  else if (!what.value && (!is_loaded_ || known.members.is_deserted()))
    known.members = classic_group{settings_};
  forget_if_unused(of);
}

void group_shard::loaded(moment now) {
  is_loaded_ = true;
  next_expiry_ms_ = time_after(now.ms, settings_.offsets_retention_check_interval_ms);
  for (auto of = groups_.begin(); of != groups_.end(); ++of) {
    of->second.members.begin(now);
    schedule(of);
  }
}

/// What nobody waits for are deletions, which may be many: several batches.
void group_shard::write(const std::string& id, std::vector<group_record> records, std::optional<given_answer> then,
                        shard_output& out) {
  auto of = make(id);
  while (!records.empty()) {
    auto& next = writes_[next_write_];
    next.group = id;
    auto is_last = records.size() <= deletions_max || then;
    if (is_last) {
      next.records = std::move(records);
      records.clear();
      next.then = std::move(then);
    } else {
      auto end = records.begin() + static_cast<std::ptrdiff_t>(deletions_max);
      next.records.assign(std::make_move_iterator(records.begin()), std::make_move_iterator(end));
      records.erase(records.begin(), end);
    }
    ++of->second.writing;
    out.writes.push_back(next_write_++);
  }
}

shard_output group_shard::written(write_id write, errc code, moment now) {
  auto done = writes_.extract(write);
  CHECK(!done.empty(), "every write is answered once");
  auto& [id, records, then] = done.mapped();
  shard_output out;
  --make(id)->second.writing;
  group_output made;
  for (auto& record : records) {
    if (code == errc::none)
      replay(record);
    auto* generation = std::get_if<generation_record>(&record);
    if (!generation || !generation->value)
      continue;
    auto& members = make(id)->second.members;
    if (code == errc::none)
      members.stored(*generation->value, now, made);
    else
      members.not_stored(generation->value->generation, code, now, made);
  }
  if (then) {
    if (code != errc::none)
      then->code = code;
    out.answers.push_back(std::move(*then));
  }
  take(make(id), std::move(made), out);
  return out;
}

// --- time ---

void group_shard::schedule(group_map::iterator which) {
  auto& [id, known] = *which;
  auto due_ms = known.members.due_ms();
  if (due_ms >= known.due_ms)
    return;
  if (known.due_ms != group::never_ms)
    agenda_.erase({known.due_ms, id});
  known.due_ms = due_ms;
  agenda_.emplace(due_ms, id);
}

/// Carries out what the members of a group came to.
void group_shard::take(group_map::iterator of, group_output made, shard_output& out) {
  for (auto& one : made.store) {
    std::vector<group_record> records;
    records.emplace_back(generation_record{of->first, std::move(one.what)});
    write(of->first, std::move(records), std::move(one.then), out);
  }
  std::move(made.answers.begin(), made.answers.end(), std::back_inserter(out.answers));
  schedule(of);
  forget_if_unused(of);
}

void group_shard::forget_if_unused(group_map::iterator which) {
  auto& [id, known] = *which;
  if (known.is_stored || known.writing > 0 || !known.offsets.empty() || !known.members.is_deserted())
    return;
  if (known.due_ms != group::never_ms)
    agenda_.erase({known.due_ms, id});
  groups_.erase(which);
}

shard_output group_shard::tick(moment now) {
  shard_output out;
  std::vector<std::string> due;
  while (!agenda_.empty() && agenda_.begin()->first <= now.ms)
    due.push_back(std::move(agenda_.extract(agenda_.begin()).value().second));
  for (auto& id : due) {
    auto of = groups_.find(id);
    of->second.due_ms = group::never_ms;
    group_output made;
    of->second.members.tick(now, made);
    take(of, std::move(made), out);
  }
  if (next_expiry_ms_ <= now.ms) {
    next_expiry_ms_ = time_after(now.ms, settings_.offsets_retention_check_interval_ms);
    expire_offsets(now, out);
  }
  return out;
}

/// Counts from when the group lost its last member, but for offsets that somebody has committed since.
bool group_shard::has_expired(const group& of, const stored_offset& one, moment now) const {
  if (one.expires_at != no_timestamp)
    return now.wall >= one.expires_at;
  auto since = std::max(one.committed_at, of.members.empty_since().value_or(no_timestamp));
  return now.wall.value() - since.value() >= settings_.offsets_retention_ms;
}

void group_shard::expire_offsets(moment now, shard_output& out) {
  // A tombstone would land after these and undo them. Skipping their whole group would starve one that commits often.
  std::set<std::pair<std::string, partition_name>> in_flight;
  for (auto& [number, pending] : writes_)
    for (auto& record : pending.records)
      if (auto* one = std::get_if<offset_record>(&record))
        in_flight.emplace(one->group, one->of);
  for (auto next = groups_.begin(); next != groups_.end();) {
    auto of = next++;
    auto& [id, known] = *of;
    auto in_use = known.members.topics_in_use();
    if (!in_use)
      continue;
    std::vector<group_record> gone;
    for (auto& [name, value] : known.offsets)
      if (!in_use->contains(name.topic) && has_expired(known, value, now) && !in_flight.contains({id, name}))
        gone.emplace_back(offset_record{id, name, {}});
    if (gone.size() == known.offsets.size() && known.is_stored && known.members.is_deserted() && known.writing == 0)
      gone.emplace_back(generation_record{id, {}});
    write(id, std::move(gone), {}, out);
  }
}

/// What is still on its way to the log comes there before this; the last word on an offset counts.
shard_output group_shard::forget(const std::function<bool(const std::string&, const topic_id&)>& is_gone) {
  std::map<std::string, std::set<partition_name>> gone;
  for (auto& [id, known] : groups_)
    for (auto& [name, value] : known.offsets)
      if (is_gone(name.topic, value.topic))
        gone[id].insert(name);
  for (auto& [number, pending] : writes_)
    for (auto& record : pending.records) {
      auto* one = std::get_if<offset_record>(&record);
      if (one && one->value && is_gone(one->of.topic, one->value->topic))
        gone[pending.group].insert(one->of);
      else if (one)
        gone[pending.group].erase(one->of);
    }
  shard_output out;
  for (auto& [id, names] : gone) {
    std::vector<group_record> records;
    for (auto& name : names)
      records.emplace_back(offset_record{id, name, {}});
    write(id, std::move(records), {}, out);
  }
  return out;
}

} // namespace troupe::coordinator
