#include "actors/operations/tier/repair.hpp"

#include "actors/operations/number_text.hpp"
#include "actors/operations/tier/backup_reader.hpp"
#include "actors/operations/tier/gap_markers.hpp"
#include "runtime/base/random.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/tier/gap_mark.hpp"
#include "runtime/tier/history.hpp"
#include "runtime/tier/manifest_draft.hpp"

#include <ranges>

namespace troupe::operations {
namespace {

/// Collects the data objects of a partition's own history that exist.
class object_finder {
public:
  /// `state` has the history as of its manifest.
  object_finder(objects::object_store& store, const std::string& folder, const metadata::tier_state& state,
                std::set<std::string> damaged)
      : calls_(store), reader_(store), folder_(folder), state_(state), taken_(std::move(damaged)) {
    found.folders = {folder};
  }

  /// Missing and damaged pages are skipped. Objects from `uncommitted_sequence` on may be orphans.
  result<void> add_listed(const tier::manifest& listed, std::uint64_t uncommitted_sequence = UINT64_MAX) {
    for (const auto& folder : listed.folders)
      if (auto done = list(folder); !done)
        return done;
    for (const auto& entry : listed.parts) {
      auto objects = entry.is_page ? reader_.page(listed, entry) : tier::part_list{entry};
      if (!objects && !is_damage(objects.error()))
        return fail(std::move(objects));
      for (const auto& one : objects.value_or(tier::part_list{}))
        add(one, listed.folders[one.folder], one.id.sequence >= uncommitted_sequence);
    }
    for (const auto& [epoch, start] : listed.epochs)
      epochs_.try_emplace(start, epoch);
    return {};
  }

  /// From the other manifests and the data objects themselves. The newest come first, because they may have replaced a
  /// corrupt object. Within one commit, the manifest does. Without the committed manifest, each other one
  /// vouches for the objects that it has taken over from its predecessor.
  result<void> add_unlisted(bool has_manifest) {
    takes_gaps_ = false; // those of a repair that was never committed would hide a loss
    auto done = list(folder_);
    std::set<std::tuple<std::uint64_t, bool, std::string>, std::greater<>> newest_first;
    for (const auto& key : present_)
      if (auto id = tier::id_of(folder_, key); id && !key.ends_with(tier::page_suffix))
        newest_first.emplace(id->sequence, key.ends_with(tier::manifest_suffix), key);
    for (const auto& [sequence, is_manifest, key] : newest_first) {
      if (!done || taken_.contains(key) || is_complete())
        continue;
      if (const auto id = *tier::id_of(folder_, key); !is_manifest) {
        if (is_ours(id))
          done = calls_.get(key).transform([&](const bytes& data) { add_scanned(id, data.view()); });
      } else if (auto listed = reader_.manifest(key)) {
        done = add_listed(*listed, has_manifest ? 0 : sequence);
      } else if (!is_damage(listed.error())) {
        return fail(std::move(listed));
      }
    }
    return done;
  }

  /// The object that continues at `from`, or else the next one. Only the first may begin lower.
  const tier::part* next(offset from) const {
    auto after = by_base_.upper_bound(from);
    if (after != by_base_.begin())
      if (const auto& one = std::prev(after)->second; one.base == from || (from == state_.start && one.end > from))
        return &one;
    return after == by_base_.end() ? nullptr : &after->second;
  }

  bool is_complete() const {
    auto end = state_.start;
    for (const auto* one = next(end); one && one->base <= end && end < state_.end; one = next(end))
      end = one->end;
    return end >= state_.end;
  }

  /// The objects that continue each other, or follow a gap.
  tier::manifest intact() const {
    auto listed = found;
    for (const auto* one = next(state_.start); one != nullptr; one = next(one->end))
      listed.parts.push_back(*one);
    return listed;
  }

  storage::epoch_cache epochs() const {
    storage::epoch_cache all;
    for (const auto& [start, epoch] : epochs_)
      if (start < state_.end && epoch <= state_.last_epoch)
        all.add(epoch, start);
    return all;
  }

  tier::manifest found;          ///< only its folders
  std::set<std::string> orphans; ///< a leader may be about to remove these keys, so no manifest may list them again

private:
  result<void> list(const std::string& folder) {
    if (!listed_.insert(folder).second)
      return {};
    return calls_.list(folder).transform([this](tier::listing&& objects) {
      for (auto& one : objects)
        present_.insert(std::move(one.key));
    });
  }

  bool is_ours(const tier::object_id& id) const {
    return tier::is_own(state_, id) || !tier::writer_at(state_.history, id.sequence);
  }

