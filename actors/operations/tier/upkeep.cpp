#include "actors/operations/tier/upkeep.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "runtime/base/random.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/tier/failed_read.hpp"
#include "runtime/tier/ownership_watch.hpp"
#include <troupe/cluster_access.hpp>

namespace troupe::command {

namespace {

/// A leader may commit between the plan and the repair.
constexpr int repair_attempts = 5;
constexpr std::int64_t repair_poll_ms = 100;

/// False if the leader has committed something else first.
result<bool> commit_repair(const upkeep& run, const partition_repair& repair) {
  objects::blocking_store calls{*run.store.objects};
  const auto& state = repair.plan.state;
  for (const auto& [key, content] : repair.plan.objects)
    if (auto stored = calls.put(key, content); !stored)
      return fail(std::move(stored));
  wire::restore_topic_request request{repair.topic};
  request.repairs = {
      {repair.name.partition.value(), static_cast<std::int64_t>(state.sequence - 1), tier::encode_head(state)}};
  if (auto sent = restore_topic(run.admin, std::move(request)); !sent)
    return fail(std::move(sent));
  for (const poll_timer timer{run.admin};;) {
    auto now = describe_tiers(run.admin, std::vector{repair.topic}).and_then([&](tier_overview&& overview) {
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

} // namespace

result<live_store> describe_store(const upkeep& run, bool tolerates_problems) {
  auto cluster = run.admin.describe_cluster();
  auto topics = cluster.and_then([&](const auto& one) { return check_cluster_store(run.admin, one.id, run.store); })
                    .and_then([&] { return run.admin.list_topics(); });
  auto overview = topics.and_then([&](const auto& all) {
    std::vector<std::string> names; // also those whose tiering is disabled
    std::ranges::transform(all, std::back_inserter(names), &admin_client::topic_info::name);
    return describe_tiers(run.admin, std::move(names));
  });
  if (!overview)
    return fail(std::move(overview));
  for (const auto& problem : overview->problems)
    if (!tolerates_problems && problem.find(tier::failed_read_text) == std::string::npos)
      return fail(errc::busy, problem);
  if (overview->writer == tier::no_writer)
    return fail(errc::unsupported_version,
                "this command needs metadata.version 10: " + std::string{metadata::finalize_upgrade_hint});
  live_store found{cluster->id,          overview->writer,      {},
                   overview->generation, overview->is_starting, overview->is_detached};
  for (const auto& topic : *topics) {
    auto& partitions = found.topics.emplace_back(live_topic{topic.name, topic.id}).partitions;
    for (const auto& one : overview->topics[topic.name].partitions) {
      auto state = one.head.empty() ? metadata::tier_state{} : tier::decode_head(one.head.view());
      if (!state)
        return fail(std::move(state));
      partitions.push_back(
          {std::move(*state), offset{one.local_start_offset}, one.leader_id, one.is_undecided, one.is_unwritten});
    }
  }
  for (const auto& name : run.arguments.topics)
    if (std::ranges::count(found.topics, name, &live_topic::name) == 0)
      return fail(errc::not_found, "the cluster has no topic '" + name + "'");
  return found;
}

result<std::vector<partition_repair>> plan_repairs(const upkeep& run, const std::optional<topic_partition>& only) {
  auto cluster = describe_store(run, true);
  if (!cluster)
    return fail(std::move(cluster));
  const auto& access = run.admin.access();
  const auto now = wall_time(run.admin);
  std::vector<partition_repair> repairs;
  for (const auto& topic : cluster->topics) {
    if (!run.arguments.topics.empty() && std::ranges::count(run.arguments.topics, topic.name) == 0)
      continue;
    for (topic_partition name{topic.id, partition_id{0}}; const auto& one : topic.partitions) {
      auto plan = only && name != only
                      ? std::nullopt
                      : plan_repair(*run.store.objects, tier::partition_folder(cluster->cluster_id, name), one,
                                    cluster->writer, access.seed.value_or(system_seed()), now);
      if (!plan)
        return fail(std::move(plan));
      if (*plan && (cluster->is_detached || one.is_undecided))
        return fail(errc::busy, "first choose between the disks and the store, which also repairs: "
                                    + std::string{tier::attach_advice});
      if (*plan)
        repairs.push_back({topic.name, name, std::move(**plan)});
      if (*plan && one.local_start == no_offset)
        return fail(errc::busy,
                    repairs.back().label() + " needs a repair, but has no leader to say which records it still has");
      ++name.partition;
    }
  }
  return repairs;
}

/// It is done when a new plan finds nothing, and never gives up more than was confirmed.
result<void> carry_out_repair(const upkeep& run, const partition_repair& confirmed) {
  std::vector repairs{confirmed};
  for (int attempt = 0; attempt < repair_attempts; ++attempt) {
    auto has_applied = commit_repair(run, repairs.front());
    if (!has_applied)
      return fail(std::move(has_applied));
    auto again = *has_applied ? std::vector<partition_repair>{} : plan_repairs(run, confirmed.name);
    if (!again)
      return fail(std::move(again));
    if (again->empty())
      return confirmed.plan.dead_heads.empty()
                 ? result<void>{}
                 : objects::blocking_store{*run.store.objects}.remove(confirmed.plan.dead_heads);
    if (again->front().plan.lost != confirmed.plan.lost)
      break;
    repairs = std::move(*again);
  }
  return fail(errc::busy, "it has changed meanwhile; run the command again");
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
    if (auto done = keys.empty() ? result<void>{} : objects::blocking_store{*run.store.objects}.remove(keys); !done)
      return done;
    removed += keys.size();
  }
  return {};
}

} // namespace troupe::command
