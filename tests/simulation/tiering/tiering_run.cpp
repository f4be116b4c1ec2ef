#include "tests/simulation/tiering/tiering_run.hpp"

#include "runtime/metadata/topic_name.hpp"
#include "runtime/storage/checkpoint.hpp"
#include "runtime/tier/tier_options.hpp"

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t local_logs_interval_ms = 200;
constexpr std::int64_t await_interval_ms = 100;
constexpr std::int64_t store_timeout_ms = 5'000;
constexpr std::int64_t late_put_max_ms = 15'000;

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

} // namespace

tiering_run::tiering_run(const world_parts& world, testing::virtual_store& store)
    : world_(world), bucket_(store.bucket()), random_(world.drawn.seed ^ 0x5704e),
      objects_(world.report, bucket_.objects()),
      local_logs_(world.report, world.drawn.removes_records() && !world.drawn.tiering->is_always_on()) {
  bucket_.before_put = [this](const std::string& key, const bytes& content) {
    world_.report.note("store: put " + key);
    objects_.before_put(key, content);
  };
  bucket_.before_remove = [this](const std::string& key) {
    world_.report.note("store: remove " + key);
    objects_.before_remove(key);
  };
}

void tiering_run::learn(const metadata::image_ptr& image) {
  image->for_each_topic([this](const metadata::topic& topic) {
    for (std::int32_t i = 0; const auto& one : topic.partitions) {
      const place where{topic.name, i++};
      const auto* before = newest_->find_partition({topic.id, partition_id{where.partition}});
      if (before && before->tier != one.tier)
        world_.report.note("store: " + where.to_string() + " has commit " + std::to_string(one.tier->sequence)
                           + " of kind " + std::to_string(static_cast<int>(one.tier->kind)) + ", offsets "
                           + std::to_string(one.tier->start.value()) + " to " + std::to_string(one.tier->end.value()));
      if (one.tier->start > offset{0} && !world_.drawn.removes_records())
        world_.report.fail(outcome::correctness, "store: " + where.to_string() + " starts at "
                                                     + std::to_string(one.tier->start.value())
                                                     + ", but nothing is to be deleted");
    }
  });
  newest_ = image;
  objects_.learn(image);
  local_logs_.learn(image);
}

void tiering_run::tick(bool is_idle) {
  auto now_ms = world_.clock.ms();
  if (now_ms >= change_at_ms_)
    change_faults();
  if (!is_idle || now_ms < look_at_ms_)
    return;
  look_at_ms_ = now_ms + local_logs_interval_ms;
  look_at_local_logs();
}

void tiering_run::change_faults() {
  const auto& plan = *world_.drawn.tiering;
  auto rate = [this](bool may) { return may && random_.one_in(2) ? 2 + random_.below(20) : 0; };
  auto& faults = bucket_.faults;
  faults.latency_max_ms = 1 + static_cast<std::int64_t>(random_.below(rate(plan.is_slow) > 0 ? 1'500 : 30));
  faults.is_down = plan.has_outages && random_.one_in(5);
  faults.failure_one_in = rate(plan.fails);
  faults.partial_remove_one_in = rate(plan.fails);
  faults.late_put_one_in = rate(plan.is_late);
  faults.unanswered_put_one_in = rate(plan.is_late);
  faults.timeout_ms = store_timeout_ms;
  faults.late_put_max_ms = late_put_max_ms;
  std::string line = faults.is_down ? "store: down" : "store: up to " + std::to_string(faults.latency_max_ms) + " ms";
  for (const auto& node : world_.nodes)
    if (node->store().is_disconnected = plan.has_outages && random_.one_in(12); node->store().is_disconnected)
      line += ", unreachable for node " + std::to_string(node->id().value());
  world_.report.note(line);
  change_at_ms_ = world_.clock.ms() + static_cast<std::int64_t>(random_.below(random_.one_in(4) ? 25'000 : 5'000));
}

void tiering_run::heal() {
  change_at_ms_ = INT64_MAX;
  bucket_.faults = {.latency_max_ms = 5};
  for (const auto& node : world_.nodes)
    node->store().is_disconnected = false;
}

void tiering_run::look_at_local_logs() {
  for (const auto& node : world_.nodes) {
    auto file = node->disk().content(storage::checkpoint_path(node->options().data_directory));
    if (auto checkpoint = storage::decode_checkpoint(file.value_or("")); checkpoint && !node->is_paused())
      for (const auto& [name, state] : checkpoint->partitions)
        local_logs_.saw(node->id(), name, state.log_start, state.flushed_end);
  }
}

std::string tiering_run::first_pending_upload() {
  std::string pending;
  newest_->for_each_topic([&](const metadata::topic& topic) {
    for (std::int32_t i = 0; const auto& one : topic.partitions) {
      const place where{topic.name, i++};
      if (topic.name == metadata::transaction_topic_name)
        continue;
      if (one.tier->kind == metadata::tier_kind::none)
        pending = where.to_string() + " does not use the store";
      auto uploaded_end = one.tier->end.value();
      world_.disks.for_each(one.leader, where, uploaded_end, [&](const synced_batch&) {
        pending = where.to_string() + " is uploaded only up to offset " + std::to_string(uploaded_end);
        return false;
      });
    }
  });
  auto folder = objects_.first_stale_head();
  return pending.empty() && !folder.empty() ? folder + " lacks the head of its last commit" : pending;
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
  await(limit_ms, turn, [this] { return first_pending_upload(); });
}

void tiering_run::await_cleanup(const std::function<void()>& turn) {
  const tier::tier_options options{.upload_interval_ms = world_.drawn.nodes.front().remote_upload_interval_ms};
  for (auto end_ms = world_.clock.ms() + late_put_max_ms; world_.clock.ms() < end_ms;)
    turn();
  auto orphans = objects_.unreferenced(); // compaction may go on, and make more
  await(options.sweep_interval_ms() + 3 * options.grace_ms(), turn, [&] {
    std::erase_if(orphans, [this](const std::string& key) { return !bucket_.objects().contains(key); });
    return orphans.empty() ? "" : "the orphan " + *orphans.begin() + " is still there";
  });
}

void tiering_run::check_records(const transaction_checker& transactions) {
  for (const auto& where : world_.known.live_places())
    objects_.check_records({newest_->find_topic(where.topic)->id, partition_id{where.partition}},
                           world_.drawn.transactions ? known_log_of(transactions, where.partition)
                                                     : known_log_of(world_.known, where));
}

} // namespace troupe::simulation::cluster