  void add(tier::part one, const std::string& folder, bool may_be_orphan) {
    auto key = tier::object_key(folder, one.id, tier::data_suffix);
    if (!present_.contains(key) || !taken_.insert(key).second || (folder == folder_ && !is_ours(one.id))
        || one.end <= state_.start || one.end > state_.end || (!takes_gaps_ && tier::is_gap_object(one)))
      return;
    one.folder = static_cast<std::uint32_t>(std::ranges::find(found.folders, folder) - found.folders.begin());
    if (one.folder == found.folders.size())
      found.folders.push_back(folder);
    by_base_.try_emplace(one.base, one);
    if (may_be_orphan && folder == folder_)
      orphans.insert(key);
  }

  /// The footer is what follows the last batch.
  void add_scanned(const tier::object_id& id, std::string_view data) {
    tier::part one{.id = id, .base = no_offset, .end = no_offset, .uploaded_at = state_.uploaded_at};
    std::map<offset, leader_epoch> epochs;
    for (record::batch_cursor batches{data}; auto batch = batches.next();) {
      if (!batch->crc_ok())
        break;
      if (batch->is_control() && batch->max_timestamp() == no_timestamp) // only a repair writes such a marker
        one.uploaded_at = tier::marked_gap_upload_time;
      one.base = one.base == no_offset ? batch->base_offset() : one.base;
      one.end = batch->next_offset();
      one.max_timestamp = std::max(one.max_timestamp, batch->max_timestamp());
      one.data_bytes += batch->size();
      if (epochs.empty() || epochs.rbegin()->second != batch->partition_leader_epoch())
        epochs.emplace(batch->base_offset(), batch->partition_leader_epoch());
    }
    one.footer_bytes = static_cast<std::uint32_t>(data.size() - one.data_bytes);
    if (one.data_bytes == 0 || !tier::decode_footer(data.substr(one.data_bytes), one))
      return;
    add(one, folder_, true);
    epochs_.merge(epochs);
  }

