#include "actors/operations/tier/upkeep.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/replica_logs.hpp"
#include "actors/operations/tier/leader_writes.hpp"
#include "actors/operations/tier/partition_check.hpp"
#include "runtime/base/random.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/tier/failed_read.hpp"
#include "runtime/tier/ownership_watch.hpp"
#include <troupe/cluster_access.hpp>

namespace troupe::operations {

namespace {

/// A leader may commit between the plan and the repair.
constexpr int repair_attempts = 5;
constexpr std::int64_t repair_poll_ms = 100;
constexpr std::size_t repair_requests_max = 32;

/// False if the leader has committed something else first.
result<bool> commit_repair(const upkeep& run, const partition_repair& repair) {
  const auto& state = repair.plan.state;
  if (auto stored = write_objects(run, repair.plan.objects); !stored)
    return stored.error() == errc::busy ? result<bool>{false} : fail(std::move(stored));
  if (repair.is_head_only)
    return true;
  wire::restore_topic_request request{repair.topic};
  request.attaches = repair.plan.raises_end;
  request.repairs = {
      {repair.name.partition.value(), static_cast<std::int64_t>(state.sequence - 1), tier::encode_head(state)}};
  if (auto sent = admin_requests::restore_topic(run.admin, std::move(request)); !sent)
    return fail(std::move(sent));
  for (const poll_timer timer{run.admin};;) {
    auto now = admin_requests::describe_tiers(run.admin, std::vector{repair.topic})
                   .and_then([&](admin_requests::tier_overview&& overview) {
                     auto& partitions = overview.topics[repair.topic].partitions;
                     partitions.resize(std::max<std::size_t>(partitions.size(), repair.name.partition.value() + 1));
                     return tier::decode_head(partitions[repair.name.partition.value()].head.view());
                   });
    if (!now)
      return fail(std::move(now));
    if (now->manifest == state.manifest && (now->history.is_checked() || !state.history.is_checked()))
      return true;
    if ((now->sequence >= state.sequence && now->manifest != state.manifest) || !timer.pause(repair_poll_ms))
      return false;
  }
}

using partition_checks = std::map<topic_partition, partition_check>;

/// Verifies the chosen partitions that use the store.
result<partition_checks> check_for_repair(const upkeep& run, const live_store& cluster,
                                          const std::optional<topic_partition>& only) {
  std::vector<topic_partition> names;
  for (const auto& topic : cluster.topics)
    for (topic_partition name{topic.id, partition_id{0}}; const auto& one : topic.partitions) {
      auto is_chosen = run.arguments.topics.empty() || std::ranges::count(run.arguments.topics, topic.name) > 0;
      if (is_chosen && one.state.sequence > 0 && only.value_or(name) == name)
        names.push_back(name);
      ++name.partition;
    }
  const check_options options{run.arguments.is_full, repair_requests_max};
  partition_checks all;
  for (const auto& name : names) {
    auto found = check_partition(*run.store.objects, tier::partition_folder(cluster.cluster_id, name), options);
    if (!found)
      return fail(std::move(found));
    all[name] = {std::move(found->state), std::move(found->damage)};
  }
  return all;
}

/// Completes `live`. Returns why the records of its gap must not be given up; empty if no replica has any of them.
std::string examine_gap(const upkeep& run, const partition_repair& repair, live_partition& live) {
  const auto id = repair.name.partition;
  const auto logs = describe_replica_logs(run.admin, {{repair.topic, {id}}});
  const auto topic = run.admin.describe_topic(repair.topic).and_then([&](const auto& all) { return all.only({id}); });
  if (!topic)
    return sentence_of(topic.error());
  for (const auto broker : topic->partitions.front().replicas) {
    const auto log = logs.find({repair.topic, id, broker});
    if (log == logs.end())
      return "broker " + std::to_string(broker)
             + " may have the records that its leader lacks: start it, or reassign the partition without it";
    if (broker == live.leader)
      live.epoch_before_local = storage::epoch_cache{log->second.epochs}.epoch_at(live.local_start - 1);
    else if (std::max(log->second.start, live.state.end) < std::min(log->second.end, live.local_start))
      return "broker " + std::to_string(broker) + " has records that its leader lacks: run `troupe cluster refill "
             + repair.topic + " --partition " + std::to_string(id.value()) + " --node " + std::to_string(live.leader)
             + '`';
  }
  return {};
}

/// Completes `repair`. Its cause stays empty if the partition needs none.
result<void> plan_partition_repair(const upkeep& run, const live_store& cluster, live_partition live,
                                   const partition_check& found, partition_repair& repair) {
  const auto& state = live.state;
  const auto folder = tier::partition_folder(cluster.cluster_id, repair.name);
  std::set<std::string> damaged;
  auto refusal = live.has_gap() ? examine_gap(run, repair, live) : "";
  for (const auto& one : found.damage) {
    if (one.base >= state.end || one.end <= state.start)
      continue;
    damaged.insert(one.key);
    if (state.is_tiered() && !one.is_missing && one.key.ends_with(tier::data_suffix)
        && std::max(one.object_base, state.start) < live.local_start)
      refusal =
          one.message
          + ", and the leader no longer has its records: put a good copy in its place, or delete it to give them up";
  }
  auto plan = plan_repair(*run.store.objects, folder, live, cluster.writer,
                          run.admin.access().seed.value_or(system_seed()), wall_time(run.admin), damaged);
  if (!plan)
    return fail(std::move(plan));
  if (*plan) {
    repair.plan = std::move(**plan);
    repair.refusal = refusal;
    if (live.local_start == no_offset)
      repair.refusal = "it has no leader to say which records it still has";
    else if (!state.is_tiered() && live.is_loading)
      repair.refusal = "its leader is still loading the backup: put the objects back, or set "
                       "remote.log.copy.disable=true to give it up";
  } else if (found.state.sequence == 0 || (!found.damage.empty() && found.state.manifest != state.manifest)) {
    repair.plan = {.cause = "its head is missing or corrupt",
                   .objects = {{tier::head_key(folder, state), tier::encode_head(state)}}};
    repair.is_head_only = true;
    if (!state.history.is_checked())
      repair.refusal = "no leader has compared it with the store yet: see `troupe tier status`";
  }
  return {};
}

} // namespace

result<live_store> describe_store(const upkeep& run, bool tolerates_problems) {
  auto cluster = run.admin.describe_cluster();
  auto topics = cluster.and_then([&](const auto& one) { return check_cluster_store(run.admin, one.id, run.store); })
                    .and_then([&] { return run.admin.list_topics(); });
  auto overview = topics.and_then([&](const auto& all) {
    std::vector<std::string> names; // also those whose tiering is disabled
    std::ranges::transform(all, std::back_inserter(names), &admin_client::topic_info::name);
    return admin_requests::describe_tiers(run.admin, std::move(names));
  });
  if (!overview)
    return fail(std::move(overview));
  for (const auto& problem : overview->problems)
    if (!tolerates_problems && problem.find(tier::failed_read_text) == std::string::npos)
      return fail(errc::busy, problem);
  if (overview->writer == tier::no_writer)
    return fail(errc::unsupported_version,
                "this command needs metadata.version 10: " + std::string{metadata::finalize_upgrade_hint});
  live_store found{cluster->id,           overview->writer,          {}, overview->generation, overview->is_starting,
                   overview->is_detached, overview->is_claim_missing};
  for (const auto& topic : *topics) {
    auto& partitions = found.topics.emplace_back(live_topic{topic.name, topic.id}).partitions;
    for (const auto& one : overview->topics[topic.name].partitions) {
      auto state = one.head.empty() ? metadata::tier_state{} : tier::decode_head(one.head.view());
      if (!state)
        return fail(std::move(state));
      partitions.push_back({std::move(*state), offset{one.local_start_offset}, one.leader_id, one.is_undecided,
                            one.is_unwritten, one.is_loading});
    }
  }
  for (const auto& name : run.arguments.topics)
    if (std::ranges::count(found.topics, name, &live_topic::name) == 0)
      return fail(errc::not_found, "the cluster has no topic '" + name + "'");
  return found;
}

result<std::vector<partition_repair>> plan_repairs(const upkeep& run, const std::optional<topic_partition>& only) {
  auto checks =
      describe_store(run, true).and_then([&](const live_store& one) { return check_for_repair(run, one, only); });
  auto cluster = checks.and_then([&](const auto&) { return describe_store(run, true); }); // the checks can take long
  if (!cluster)
    return fail(std::move(cluster));
  std::vector<partition_repair> repairs;
  for (const auto& topic : cluster->topics)
    for (partition_id id{0}; const auto& one : topic.partitions) {
      partition_repair repair{topic.name, {topic.id, id}, {}};
      ++id;
      if (auto found = checks->find(repair.name); found != checks->end())
        if (auto planned = plan_partition_repair(run, *cluster, one, found->second, repair); !planned)
          return fail(std::move(planned));
      if (repair.plan.cause.empty())
        continue;
      if (cluster->is_detached || one.is_undecided)
        return fail(errc::busy, "first choose between the disks and the store, which also repairs: "
                                    + std::string{tier::attach_advice});
      repairs.push_back(std::move(repair));
    }
  return repairs;
}

/// It is done when a new plan finds nothing, and never gives up more than was confirmed.
result<void> carry_out_repair(const upkeep& run, const partition_repair& confirmed) {
  for (int attempt = 0; attempt < repair_attempts; ++attempt) {
    // Damage that only a full check finds does not keep the leader from removing its copy after the confirmation.
    auto repairs = attempt == 0 && !run.arguments.is_full ? std::vector{confirmed} : plan_repairs(run, confirmed.name);
    if (!repairs)
      return fail(std::move(repairs));
    if (!repairs->empty() && !repairs->front().refusal.empty())
      return fail(errc::busy, repairs->front().refusal);
    if (!repairs->empty() && !repairs->front().is_head_only && repairs->front().plan.lost != confirmed.plan.lost)
      break;
    auto has_applied = repairs->empty() ? result<bool>{true} : commit_repair(run, repairs->front());
    if (!has_applied)
      return fail(std::move(has_applied));
    if (*has_applied)
      return remove_objects(run, confirmed.plan.dead_heads);
  }
  return fail(errc::busy, "it has changed meanwhile; run the command again");
}

result<cluster_repair> plan_cluster_repair(const upkeep& run) {
  if (!run.arguments.topics.empty())
    return cluster_repair{};
  const backup_reader reader{*run.store.objects};
  auto cluster = describe_store(run, true);
  auto claims = cluster.and_then([&](const live_store& one) { return reader.claims(one.cluster_id); });
  if (!claims)
    return fail(std::move(claims));
  // Only the brokers know whether the generation is confirmed. They write a snapshot once they have the claim again.
  if (!cluster->is_detached
      && tier::lacks_claim({.generation = cluster->generation, .is_confirmed = cluster->is_claim_missing}, *claims))
    return cluster_repair{tier::claim_key(cluster->cluster_id, {cluster->generation, cluster->writer})};
  auto newest = reader.snapshot(cluster->cluster_id);
  if (!newest && !is_damage(newest.error()))
    return fail(std::move(newest));
  if (newest && newest->unreadable.empty())
    return cluster_repair{};
  return cluster_repair{.refusal =
                            (newest ? newest->unreadable.front() : sentence_of(newest.error()))
                            + "; only a broker can write a snapshot, and does so within remote_upload_interval_ms"};
}

result<void> repair_claim(const upkeep& run) {
  return plan_cluster_repair(run).and_then([&](const cluster_repair& plan) {
    if (plan.claim.empty())
      return result<void>{};
    return write_objects(run, {{plan.claim, tier::claim_content()}});
  });
}

result<cleanup_plan> plan_cleanup(const upkeep& run) {
  return describe_store(run, false).and_then([&](const live_store& cluster) {
    return plan_cleanup(*run.store.objects, cluster, run.arguments.topics);
  });
}

result<void> carry_out_cleanup(const upkeep& run, const cleanup_plan& shown, std::size_t& removed) {
  std::set<std::string> confirmed;
  for (const auto& item : shown.items)
    for (const auto& one : item.objects)
      confirmed.insert(one.key);
  auto plan = plan_cleanup(run);
  if (!plan)
    return fail(std::move(plan));
  for (const auto& item : plan->items) {
    std::vector<std::string> keys;
    for (const auto& one : item.objects)
      if (confirmed.contains(one.key))
        keys.push_back(one.key);
    if (auto done = remove_objects(run, keys); !done)
      return done;
    removed += keys.size();
  }
  return {};
}

} // namespace troupe::operations
