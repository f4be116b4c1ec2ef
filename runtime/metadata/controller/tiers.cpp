// The commands that concern the object store. Commits are fenced by the leader epoch, and elections are in the same
// log, so a new leader knows every commit of its predecessors.
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/controller/controller_core.hpp"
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

/// An adoption shows that these metadata are an older copy. Unless a recovery has done so, all partitions then skip the
/// leader epochs that the lost future may have used. The new epoch also has the adopting leader prepare its log again.
/// `adopted` has the last epoch of each head.
std::vector<record> epochs_after_adoption(const metadata_image& image,
                                          const std::map<topic_partition, leader_epoch>& adopted) {
  auto is_behind = std::ranges::any_of(adopted, [&](const auto& one) {
    return image.find_partition(one.first)->leader_epoch - one.second < epoch_gap / 2;
  });
  std::vector<record> records;
  image.for_each_topic([&](const topic& t) {
    for (std::size_t i = 0; i < t.partitions.size(); ++i) {
      auto head = adopted.find({t.id, partition_id{static_cast<std::int32_t>(i)}});
      if (!is_behind && head == adopted.end())
        continue;
      auto after = t.partitions[i];
      auto epoch = std::max(after.leader_epoch, head == adopted.end() ? no_leader_epoch : head->second);
      after.leader_epoch = epoch + (is_behind && epoch < restored_epoch_max ? epoch_gap : 1);
      ++after.partition_epoch;
      records.push_back(to_record(t.id, i, std::move(after)));
    }
  });
  return records;
}

/// Disabling deletes records, so it does not rest on a leader's copy of the configs.
bool allows_disabling(const topic& of) {
  return !is_set(of.configs, remote_storage_key) && is_set(of.configs, "remote.log.delete.on.disable");
}

error check_tier_level(const metadata_image& image) {
  if (image.level() >= metadata_level::release_0_3)
    return {};
  return {errc::unsupported_version,
          "the object store needs metadata.version 9: " + std::string{finalize_upgrade_hint}};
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
      return {errc::invalid_config, name
                                        + (state.is_tiered() ? " needs remote.storage.enable = true"
                                                             : " needs a compacted topic that is backed up")};
    lowest = id + 1;
  }
  return {};
}

std::vector<record> restored_records(const restore_topic& what, const topic& created) {
  std::vector<record> records;
  for (auto [id, epoch, state] : what.partitions) {
    auto after = *created.find_partition(id);
    after.leader_epoch = std::max({epoch, state.last_epoch, after.leader_epoch}) + 1;
    ++after.partition_epoch;
    records.push_back(to_record(created.id, static_cast<std::size_t>(id.value()), std::move(after)));
    state.sequence = 1;
    records.push_back(tier_record{created.id, id, std::move(state)});
  }
  return records;
}

} // namespace

void controller_core::draw_store_writer(decision& into) {
  if (tentative_->level() >= metadata_level::release_0_4)
    draft(into, {store_writer_record{writer_token{static_cast<std::uint32_t>(1 + random_.below(UINT32_MAX))}}});
}

decision controller_core::on(const commit_tiers& what) {
  decision made;
  auto wrong = check_broker(what.node, what.epoch);
  if (wrong.code == errc::none)
    wrong = check_tier_level(*tentative_);
  made.answer = fencing_reply{wrong};
  if (wrong.code != errc::none)
    return made;
  std::vector<record> records;
  std::set<topic_partition> changed;
  std::map<topic_partition, leader_epoch> adopted;
  for (const auto& commit : what.commits) {
    const auto* known = tentative_->find_partition({commit.topic, commit.partition});
    if (!known || known->leader != what.node || known->leader_epoch != commit.leader_epoch)
      continue;
    auto next = after_commit(*known->tier, commit);
    if (known->tier->is_tiered() && !next.is_tiered() && !allows_disabling(*tentative_->find_topic(commit.topic)))
      continue;
    if (next == *known->tier || !changed.insert({commit.topic, commit.partition}).second)
      continue;
    if (next.history.is_adopted && next.manifest != known->tier->manifest)
      adopted[{commit.topic, commit.partition}] = std::min(next.last_epoch, leader_epoch{INT32_MAX - epoch_gap});
    records.push_back(tier_record{commit.topic, commit.partition, std::move(next)});
  }
  if (!adopted.empty())
    std::ranges::move(epochs_after_adoption(*tentative_, adopted), std::back_inserter(records));
  for (const auto& id : what.purged)
    if (tentative_->retired_topics().find(id))
      records.push_back(retired_topic_record{id, std::nullopt});
  if (!records.empty())
    draft(made, std::move(records));
  return made;
}

decision controller_core::on(const restore_topic& what) {
  decision made;
  auto before = tentative_;
  created_topic answer{what.topic.name, check_tier_level(*tentative_), {}, -1, -1, {}};
  if (answer.what == errc::none && !config_.defaults.node().set.contains("object.store"))
    answer.what = {errc::invalid_config, "the controller has no object store; set object_store on every node"};
  if (answer.what == errc::none)
    answer = create_one(what.topic, false, made);
  auto created = tentative_->share_topic(answer.id);
  if (created) {
    auto options = config_.defaults.resolve(created->configs, tentative_->overrides_of(config_.self), created->name);
    answer.what = check_restored(what, *created, options);
  }
  if (answer.what != errc::none || what.validate_only) {
    tentative_ = before;
    made.records.clear();
    answer.id = {};
  } else {
    auto records = restored_records(what, *created);
    if (what.next_producer_id > tentative_->next_producer_id())
      records.push_back(producer_ids_record{what.next_producer_id});
    draft(made, std::move(records));
  }
  made.answer = create_topics_reply{{std::move(answer)}};
  return made;
}

} // namespace troupe::metadata
