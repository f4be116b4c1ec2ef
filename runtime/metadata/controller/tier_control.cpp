#include "runtime/metadata/controller/tier_control.hpp"

#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/controller/restore_control.hpp"
#include "runtime/metadata/controller/topic_control.hpp"
#include "runtime/metadata/id_gaps.hpp"

namespace troupe::metadata {

namespace {

/// Leaves room for as many leaderships as a cluster will ever see.
constexpr leader_epoch restored_epoch_max{INT32_MAX / 2};
constexpr producer_id restored_producer_id_max{100'000'000'000'000};

tier_state after_commit(const tier_state& current, const tier_commit& commit) {
  auto next = current;
  if (commit.state && commit.previous == current.sequence && commit.state->sequence > current.sequence
      && commit.state->is_valid()) {
    next = *commit.state;
    if (current.kind != tier_kind::backup)
      next.raise_start(current.start, current.has_records() ? no_leader_epoch : current.last_epoch);
  }
  if (next.kind != tier_kind::none)
    next.raise_start(commit.start, commit.epoch_before_start);
  return next;
}

record with_leader_epoch(const topic_partition& name, partition state, leader_epoch epoch) {
  state.leader_epoch = epoch;
  ++state.partition_epoch;
  return to_record(name.topic, static_cast<std::size_t>(name.partition.value()), std::move(state));
}

leader_epoch after_gap(leader_epoch epoch) { return epoch + (epoch < restored_epoch_max ? epoch_gap : 1); }

/// Disabling deletes records, so it does not rest on a leader's copy of the configs.
bool allows_disabling(const topic& of) {
  return !is_set(of.configs, remote_storage_key) && is_set(of.configs, "remote.log.delete.on.disable");
}

/// What a topic lacks to take over that state.
std::string requirement_of(const tier_state& state, const topic_options& options) {
  if (state.is_tiered())
    return "remote.storage.enable = true";
  if (options.backs_up_uncompacted || options.cleanup_compact)
    return "a topic that is backed up";
  return "a backup without compaction, and so metadata.version 16: " + std::string{finalize_upgrade_hint};
}

error check_restored(const restore_topic& what, const topic& created, const topic_options& options) {
  if (what.next_producer_id > restored_producer_id_max)
    return {errc::invalid_request, "the next producer id is out of range"};
  partition_id lowest{0};
  for (const auto& [id, epoch, state] : what.partitions) {
    auto name = "partition " + std::to_string(id.value());
    if (id < lowest || !created.find_partition(id))
      return {errc::invalid_request, name + " does not exist or is out of order"};
    if (!state.is_valid() || std::max(epoch, state.last_epoch) > restored_epoch_max)
      return {errc::invalid_request, name + " has an invalid state"};
    if (state.has_records() && wanted_tier(options, created.name, tier_kind::none) != state.kind)
      return {errc::invalid_config, name + " needs " + requirement_of(state, options)};
    lowest = id + 1;
  }
  return {};
}

std::vector<record> restored_records(const restore_topic& what, const topic& created, metadata_level level) {
  std::vector<record> records;
  for (auto [id, epoch, state] : what.partitions) {
    auto after = *created.find_partition(id);
    after.leader_epoch = std::max({epoch, state.last_epoch, after.leader_epoch}) + 1;
    ++after.partition_epoch;
    records.push_back(to_record(created.id, static_cast<std::size_t>(id.value()), std::move(after)));
    if (state.has_records() && level >= metadata_level::copied_restores) // its leader reads the manifest
      records.emplace_back(borrowing_record{created.id, id, {.is_known = false}});
    state.sequence = 1;
    if (state != tier_state{.sequence = 1}) // otherwise it has never used the store
      records.push_back(tier_record{created.id, id, std::move(state)});
  }
  return records;
}

} // namespace

void tier_control::skip_epochs(std::string_view only_topic) {
  std::vector<record> records;
  image().for_each_topic([&](const topic& t) {
    if (!only_topic.empty() && t.name != only_topic)
      return;
    for (partition_id id{0}; const auto* state = t.find_partition(id); ++id)
      records.push_back(with_leader_epoch({t.id, id}, *state, after_gap(state->leader_epoch)));
  });
  add(std::move(records));
}

fencing_reply tier_control::decide(const commit_tiers& what) {
  if (auto wrong = check_broker(what.node, what.epoch); wrong != errc::none)
    return {std::move(wrong)};
  std::vector<record> records;
  std::set<topic_partition> changed;
  std::map<topic_partition, leader_epoch> adopted;
  for (const auto& commit : what.commits) {
    const auto* known = image().find_partition({commit.topic, commit.partition});
    if (!known || known->leader != what.node || known->leader_epoch != commit.leader_epoch)
      continue;
    auto next = after_commit(*known->tier, commit);
    if (known->tier->is_tiered() && !next.is_tiered() && !allows_disabling(*image().find_topic(commit.topic)))
      continue;
    if (known->tier->is_tiered() && !next.is_tiered()) // some replica may already lack the records below it
      next.raise_start(known->local_start, no_leader_epoch);
    if (next == *known->tier || !changed.insert({commit.topic, commit.partition}).second)
      continue;
    if (const auto kept = next.is_tiered() ? next.end : offset{0}; known->local_start > kept)
      records.push_back(local_start_record{commit.topic, commit.partition, kept});
    if (next.history.is_adopted && next.manifest != known->tier->manifest)
      adopted[{commit.topic, commit.partition}] = std::min(next.last_epoch, leader_epoch{INT32_MAX - epoch_gap});
    records.push_back(tier_record{commit.topic, commit.partition, std::move(next)});
  }
  for (const auto& id : what.purged)
    if (image().retired_topics().find(id))
      records.push_back(retired_topic_record{id, std::nullopt});
  add(std::move(records));
  // Clients may know the epochs of a head that is taken. The new epoch also has its leader prepare the log again.
  for (const auto& [name, last_epoch] : adopted) {
    if (image().find_partition(name)->leader_epoch - last_epoch < epoch_gap / 2)
      skip_epochs();
    const auto& state = *image().find_partition(name);
    add({with_leader_epoch(name, state, std::max(state.leader_epoch + 1, after_gap(last_epoch)))});
  }
  return {};
}

fencing_reply tier_control::decide(const commit_local_starts& what) {
  if (auto wrong = check_broker(what.node, what.epoch); wrong != errc::none)
    return {std::move(wrong)};
  std::vector<record> records;
  std::set<topic_partition> changed;
  for (const auto& [topic, partition, epoch, start] : what.starts) {
    const auto* known = image().find_partition({topic, partition});
    if (known && known->leader == what.node && known->leader_epoch == epoch && known->tier->is_tiered()
        && start > known->local_start && start <= known->tier->end && changed.insert({topic, partition}).second)
      records.push_back(local_start_record{topic, partition, start});
  }
  add(std::move(records));
  return {};
}

create_topics_reply tier_control::decide(const restore_topic& what) {
  created_topic answer{what.topic.name, {}, {}, -1, -1, {}};
  if (!config().defaults.node().set.contains("object.store"))
    answer.what = {errc::invalid_config, "the controller has no object store; set object_store on every node"};
  else
    answer.what = into().all_or_nothing([&] { return restore(what, answer); });
  if (answer.what != errc::none || what.validate_only)
    answer.id = {};
  return {{std::move(answer)}};
}

error tier_control::restore(const restore_topic& what, created_topic& answer) {
  restore_control{into()}.remove_unused(what.topic.name);
  answer = topic_control{into()}.create_one(what.topic);
  auto created = image().share_topic(answer.id);
  if (!created)
    return answer.what;
  auto options = config().defaults.resolve(created->configs, image().overrides_of(config().self), created->name);
  options.backs_up_uncompacted = image().level() >= metadata_level::backups_of_every_topic;
  if (auto wrong = check_restored(what, *created, options); wrong != errc::none)
    return wrong;
  auto records = restored_records(what, *created, image().level());
  if (what.next_producer_id > image().next_producer_id())
    records.emplace_back(producer_ids_record{what.next_producer_id});
  add(std::move(records));
  return {};
}

} // namespace troupe::metadata
