#include "tests/simulation/tiering/tiering_run.hpp"

#include "config/node/data_directories.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/storage/checkpoint.hpp"
#include "runtime/tier/layout.hpp"
#include "runtime/tier/tier_options.hpp"
#include "tests/simulation/tiering/store_outages.hpp"

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t local_logs_interval_ms = 200;
constexpr std::int64_t await_interval_ms = 100;
/// After a start of all brokers, nothing is removed for a while.
constexpr std::int64_t removal_hold_ms = 20'000;

known_log known_log_of(const ledger& known, const place& where) {
  known_log log;
  if (auto facts = known.partitions().find(where); facts != known.partitions().end())
    for (auto [at, number] : facts->second.at)
      log.records[at] = {known.of(number).key, known.of(number).value};
  return log;
}

known_log known_log_of(const transaction_checker& transactions, std::int32_t partition) {
  using enum known_record::outcome;
  known_log log{.records = {}, .has_all_committed = true};
  for (const auto& [where, record] : transactions.records()) {
    auto may_have_committed = record.in->now == observed_transaction::phase::commit_requested;
    auto fate = record.in->took_effect() ? committed : may_have_committed ? unknown : aborted;
    if (where.partition == partition)
      log.records[where.at] = {record.content.key, record.content.value, fate};
  }
  return log;
}

bool removes_untiered(const plan& drawn) {
  return (drawn.deletions || drawn.retention || drawn.has(feature::links) || drawn.incarnation > 0)
         && !drawn.tiering->is_always_on();
}

} // namespace

tiering_run::tiering_run(const world_parts& world, testing::virtual_store& store)
    : world_(world), bucket_(store.bucket()), objects_(world.report, bucket_.objects()),
      local_logs_(world.report, removes_untiered(world.drawn)) {}

void tiering_run::learn(const metadata::image_ptr& image) {
  image->for_each_topic([&](const metadata::topic& topic) {
    for (std::int32_t i = 0; const auto& one : topic.partitions) {
      const place where{topic.name, i++};
      const auto* before = newest_->find_partition({topic.id, partition_id{where.partition}});
      if (before && before->tier != one.tier)
        world_.report.note("store: " + where.to_string() + " has commit " + std::to_string(one.tier->sequence)
                           + " of kind " + std::to_string(static_cast<int>(one.tier->kind)) + ", offsets "
                           + std::to_string(one.tier->start.value()) + " to " + std::to_string(one.tier->end.value()));
      // A new leader that lacks the store's records continues at its end.
      auto& shown = shown_ends_[tier::partition_folder(image->cluster_id(), {topic.id, partition_id{where.partition}})];
      shown = std::max(shown, before && before->leader_epoch == one.leader_epoch ? one.tier->start : one.tier->end);
      auto start = before ? before->tier->start : one.tier->start; // a restored topic may start anywhere
      const auto* facts = world_.known.find(topic.name);
      auto is_plain = facts ? facts->used_by == workload::plain
                            : topic.name.find('.') != std::string::npos || topic.name == doomed_topic;
      auto may_shrink = is_plain ? world_.drawn.removes_records() : facts && facts->used_by == workload::link;
      if (one.tier->start > std::max(start, offset{world_.known.facts(where).first_offset}) && !may_shrink)
        world_.report.fail(outcome::correctness, "store: " + where.to_string() + " starts at "
                                                     + std::to_string(one.tier->start.value())
                                                     + ", but nothing is to be deleted");
    }
  });
  if (const auto* was = newest_->find_topic(doomed_topic); was && !image->find_topic(was->id))
    deleted_at_ms_[tier::topic_folder(image->cluster_id(), was->id)] = world_.clock.ms();
  newest_ = image;
  objects_.learn(image);
  local_logs_.learn(image);
}

// A restore needs a partition's highest head. Half the delay leaves room for clocks that differ.
void tiering_run::before_remove(const std::string& key) {
  objects_.before_remove(key);
  const auto next = bucket_.objects().upper_bound(key);
  const auto is_superseded = next != bucket_.objects().end() && next->first.starts_with(key.substr(0, key.rfind('/')));
  if (!key.ends_with(".head") || is_superseded || world_.drawn.clock_jumps)
    return;
  for (const auto& [folder, at_ms] : deleted_at_ms_)
    if (key.starts_with(folder) && world_.clock.ms() - at_ms < world_.drawn.nodes.front().remote_deletion_delay_ms / 2)
      world_.report.fail(outcome::correctness, "store: " + key + " is removed before the deletion delay has passed");
}

void tiering_run::on_read(const std::string& key, objects::byte_range range) {
  const auto content = bucket_.objects().at(key).view();
  if (!key.ends_with(tier::data_suffix) || range.position + range.size_bytes != content.size())
    return;
  auto& shown = shown_ends_[key.substr(0, key.rfind('/') + 1)];
  for (record::batch_cursor batches{content.substr(0, range.position)}; auto batch = batches.next();)
    shown = std::max(shown, batch->next_offset());
}

void tiering_run::check_eviction(node_id node, const topic_partition& name, offset start) {
  const auto* state = newest_->find_partition(name);
  auto shown = shown_ends_[tier::partition_folder(newest_->cluster_id(), name)];
  if (state && state->tier->is_tiered() && start > shown && !removes_untiered(world_.drawn))
    world_.report.fail(outcome::correctness,
                       "local log: " + name.to_string() + " starts at " + std::to_string(start.value()) + " on node "
                           + std::to_string(node.value()) + ", but the store has shown its objects only up to "
                           + std::to_string(shown.value()));
}