  objects::blocking_store calls_;
  backup_reader reader_;
  const std::string& folder_;
  const metadata::tier_state& state_;
  std::set<std::string> listed_;
  std::set<std::string> present_;
  std::set<std::string> taken_; ///< or ruled out
  std::map<offset, tier::part> by_base_;
  std::map<offset, leader_epoch> epochs_;
  bool takes_gaps_ = true;
};

/// The commits after that of the lost manifest wrote nothing. 0.3.0 made such ones on top of a newer head, which so
/// becomes undecided again.
result<void> reconsider_heads(const backup_reader& reader, const std::string& folder, const tier::object_id& lost,
                              const std::string& lost_key, repair_plan& plan) {
  auto& history = plan.state.history;
  history.checked_sequence = lost.sequence;
  history.unchecked_epoch = lost.epoch + 1;
  auto keys = reader.head_keys(folder);
  if (!keys)
    return fail(std::move(keys));
  for (const auto& key : *keys) {
    auto head = reader.whole_head(key);
    if (!head)
      return fail(std::move(head));
    if (head->state.manifest == lost_key)
      plan.dead_heads.push_back(key);
    else if (head->damage.empty() && head->state.history.writer() == tier::no_writer && head->state.end > plan.state.end
             && tier::descends_from(head->state, plan.state))
      plan.newer_end = std::max(plan.newer_end, head->state.end);
  }
  if (plan.newer_end == no_offset)
    history = {history.writers};
  return {};
}

/// Gap objects stand for what is missing, up to where the leader's log can supply the rest.
result<tier::manifest> chain_objects(const object_finder& finder, gap_markers& lost_markers, const std::string& folder,
                                     offset local_start, const std::function<tier::object_id()>& next_id,
                                     timestamp_ms now, repair_plan& plan) {
  auto listed = finder.found;
  auto epochs = finder.epochs();
  auto& state = plan.state;
  for (auto end = state.start; end < state.end; end = listed.parts.back().end) {
    const auto* one = finder.next(end);
    if (one && one->base <= end) {
      auto& entry = listed.parts.emplace_back(*one);
      if (auto key = listed.key_of(entry); finder.orphans.contains(key)) {
        entry.id = next_id();
        plan.objects.push_back({listed.key_of(entry), {}, key});
      }
      continue;
    }
    if (local_start != no_offset && local_start <= end) {
      state.end = end;
      state.last_epoch = epochs.epoch_at(end - 1);
      break;
    }
    auto gap_end = std::min(one ? one->base : state.end, local_start == no_offset ? state.end : local_start);
    auto epoch = gap_end == state.end ? state.last_epoch : epochs.epoch_at(end);
    auto markers = lost_markers.take(end, gap_end);
    if (!markers)
      return fail(std::move(markers));
    auto gap = marked_gap_object(end, gap_end, epoch, *markers).finish({});
    gap.entry.id = next_id();
    gap.entry.uploaded_at = markers->empty() ? now : tier::marked_gap_upload_time;
    gap.entry.max_timestamp = state.max_timestamp; // retention takes it no earlier than the records behind it
    std::string content;
    for (const auto& slice : gap.content)
      content += slice.view();
    plan.objects.push_back({tier::object_key(folder, gap.entry.id, tier::data_suffix), bytes::copy_of(content)});
    plan.lost.push_back({end, gap_end});
    listed.parts.push_back(gap.entry);
  }
  epochs.truncate_back(state.end);
  listed.epochs = epochs.starts();
  return listed;
}

result<std::optional<repair_plan>> plan_backup_repair(objects::object_store& store, const std::string& folder,
                                                      const metadata::tier_state& old,
                                                      const std::set<std::string>& damaged) {
  auto needed = backup_reader{store}.listed_keys(old.manifest);
  auto present = needed.and_then([&](const auto&) { return objects::blocking_store{store}.list(folder); });
  if (!present && !is_damage(present.error()))
    return fail(std::move(present));
  auto is_intact = [&](const std::string& key) {
    return !damaged.contains(key)
           && (!key.starts_with(folder) || std::ranges::binary_search(*present, key, {}, &objects::listed_object::key));
  };
  if (present && std::ranges::all_of(*needed, is_intact))
    return std::nullopt;
  repair_plan plan{.cause = "objects of its backup are missing or corrupt",
                   .state = {.kind = old.kind, .sequence = old.sequence + 1, .history = old.history}};
  plan.state.history.is_adopted = false;
  return plan;
}

} // namespace

result<std::optional<repair_plan>> plan_repair(objects::object_store& store, const std::string& folder,
                                               const live_partition& partition, metadata::writer_token writer,
                                               std::uint64_t seed, timestamp_ms now,
                                               const std::set<std::string>& damaged) {
  auto old = partition.state;
  if (partition.has_gap()) { // the store should have those records too
    old.end = partition.local_start;
    old.last_epoch = std::max(old.last_epoch, partition.epoch_before_local);
  }
  if (!old.has_records())
    return std::nullopt;
  if (!old.is_tiered())
    return plan_backup_repair(store, folder, old, damaged);
  const backup_reader reader{store};
  auto current = old.manifest.empty() ? tier::manifest{} : reader.manifest(old.manifest);
  if (!current && !is_damage(current.error()))
    return fail(std::move(current));
  auto lost = current ? std::nullopt : tier::id_of(folder, old.manifest);
  auto as_of_manifest = old;
  as_of_manifest.sequence = lost ? lost->sequence : old.sequence;
  object_finder finder{store, folder, as_of_manifest, damaged};
  auto done = current ? finder.add_listed(*current) : result<void>{};
  if (done && current && finder.is_complete())
    return std::nullopt;
  if (done = done.and_then([&] { return finder.add_unlisted(current.has_value()); }); !done)
    return fail(std::move(done));

  repair_plan plan{!current              ? sentence_of(current.error())
                   : partition.has_gap() ? "its leader's log starts above the end of the store"
                                         : "objects that its manifest lists are missing or corrupt"};
  auto& state = plan.state = old;
  plan.raises_end = partition.has_gap();
  ++state.sequence;
  state.history.is_adopted = false;
  tier::begin_writer(state.history, writer, as_of_manifest.sequence + 1);
  if (done = lost ? reconsider_heads(reader, folder, *lost, old.manifest, plan) : result<void>{}; !done)
    return fail(std::move(done));
  random_source random{seed ^ static_cast<std::uint64_t>(now.value())};
  auto epoch = lost ? lost->epoch : std::max(old.last_epoch, leader_epoch{0});
  auto next_id = [&] { return tier::object_id{state.sequence, epoch, tier::nonce_of(writer, random.next())}; };
  auto intact = finder.intact();
  if (current)
    intact.unfinished = current->unfinished;
  gap_markers lost_markers{store, std::move(intact), partition.state.end};
  auto chained = chain_objects(finder, lost_markers, folder, partition.local_start, next_id, now, plan);
  if (!chained)
    return fail(std::move(chained));
  auto& listed = *chained;
  if (current && state.end == partition.state.end && plan.lost.empty())
    listed.unfinished = current->unfinished;
  auto all = listed.parts.empty() ? tier::part{} : tier::summary_of(listed.parts);
  state.size_bytes = static_cast<std::int64_t>(all.data_bytes);
  state.manifest = tier::object_key(folder, next_id(), tier::manifest_suffix);
  plan.objects.push_back({state.manifest, tier::encode_manifest(listed)});
  return plan;
}

} // namespace troupe::operations
