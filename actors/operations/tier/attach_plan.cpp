#include "actors/operations/tier/attach_plan.hpp"

#include "actors/operations/moment.hpp"
#include "actors/operations/tier/backup_reader.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/tier/history.hpp"

#include <troupe/cluster_access.hpp>

namespace troupe::operations {

namespace {

constexpr std::size_t attach_requests_max = 32;
/// Also gets past the heads that the other writer still has in flight.
constexpr std::uint64_t choice_sequence_gap = 1'000;

/// Those that decide how a topic uses the store.
result<metadata::topic_options> tiering_options(admin_client& admin, const std::string& topic) {
  return admin.describe_configs({.name = topic}).transform([](const auto& configs) {
    metadata::config_overrides chosen;
    for (const auto& one : configs)
      if (one.value && (one.name.starts_with("remote.") || one.name == "cleanup.policy"))
        chosen[one.name] = *one.value;
    return metadata::topic_defaults{}.resolve(chosen);
  });
}

class choice_planner {
public:
  choice_planner(const upkeep& run, const live_store& cluster, timestamp_ms now, partition_choice& one)
      : run_(run), cluster_(cluster), now_(now), one_(one), own_(one.live.state) {}

  result<void> plan() {
    auto done =
        find_other().and_then([this] { return cluster_.is_detached || one_.other ? find_damage() : result<void>{}; });
    if (done && cluster_.is_detached && !one_.other && !one_.repair)
      done = find_later_deletion();
    if (!done || (!one_.other && !one_.repair))
      return done;
    if (differs_only_in_start_) {
      one_.shared_end = own_.end;
    } else if (one_.other && one_.log) {
      const auto& [key, state, listed, parts, damage, missing_from] = *one_.other;
      one_.shared_end =
          shared_end(*one_.log, {state.start, state.end, listed ? listed->epochs : decltype(listed->epochs){}});
    }
    choose();
    return {};
  }

private:
  /// The highest whole head of the other history, or else its highest.
  result<void> find_other() {
    auto keys = reader_.head_keys(folder_);
    std::optional<tier::stored_head> twin; // of another writer, with the same content
    for (const auto& key : keys.value_or(std::vector<std::string>{})) {
      auto name = *tier::head_name_of(folder_, key);
      one_.writers.insert(name.writer);
      highest_sequence_ = std::max(highest_sequence_, name.sequence);
      if (tier::is_own(own_, name))
        own_head_key_ = std::max(own_head_key_, key);
      if (!tier::is_undecided(own_, name, cluster_.writer) || (one_.other && one_.other->damage.empty()))
        continue;
      auto head = reader_.whole_head(key);
      if (!head)
        return fail(std::move(head));
      if (tier::has_same_content(head->state, own_))
        twin = std::move(*head);
      else if (!one_.other || head->damage.empty())
        one_.other = std::move(*head);
    }
    // It would be another history after the next upload. A leader that has yet to compare skips its sequence by itself.
    if (!one_.other && own_.history.is_checked() && own_.history.writer() == cluster_.writer)
      one_.other = std::move(twin);
    // A history whose records were all deleted is listed too, because its offsets will be used again.
    if (own_.sequence == 0 && one_.other && one_.other->state.end <= offset{0})
      one_.other.reset();
    return keys.transform([](const auto&) {});
  }

  /// A commit that only raises the start has no sequence of its own. So its head is no other history, although the
  /// disks may be older than that commit.
  result<void> find_later_deletion() {
    const auto head_sequence = tier::sequence_of_head(folder_, own_head_key_);
    if (!head_sequence || !own_.has_records())
      return {};
    // The head stays until the cluster is attached, so only the gap shows that the disks have already been chosen.
    if (own_.sequence >= *head_sequence + choice_sequence_gap)
      return {};
    return reader_.whole_head(own_head_key_).transform([this](tier::stored_head head) {
      differs_only_in_start_ = head.state.start > own_.start && tier::has_same_content(head.state, own_from(head));
      if (differs_only_in_start_)
        one_.other = std::move(head);
    });
  }

  /// The state of the disks with the start of `head`.
  metadata::tier_state own_from(const tier::stored_head& head) const {
    auto raised = own_;
    raised.start = head.state.start;
    return raised;
  }

  result<void> find_damage() {
    auto live = one_.live;
    if (one_.log && one_.log->end < own_.end) // the log cannot supply the rest
      live.local_start = own_.end;
    if (one_.log)
      live.epoch_before_local = storage::epoch_cache{one_.log->epochs}.epoch_at(live.local_start - 1);
    auto seed = run_.admin.access().seed.value_or(system_seed());
    return plan_repair(*run_.store.objects, folder_, live, cluster_.writer, seed, now_)
        .transform([this](auto&& planned) {
          one_.repair = planned;
          if (planned && !own_.is_tiered() && one_.log && one_.log->end < own_.end)
            one_.repair->lost = {{one_.log->end, own_.end}};
        });
  }

  /// Why there is nothing to take from the store; empty if there is.
  std::string why_unusable() const {
    if (!one_.other || tier::has_same_content(one_.other->state, own_))
      return "the store has no newer history";
    if (!one_.other->damage.empty())
      return "the store's history is damaged: " + one_.other->damage;
    if (own_.kind != one_.other->state.kind || own_.kind != one_.wanted_kind || own_.kind == metadata::tier_kind::none)
      return "its tiering or cleanup policy was changed in one of the histories";
    return {};
  }

  bool has_diverged() const { return one_.shared_end < std::min(one_.log->end, one_.other->state.end); }

  /// Two copies of a cluster use the same leader epochs, so replicas could not tell new records from the store's.
  bool has_own_records() const {
    return !one_.live.is_unwritten || (has_diverged() && one_.log->last_epoch() > one_.other->state.last_epoch);
  }

