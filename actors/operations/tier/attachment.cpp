#include "actors/operations/tier/attachment.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/restore/restore_holding.hpp"
#include "actors/operations/restore/restore_steps.hpp"
#include "actors/operations/tier/attached_offsets.hpp"
#include "actors/operations/tier/backup_reader.hpp"
#include "actors/operations/tier/leader_writes.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_traits.hpp"

namespace troupe::operations {

namespace {

constexpr std::int64_t attach_poll_ms = 100;
constexpr std::int64_t attach_stall_ms = 60'000;

/// Empty once the cluster and every leader have compared themselves with the store.
std::string first_uncompared(const live_store& cluster) {
  if (cluster.is_starting)
    return "the cluster";
  for (const auto& topic : cluster.topics)
    for (const auto& one : topic.partitions) {
      const auto& history = one.state.history;
      auto is_expected = one.state.sequence > 0 || topic.partitions.front().state.kind != metadata::tier_kind::none;
      auto is_compared = one.is_undecided ? cluster.is_detached || cluster.generation == 0
                                          : history.is_checked() && history.writer() == cluster.writer;
      if (one.leader >= 0 && is_expected && !is_compared)
        return "topic '" + topic.name + "'";
    }
  return {};
}

result<live_store> await_comparison(const upkeep& run) {
  for (const poll_timer timer{run.admin};;) {
    auto cluster = describe_store(run, true);
    auto waiting = cluster ? first_uncompared(*cluster) : "";
    if (waiting.empty())
      return cluster;
    if (!timer.pause(attach_poll_ms))
      return fail(errc::busy, waiting + " has not been compared with the object store yet: see `troupe tier status`");
  }
}

result<void> send_choice(const upkeep& run, const partition_choice& one) {
  if (auto stored = one.repair ? write_objects(run, one.repair->objects) : result<void>{}; !stored)
    return stored.error() == errc::busy ? result<void>{} : stored; // the next plan starts from the new state
  wire::restore_topic_request request{one.topic};
  request.attaches = true;
  request.repairs = {
      {one.name.partition.value(), static_cast<std::int64_t>(one.live.state.sequence), tier::encode_head(*one.state)}};
  return admin_requests::restore_topic(run.admin, std::move(request));
}

/// A commit is dropped if the leader has changed meanwhile, so this is done when a new plan has none.
result<live_store> commit_choices(const upkeep& run) {
  auto least = SIZE_MAX;
  for (poll_timer stalled{run.admin}; true;) {
    auto cluster = await_comparison(run);
    auto choices = cluster.and_then([&](const auto& one) { return plan_partition_choices(run, one); });
    if (!choices)
      return fail(std::move(choices));
    std::erase_if(*choices, [&](const partition_choice& one) {
      return !one.state && (one.blocker.empty() || run.arguments.keep == kept_history::additions);
    });
    if (choices->empty())
      return cluster;
    std::ranges::stable_partition(*choices, [](const auto& one) { return one.topic != metadata::offsets_topic_name; });
    for (const auto& one : *choices)
      if (auto sent = one.state ? send_choice(run, one) : result<void>{}; !sent)
        return fail(std::move(sent));
    if (choices->size() < least)
      stalled.restart();
    least = std::min(least, choices->size());
    if (const auto& first = choices->front(); !stalled.pause(attach_poll_ms))
      return fail(errc::busy, "topic '" + first.topic + "' " + (first.state ? "keeps changing" : first.blocker));
  }
}

/// The partitions whose logs have records below their backups, with the starts of those backups.
admin_client::partition_offsets starts_above_logs(const live_topic& topic) {
  admin_client::partition_offsets starts;
  for (partition_id id{0}; const auto& one : topic.partitions) {
    const auto is_backup = one.state.kind == metadata::tier_kind::backup;
    if (is_backup && one.local_start != no_offset && one.local_start < one.state.start)
      starts[id] = one.state.start;
    ++id;
  }
  return starts;
}

/// The start of a backup only follows that of its log, so taking the store's state deletes no record by itself. This
/// does not use the plan, which no longer lists those partitions when an interrupted command is run again.
result<void> delete_records_below_backups(const upkeep& run, progress_sink& shown) {
  auto cluster = describe_store(run, true);
  if (!cluster)
    return fail(std::move(cluster));
  for (const auto& topic : cluster->topics) {
    const auto starts = starts_above_logs(topic);
    if (starts.empty())
      continue;
    auto deletions = run.admin.delete_records(topic.name, starts);
    if (!deletions)
      return fail(std::move(deletions));
    for (const auto& one : *deletions) {
      if (one.ok())
        continue;
      const auto text = partition_label(topic.name, static_cast<std::size_t>(one.partition.value()))
                        + " keeps the records below offset " + std::to_string(starts.at(one.partition).value())
                        + ", which the store has deleted: " + sentence_of(one.to_result().error());
      if (one.code != wire::error_code::policy_violation)
        return fail(errc::busy, text);
      shown.warn(text); // running the command again would not help
    }
  }
  return {};
}

/// The restore of the newer topics adds its own.
std::set<std::string> entries_to_hold(const attachment_plan& plan) {
  std::set<std::string> entries{std::string{metadata::held_cluster_entry}};
  for (const auto& one : plan.partitions)
    if (one.keeps == kept_history::store && metadata::traits_of(one.topic).is_restorable)
      entries.insert(metadata::held_topic_entry(one.topic));
  return entries;
}

std::string keep_store_command_for(const std::vector<std::string>& topics) {
  constexpr std::size_t topics_named_max = 10;
  std::string command{keep_store_command};
  for (std::size_t i = 0; i < std::min(topics.size(), topics_named_max); ++i)
    command += " --topic " + topics[i];
  return topics.size() > topics_named_max ? command + " ..." : command;
}

/// Returns how many group offsets it has moved back.
result<std::size_t> carry_out_attachment(const upkeep& run, const attachment_plan& plan, progress_sink& shown) {
  std::set<std::string> loaded;
  for (const auto& one : plan.partitions)
    if (one.keeps == kept_history::store && one.state && !one.state->is_tiered())
      loaded.insert(one.topic);
  auto done = loaded.contains(std::string{metadata::offsets_topic_name}) ? save_group_offsets(run, plan.cluster, shown)
                                                                         : result<void>{};
  if (done && run.arguments.keep == kept_history::store)
    done = alter_to_newer_topics(run.admin, plan.newer);
  if (done && run.arguments.keep == kept_history::disks && !run.arguments.topics.empty() && plan.cluster.is_detached)
    done = save_kept_topics(run, plan.cluster, plan.newer);
  auto cluster = done.and_then([&] { return commit_choices(run); });
  if (!cluster)
    return fail(std::move(cluster));
  restore_outcome outcome;
  await_restored_topics(run.admin, loaded, attach_stall_ms, shown, outcome);
  auto rewound = rewind_group_offsets(run, *cluster);
  if (!rewound)
    return fail(std::move(rewound));
  if (run.arguments.keep == kept_history::store && outcome.problems.empty())
    if (auto deleted = delete_records_below_backups(run, shown); !deleted)
      return fail(std::move(deleted));
  if (plan.newer.restore && outcome.problems.empty())
    outcome = run_restore(run.admin, *run.store.objects, *plan.newer.restore, attach_stall_ms, shown);
  return outcome.problems.empty() ? rewound : fail(errc::busy, outcome.problems.front());
}

/// The choice of the store is recorded as a restore, from before its first change until after its last.
result<std::size_t> carry_out_recorded(const upkeep& run, const attachment_plan& plan, progress_sink& shown) {
  if (run.arguments.keep != kept_history::store)
    return carry_out_attachment(run, plan, shown);
  restore_holding holding{run.admin, keep_store_command_for(run.arguments.topics), attach_stall_ms, shown};
  return holding.begin(entries_to_hold(plan))
      .and_then([&] { return carry_out_attachment(run, plan, shown); })
      .and_then([&](std::size_t rewound) { return holding.end({}).transform([rewound] { return rewound; }); });
}

/// An attached cluster has nothing left to choose, so no command could finish them.
result<void> abandon_earlier_choices(const upkeep& run, progress_sink& shown) {
  return plan_abandonment(run.admin, keep_store_command).and_then([&](const abandonment_plan& earlier) {
    for (const auto& actor : earlier.paused_actors)
      shown.warn(abandoned_actor_text(actor));
    return abandon_restores(run.admin, earlier);
  });
}

result<void> end_detachment(const upkeep& run, const attachment_plan& plan) {
  if (plan.cluster.generation == 0 && !plan.cluster.is_detached) // below metadata.version 11
    return {};
  wire::restore_topic_request request{std::string{metadata::offsets_topic_name}};
  request.attaches = true;
  request.highest_generation = static_cast<std::int64_t>(plan.highest_generation);
  for (auto writer : plan.writers)
    request.abandoned_writers.push_back(writer.value());
  auto done = admin_requests::restore_topic(run.admin, std::move(request));
  for (const poll_timer timer{run.admin}; done;) {
    auto cluster = await_comparison(run);
    if (!cluster || !cluster->is_detached)
      return cluster.transform([](const auto&) {});
    if (!timer.pause(attach_poll_ms))
      done = fail(errc::busy, "the cluster is detached again: stop the other copy, or give it another object_store");
  }
  return done;
}

} // namespace

bool attachment_plan::needs_choice() const {
  return cluster.is_detached
         || std::ranges::any_of(partitions, [](const auto& one) { return one.live.state.sequence > 0; });
}

std::vector<std::string> attachment_plan::blockers() const {
  auto all = newer.restore ? newer.restore->blockers : std::vector<std::string>{};
  for (const auto& one : partitions)
    if (!one.blocker.empty())
      all.push_back(one.label() + ' ' + one.blocker);
  return all;
}

result<attachment_plan> plan_attachment(const upkeep& run) {
  auto cluster = await_comparison(run);
  auto claims =
      cluster.and_then([&](const auto& one) { return backup_reader{*run.store.objects}.claims(one.cluster_id); });
  std::set<metadata::writer_token> writers;
  for (const auto& claim : claims.value_or(std::vector<metadata::store_claim>{})) // its last heads may be in flight
    writers.insert(claim.writer);
  auto partitions = claims.and_then([&](const auto&) { return plan_partition_choices(run, *cluster, &writers); });
  auto newer = partitions.and_then([&](const auto&) { return plan_newer_metadata(run, *cluster); });
  if (!newer)
    return fail(std::move(newer));
  if (cluster->generation > 0 && !cluster->is_detached && !claims->empty() && claims->back().writer != cluster->writer
      && claims->back().generation >= cluster->generation)
    return fail(errc::busy, "another writer has just claimed the store; try again when `troupe status` reports that");
  auto is_named = [&](const partition_choice& one) {
    return one.other && one.other->state.history.writer() == run.arguments.writer;
  };
  if (run.arguments.writer && !partitions->empty() && std::ranges::none_of(*partitions, is_named))
    return fail(errc::not_found, "that writer has no newer history; `troupe tier verify` lists the other histories");
  for (auto& one : *partitions)
    if (run.arguments.keep == kept_history::store && newer->partition_counts.contains(one.topic) && one.live.leader < 0
        && one.live.state.sequence == 0 && one.other && one.other->damage.empty()
        && one.other->state.kind == one.wanted_kind) {
      one.keeps = kept_history::store;
      one.remark = "it is added";
    }
  for (const auto& topic : cluster->topics)
    if (auto taken =
            std::ranges::count(topic.partitions, true, [](const auto& one) { return one.state.history.is_adopted; });
        taken > 0 && cluster->is_detached)
      newer->notes.push_back("topic '" + topic.name + "' has ALREADY taken the store's history in "
                             + counted(taken, "partition") + ", which --keep disks does not undo");
  return attachment_plan{std::move(*cluster), claims->empty() ? 0 : claims->back().generation, std::move(*partitions),
                         std::move(*newer), std::move(writers)};
}

result<attachment_outcome> attach(const upkeep& run, const attachment_plan& plan, progress_sink& shown) {
  const auto is_whole = run.arguments.topics.empty() && run.arguments.keep != kept_history::additions;
  const auto rewound = carry_out_recorded(run, plan, shown);
  if (!rewound)
    return std::unexpected<error>{rewound.error()};
  if (!is_whole)
    return attachment_outcome{*rewound, false};
  auto ended = abandon_earlier_choices(run, shown).and_then([&] { return end_detachment(run, plan); });
  if (!ended)
    return fail(std::move(ended));
  remove_kept_topics(run, plan.cluster, plan.newer, shown);
  return attachment_outcome{*rewound, true};
}

} // namespace troupe::operations
