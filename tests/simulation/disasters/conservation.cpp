#include "tests/simulation/disasters/conservation.hpp"

#include <algorithm>
#include <spdlog/fmt/fmt.h>

namespace troupe::simulation::cluster {

namespace {

const known_record* at_offset(const holding& in, std::int64_t offset) {
  auto found = in.records->find(offset);
  return offset < in.from || found == in.records->end() ? nullptr : &found->second;
}

bool is_same(const written_to& record, const auto& other) {
  return record.key == other.key && record.value == other.value;
}

bool has_copy(const holding& in, const written_to& record) {
  const auto* found = at_offset(in, record.offset);
  return found && is_same(record, *found);
}

bool has_safe_copy(const std::vector<const holding*>& all, const written_to& record) {
  return std::ranges::any_of(all, [&](const holding* one) { return one->is_safe && has_copy(*one, record); });
}

std::map<std::string_view, std::int64_t> latest_offsets(const std::vector<const holding*>& all) {
  std::map<std::string_view, std::int64_t> latest;
  for (const auto* one : all)
    for (const auto& [offset, record] : *one->records)
      if (record.fate == known_record::outcome::committed)
        latest[record.key] = std::max(latest[record.key], offset);
  return latest;
}

} // namespace

void conservation::wrong(const written_to& record, const std::string& why) {
  auto value = record.value.value_or("null").substr(0, 24);
  std::ranges::replace_if(
      value, [](char one) { return one < ' '; }, '?');
  report_.fail(outcome::correctness, fmt::format("conservation: offset {} of {}{} ('{}' = '{}') {}", record.offset,
                                                 record.cluster, record.where.to_string(), record.key, value, why));
}

void conservation::acknowledged(written_to record) {
  auto& added = records_[record.where].emplace(record.offset, tracked{record})->second;
  added.had_copy = !added.is_cached;
}

void conservation::aborted(written_to record) {
  if (record.value) // a tombstone cannot be told from another one
    aborted_.push_back(std::move(record));
}

void conservation::written_by_clone(written_to record) {
  if (record.value)
    of_clones_.push_back(std::move(record));
}

void conservation::id_given(const std::string& cluster, const std::string& kind, std::int64_t id,
                            const std::string& meaning) {
  if (const auto& first = ids_[{cluster, kind}].emplace(id, meaning).first->second; first != meaning)
    report_.fail(outcome::correctness,
                 fmt::format("conservation: {} {} was given to {} and to {}", kind, id, first, meaning));
}

conservation::deletion_id conservation::deleting(const std::string& cluster, const place& where, std::int64_t before,
                                                 std::optional<std::int64_t> within_ms) {
  deletions_.push_back({cluster, where, before, within_ms ? now_ms_() + *within_ms : INT64_MAX});
  return deletions_.size() - 1;
}

void conservation::stop_deleting(const place& where) {
  for (auto& one : deletions_)
    if (one.where == where && one.until_ms == INT64_MAX)
      one.until_ms = now_ms_();
}

void conservation::for_each_record(const census& found, const std::function<void(tracked&, const holdings&)>& visit) {
  std::map<place, holdings> by_place;
  for (const auto& one : found)
    by_place[one.where].push_back(&one);
  for (auto& [where, records] : records_) {
    const auto& here = by_place[where];
    auto latest = latest_offsets(records.begin()->second.is_compacted ? here : holdings{});
    for (auto& [offset, record] : records) {
      auto newer = latest.find(record.key);
      record.is_superseded |= newer != latest.end() && newer->second > offset;
      visit(record, here);
    }
  }
}

void conservation::disk_wiped(const std::string& cluster) {
  for_each_record(
      {}, [&](tracked& record, const holdings&) { record.had_copy &= !record.is_cached || record.cluster != cluster; });
}

void conservation::lose(const std::string& cluster, const census& left, const selection& among) {
  for_each_record(left, [&](tracked& record, const holdings& here) {
    auto is_safe = [&](const holding* one) {
      return one->cluster == cluster && one->is_safe && has_copy(*one, record);
    };
    if (!among(record.where, record.offset) || std::ranges::any_of(here, is_safe))
      return;
    record.safe_in.erase(cluster);
    record.is_at_home &= record.cluster != cluster;
    record.was_gone |= record.cluster == cluster && std::ranges::none_of(here, [&](const holding* one) {
                         return one->cluster == cluster && has_copy(*one, record);
                       });
  });
}

void conservation::undo_deletions(const std::string& cluster, deletion_id first, const census& disks) {
  for_each_record(disks, [&](tracked& record, const holdings& here) {
    if (has_safe_copy(here, record))
      for (auto id = first; id < deletions_.size(); ++id)
        if (deletions_[id].cluster == cluster && deletions_[id].until_ms != INT64_MAX)
          record.undone.insert(id);
  });
}

void conservation::discard(const std::string& cluster, const selection& among, const census& left) {
  lose(cluster, left, among);
  for_each_record({}, [&](tracked& record, const holdings&) {
    if (among(record.where, record.offset))
      record.discarded_in.insert(cluster);
  });
}

void conservation::give_up_other_histories(const std::string& cluster, const census& own) {
  for_each_record(own, [&](tracked& record, const holdings& here) {
    if (record.cluster == cluster && (!record.is_at_home || record.named_in.contains(cluster))
        && std::ranges::none_of(here, [&](const holding* one) { return has_copy(*one, record); })) {
      record.safe_in.erase(cluster);
      record.discarded_in.insert(cluster);
    }
  });
}

void conservation::name_as_lost(const std::string& cluster, const selection& among) {
  for_each_record({}, [&](tracked& record, const holdings&) {
    if (among(record.where, record.offset))
      record.named_in.insert(cluster);
  });
}

void conservation::leave_in_store(const std::string& cluster, const selection& among) {
  for_each_record({}, [&](tracked& record, const holdings&) {
    if (among(record.where, record.offset))
      record.left_by.insert(cluster);
  });
}

void conservation::name_left_in_store(const std::string& cluster, const census& own) {
  for_each_record(own, [&](tracked& record, const holdings& here) {
    if (record.left_by.contains(cluster) && !has_safe_copy(here, record))
      record.named_in.insert(cluster);
  });
}

void conservation::name_late_uploads(const std::string& cluster, const selection& among) {
  for_each_record({}, [&](tracked& record, const holdings&) {
    if (record.was_gone && among(record.where, record.offset))
      record.named_in.insert(cluster);
  });
}

/// Whether no other record may get its offset in the cluster that acknowledged it.
bool conservation::holds_offset(const tracked& record) const {
  auto failure = caches_lost_ms_.find(record.cluster);
  auto was_in_window = record.is_cached && failure != caches_lost_ms_.end() && failure->second >= record.sent_ms
                       && !record.safe_in.contains(record.cluster);
  return record.is_at_home && !was_in_window && !record.named_in.contains(record.cluster);
}

bool conservation::is_removed(const tracked& record, bool counts_keeper) const {
  auto is_kept = counts_keeper && keeper_ && record.safe_in.contains(*keeper_);
  auto covers = [&](const deletion& one) {
    return one.where == record.where && record.offset < one.before && record.sent_ms <= one.until_ms
           && (!is_kept || one.cluster == keeper_)
           && !record.undone.contains(static_cast<deletion_id>(&one - deletions_.data()));
  };
  return record.is_superseded || now_ms_() >= record.expires_ms || std::ranges::any_of(deletions_, covers);
}

void conservation::check_copies(const census& found, const std::string& when) {
  saw_compaction_ = false;
  for_each_record(found, [&](tracked& record, const holdings& here) {
    auto has_one = false;
    for (const auto* one : here) {
      if (!has_copy(*one, record))
        continue;
      has_one = true;
      record.had_copy |= one->cluster == record.cluster;
      if (one->is_safe && !record.discarded_in.contains(one->cluster))
        record.safe_in.insert(one->cluster);
    }
    saw_compaction_ |=
        !has_one && record.is_superseded && record.is_at_home
        && std::ranges::any_of(here, [&](const holding* one) { return !one->is_safe && one->from <= record.offset; });
    if (!has_one && ((record.had_copy && holds_offset(record)) || !record.safe_in.empty()) && !is_removed(record, true))
      wrong(record, "has lost its last copy " + when);
  });
}

void conservation::check_kept(const std::string& cluster, const census& before, const census& after) {
  auto is_in = [](const holdings& here, const tracked& record) {
    return std::ranges::any_of(here, [&](const holding* one) { return has_copy(*one, record); });
  };
  std::set<const tracked*> had;
  for_each_record(before, [&](const tracked& record, const holdings& here) {
    if (is_in(here, record) && !record.discarded_in.contains(cluster))
      had.insert(&record);
  });
  for_each_record(after, [&](const tracked& record, const holdings& here) {
    if (had.contains(&record) && !is_in(here, record) && !is_removed(record, false))
      wrong(record, "had survived the disaster, and the recovery has destroyed it");
  });
}

void conservation::check_readable(const census& read, const std::optional<std::string>& cluster) {
  for_each_record(read, [&](tracked& record, const holdings& here) {
    auto is_owed = holds_offset(record) && cluster.value_or(record.cluster) == record.cluster;
    for (const auto* one : here)
      if (const auto* found = at_offset(*one, record.offset);
          is_owed && found && one->cluster == record.cluster && one->is_safe && !is_same(record, *found))
        wrong(record, "now stands for another record");
    // A gap at the start of a log moves that start, and a mirror follows unless it keeps deleted records.
    auto has_older = [&](const holding* one) {
      return one->cluster == record.cluster && one->records->begin() != one->records->lower_bound(record.offset);
    };
    auto is_followed = is_gap(record.cluster, record.where, record.offset) && std::ranges::none_of(here, has_older)
                       && !(keeper_ && record.safe_in.contains(*keeper_));
    is_owed |= !cluster && !is_followed && !std::ranges::includes(record.named_in, record.safe_in);
    if (is_owed && std::ranges::none_of(here, [&](const holding* one) { return has_copy(*one, record); })
        && !is_removed(record, !cluster))
      wrong(record, "is not readable, and no command has named it as lost");
  });
  for (const auto* hidden : {&aborted_, &of_clones_})
    for (const auto& record : *hidden)
      for (const auto& one : read)
        if (one.where == record.where && has_copy(one, record))
          wrong(record,
                (hidden == &aborted_ ? "was aborted, and " : "is a clone's, and ") + one.cluster + "delivers it");
  check_offsets();
}

void conservation::check_offsets() {
  for (const auto& [where, records] : records_)
    for (auto one = records.begin(); one != records.end(); ++one)
      for (auto later = std::next(one); later != records.end() && later->first == one->first; ++later)
        if (later->second.cluster == one->second.cluster && holds_offset(one->second)
            && !is_same(one->second, later->second))
          wrong(one->second, "was acknowledged again for another record");
}

} // namespace troupe::simulation::cluster