  bool only_adds() const {
    auto first_kept = own_.start;
    if (one_.repair && !one_.repair->lost.empty() && one_.repair->lost.front().base <= own_.start)
      first_kept = one_.repair->lost.front().end;
    const auto& other = one_.other->state;
    return own_.is_tiered() && other.start <= first_kept && other.end >= own_.end && !has_diverged()
           && !has_own_records();
  }

  void choose() {
    using enum kept_history;
    const auto wanted = run_.arguments.keep;
    const auto unusable = why_unusable();
    if (own_.sequence == 0) {
      one_.keeps = disks;
      one_.remark = "it does not use the store in this cluster";
    } else if (!one_.log || one_.live.local_start == no_offset) {
      one_.blocker = "has no leader that responds: start its replicas, or see `troupe topic describe`";
    } else if (wanted == disks || (wanted == store && !unusable.empty())) {
      one_.remark = wanted == store ? unusable : "";
      keep(disks, one_.repair ? one_.repair->state : own_);
    } else if (wanted == store && differs_only_in_start_) { // so the store has no record that a write could contradict
      keep(store, own_from(*one_.other));
    } else if (wanted == store && has_own_records()) {
      one_.blocker = "may have taken writes at offsets that the store has too: first use `--keep disks --topic "
                     + one_.topic + "`, and read the store's records with `troupe restore --topic " + one_.topic
                     + " --as NAME --writer " + std::to_string(one_.other->state.history.writer().value()) + '`';
    } else if (wanted == store || (wanted == additions && unusable.empty() && only_adds())) {
      keep(store, one_.other->state);
      one_.state->history.is_adopted = true;
      one_.repair.reset();
    }
  }

  void keep(kept_history which, metadata::tier_state state) {
    state.history = {.writers = state.history.writers, .is_adopted = state.history.is_adopted};
    tier::begin_writer(state.history, cluster_.writer, (which == kept_history::store ? state : own_).sequence + 1);
    state.sequence = std::max(own_.sequence, highest_sequence_) + choice_sequence_gap;
    one_.keeps = which;
    one_.state = std::move(state);
  }

  const upkeep& run_;
  const live_store& cluster_;
  timestamp_ms now_;
  partition_choice& one_;
  const metadata::tier_state& own_;
  backup_reader reader_{*run_.store.objects, run_.arguments.writer};
  std::string folder_ = tier::partition_folder(cluster_.cluster_id, one_.name);
  std::uint64_t highest_sequence_ = 0;
  std::string own_head_key_;           ///< the highest of this history
  bool differs_only_in_start_ = false; ///< `one_.other` is that head, and has deleted records that the disks have
};

} // namespace

offset_range partition_choice::on_disks() const {
  const auto& own = live.state;
  return !log ? offset_range{own.start, own.end}
              : offset_range{own.is_tiered() ? own.start : log->start, std::max(own.end, log->end)};
}

std::vector<offset_range> partition_choice::lost_on_disks() const {
  return repair ? repair->lost : std::vector<offset_range>{};
}

result<std::vector<partition_choice>> plan_partition_choices(const upkeep& run, const live_store& cluster,
                                                             std::set<metadata::writer_token>* writers) {
  std::vector<partition_choice> all;
  admin_client::partitions_by_topic existing;
  objects::blocking_store calls{*run.store.objects};
  auto folders = calls.list_folders(tier::cluster_folder(cluster.cluster_id));
  if (!folders)
    return fail(std::move(folders));
  for (const auto& topic : cluster.topics) {
    if (!run.arguments.topics.empty() && std::ranges::count(run.arguments.topics, topic.name) == 0)
      continue;
    auto stored = std::ranges::binary_search(*folders, topic.id.to_string())
                      ? calls.list_folders(tier::topic_folder(cluster.cluster_id, topic.id))
                      : std::vector<std::string>{};
    if (!stored)
      return fail(std::move(stored));
    std::size_t count = 0;
    for (const auto& name : *stored)
      count = std::max<std::size_t>(count, strings::to_number<std::uint16_t>(name).value_or(0) + 1U);
    for (std::size_t i = 0; i < topic.partitions.size(); ++i)
      count = std::max(count, topic.partitions[i].state.sequence > 0 ? i + 1 : 0);
    for (std::size_t i = 0; i < count; ++i) {
      const auto id = existing[topic.name].emplace_back(static_cast<std::int32_t>(i));
      all.push_back({topic.name, {topic.id, id}, i < topic.partitions.size() ? topic.partitions[i] : live_partition{}});
    }
  }
  std::map<std::string, metadata::topic_options> options;
  for (const auto& [topic, partitions] : existing) {
    auto described = tiering_options(run.admin, topic);
    if (!described)
      return fail(std::move(described));
    options.emplace(topic, std::move(*described));
  }
  const auto logs = describe_replica_logs(run.admin, existing);
  const auto now = wall_time(run.admin);
  std::vector<result<void>> planned(all.size());
  for_each_parallel(all.size(), attach_requests_max, [&](std::size_t index) {
    auto& one = all[index];
    if (auto log = logs.find({one.topic, one.name.partition, one.live.leader}); log != logs.end())
      one.log = log->second;
    one.wanted_kind = metadata::wanted_tier(options.at(one.topic), one.topic, one.live.state.kind);
    planned[index] = choice_planner{run, cluster, now, one}.plan();
  });
  for (auto& one : planned)
    if (!one)
      return fail(std::move(one));
  if (writers)
    for (const auto& one : all)
      writers->insert(one.writers.begin(), one.writers.end());
  std::erase_if(all, [](const partition_choice& one) { return !one.other && !one.repair; });
  return all;
}

} // namespace troupe::operations