void tiering_run::tick(bool is_idle) {
  auto now_ms = world_.clock.ms();

  if (!is_idle || now_ms < look_at_ms_)
    return;
  look_at_ms_ = now_ms + local_logs_interval_ms;
  look_at_local_logs();
}

void tiering_run::look_at_local_logs() {
  for (const auto& node : world_.nodes) {
    std::map<topic_partition, std::vector<std::pair<offset, offset>>> logs;
    for (const auto& directory : config::data_directories_of(node->options()))
      if (auto checkpoint =
              storage::decode_checkpoint(node->disk().content(storage::checkpoint_path(directory)).value_or("")))
        for (const auto& [name, state] : checkpoint->partitions)
          logs[name].emplace_back(state.log_start, state.flushed_end);
    for (const auto& [name, found] : logs)
      if (found.size() == 1 && !node->is_paused()) { // not while it moves between directories
        local_logs_.saw(node->id(), name, found[0].first, found[0].second);
        check_eviction(node->id(), name, found[0].first);
      }
  }
}

std::string tiering_run::first_pending_upload(std::map<place, std::int64_t>& ends) {
  std::string pending;
  newest_->for_each_topic([&](const metadata::topic& topic) {
    for (std::int32_t i = 0; const auto& one : topic.partitions) {
      const place where{topic.name, i++};
      // The operator turns on only the topics of the plan.
      auto is_added_while_off = world_.known.find(topic.name)
                                && std::ranges::count(world_.drawn.topics, topic.name, &topic_wish::name) == 0
                                && metadata::is_set(topic.configs, "remote.log.copy.disable");
      if (is_added_while_off || topic.name == metadata::transaction_topic_name || is_passing_copy(topic.name)
          || (topic.name == doomed_topic && !world_.known.is_live(topic.name)))
        continue;
      if (one.tier->kind == metadata::tier_kind::none)
        pending = where.to_string() + " does not use the store";
      auto uploaded_end = one.tier->end.value();
      // Coordinators go on writing.
      if (auto [end, is_new] = ends.emplace(where, uploaded_end); is_new)
        world_.disks.for_each(one.leader, where, uploaded_end, [&last = end->second](const synced_batch& batch) {
          last = batch.end;
          return true;
        });
      if (uploaded_end < ends[where])
        pending = where.to_string() + " is uploaded only up to offset " + std::to_string(uploaded_end);
    }
  });
  return pending;
}

void tiering_run::await(std::int64_t limit_ms, const std::function<void()>& turn,
                        const std::function<std::string()>& missing) {
  for (auto end_ms = world_.clock.ms() + limit_ms; !world_.report.failed();) {
    auto what = missing();
    if (what.empty())
      return;
    if (world_.clock.ms() >= end_ms)
      world_.report.fail(outcome::liveness, "store: after " + std::to_string(limit_ms) + " ms, " + what);
    for (auto next_ms = world_.clock.ms() + await_interval_ms; world_.clock.ms() < next_ms;)
      turn();
  }
}

void tiering_run::await_uploads(std::int64_t limit_ms, const std::function<void()>& turn) {
  std::map<place, std::int64_t> ends;
  await(limit_ms, turn, [&, starts = objects_.committed_starts()] {
    auto pending = first_pending_upload(ends);
    auto folder = objects_.first_stale_head(starts);
    return pending.empty() && !folder.empty() ? folder + " lacks the head of its last commit" : pending;
  });
}

void tiering_run::await_cleanup(const std::function<void()>& turn, const std::function<void()>& clean) {
  const tier::tier_options options{.upload_interval_ms = world_.drawn.nodes.front().remote_upload_interval_ms};
  for (auto end_ms = world_.clock.ms() + late_put_max_ms; world_.clock.ms() < end_ms;)
    turn();
  auto orphans = objects_.unreferenced(); // compaction may go on, and make more
  // The time of a deletion may be from a clock that is far ahead of the others.
  auto is_dated_ahead = [&, now = world_.clock.wall()](const std::string& key) {
    const auto folder = key.substr(0, key.find('/', key.find('/') + 1) + 1);
    return std::ranges::any_of(bucket_.objects(),
                               [&](const auto& one) { return tier::deletion_time_of(folder, one.first) > now; });
  };
  auto is_delayed = [&](const std::string& key) {
    return (world_.drawn.clock_jumps || (world_.drawn.wrong_clock && is_dated_ahead(key)))
           && world_.drawn.nodes.front().remote_deletion_delay_ms > 0 && objects_.is_deleted(key);
  };
  auto first_orphan = [&](bool is_cleaned) -> std::string {
    for (const auto& key : objects_.unreferenced()) // an upload may have been committed since
      if (orphans.contains(key) && !is_delayed(objects_.holder_of(key)) && !objects_.may_be_committed(key)
          && (is_cleaned || !objects_.may_stay(key)))
        return "the orphan " + key + " is still there";
    return {};
  };
  auto limit_ms = options.sweep_interval_ms() + 3 * options.grace_ms() + removal_hold_ms
                  + world_.drawn.nodes.front().remote_deletion_delay_ms;
  if (clean) // after a clone, nothing goes before that
    clean();
  await(limit_ms, turn, [&] { return first_orphan(clean != nullptr); });
}

void tiering_run::check_records(const transaction_checker& transactions) {
  for (auto user : {workload::plain, workload::transactions})
    for (const auto& where : world_.known.live_places(user)) {
      auto known =
          user == workload::plain ? known_log_of(world_.known, where) : known_log_of(transactions, where.partition);
      known.from = known.has_all_committed ? world_.known.facts(where).first_offset : 0;
      objects_.check_records({newest_->find_topic(where.topic)->id, partition_id{where.partition}}, known);
    }
}

} // namespace troupe::simulation::cluster
