#include "tests/simulation/disasters/store_commands.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/refill.hpp"
#include "actors/operations/tier/backup_reader.hpp"
#include "runtime/base/cluster_lineage.hpp"
#include "runtime/base/list_offset.hpp"
#include "runtime/base/strings.hpp"
#include "tests/simulation/disasters/bucket_view.hpp"
#include "tests/simulation/tiering/store_checker.hpp"
#include <spdlog/spdlog.h>

namespace troupe::simulation::cluster {

namespace {

operations::opened_store open_bucket(driver& runs, const site& at, std::string cluster_id) {
  return {std::make_shared<bucket_view>(runs.world.store.bucket()), at.drawn.nodes.front().object_store,
          std::move(cluster_id)};
}

result<void> without_problems(const std::vector<std::string>& problems) {
  return problems.empty() ? result<void>{} : fail(errc::invalid_request, strings::join(problems, "; "));
}

restore_result run_restore(driver& runs, site& into, const std::string& source_id,
                           operations::restore_choices choices) {
  choices.lists_all = true;
  restore_result done;
  done.problem = runs.operate(into, "restore " + choices.new_name, [&](admin_client& admin) -> result<void> {
    std::set<std::string> intact;
    auto planned = operations::make_restore_plan(choices, false, open_bucket(runs, into, source_id), admin, intact, {});
    if (!planned)
      return fail(std::move(planned));
    auto& plan = done.plan = planned->plan;
    if (!plan.blockers.empty())
      return without_problems(plan.blockers);
    operations::progress_sink unseen;
    const auto outcome =
        operations::run_restore(admin, *open_bucket(runs, into, source_id).objects, plan, 10'000, unseen);
    plan.has_damage |= outcome.lacks_records;
    return without_problems(operations::restore_problems(plan, &outcome));
  });
  spdlog::info("{}", strings::join(done.plan.notes, "; "));
  return done;
}

restore_result restore_skipping_damage(driver& runs, site& into, const std::string& source_id,
                                       operations::restore_choices choices) {
  auto done = run_restore(runs, into, source_id, choices);
  choices.skips_damaged = done.plan.has_damage;
  if (!done.problem.empty() && choices.skips_damaged)
    done = run_restore(runs, into, source_id, choices);
  auto needs_repair = [](const auto& topic) {
    return std::ranges::any_of(topic.partitions, &operations::partition_plan::needs_repair);
  };
  if (std::ranges::any_of(done.plan.topics, needs_repair))
    runs.await("the repair of a restored topic", [&] { return repair_tiers(runs, into); });
  return done;
}

std::string run_upkeep(driver& runs, site& at, const std::string& name, const operations::upkeep_choices& choices,
                       const std::function<result<void>(const operations::upkeep&)>& run) {
  return runs.operate(at, "tier " + name, [&](admin_client& admin) {
    return run({choices, open_bucket(runs, at, cluster_id_of(at)), admin});
  });
}

conservation::selection range_of(const std::string& topic, partition_id partition, operations::offset_range range) {
  return [named = place{original_of(topic), partition.value()}, range](const place& where, std::int64_t at) {
    return where == named && offset{at} >= range.base && offset{at} < range.end;
  };
}

conservation::selection planned_range(const operations::partition_choice& one, operations::offset_range range) {
  return range_of(one.topic, one.name.partition, range);
}

/// Whether the log may have records that were written without a look at the store, or has others than the store.
bool has_records_of_its_own(const operations::partition_choice& one, const metadata::metadata_image& surviving) {
  const auto* before = surviving.find_partition(one.name);
  return !before || !before->tier->history.is_checked() || one.log->last_epoch() > before->leader_epoch
         || one.shared_end < std::min(one.log->end, one.other->state.end);
}

} // namespace

void check_listed_losses(driver& runs, const site& at, const operations::attachment_plan& plan) {
  for (const auto& one : plan.partitions) {
    spdlog::info("{}: the disks end at {}, the store at {}; keeps the {} {}", one.label(), one.on_disks().end.value(),
                 one.other ? one.other->state.end.value() : -1,
                 one.keeps == operations::kept_history::disks ? "disks" : "store", one.remark);
    if (one.keeps != operations::kept_history::disks)
      continue;
    runs.copies.note_listed_heads(tier::partition_folder(plan.cluster.cluster_id, one.name));
    if (one.other) // that history includes the records that it has deleted
      runs.world.records.listed(at.drawn.name, planned_range(one, {offset{0}, one.other->state.end}));
    for (const auto& lost : one.lost_on_disks())
      runs.world.records.check_gap(at.drawn.name, planned_range(one, lost));
  }
  for (const auto& [id, name] : plan.newer.topics) {
    const auto left = runs.copies.place_of({topic_id::parse(id).value(), {}});
    if (left && !operations::is_restored_topic(plan.newer, id))
      runs.world.records.listed(at.drawn.name,
                                [&](const place& where, std::int64_t) { return where.topic == left->topic; });
  }
}

std::string cluster_id_of(const site& one) { return cluster_lineage::parse(one.image().cluster_id()).cluster_id; }

bool is_in_a_snapshot(driver& runs, const topic_id& topic) {
  return std::ranges::any_of(runs.world.store.bucket().objects(), [&](const auto& object) {
    return object.first.ends_with(".snapshot")
           && metadata::decode_snapshot(object.second.view()).value()->find_topic(topic);
  });
}

std::string repair_tiers(driver& runs, site& at) {
  return run_upkeep(runs, at, "repair", {}, [](const operations::upkeep& run) {
    return operations::plan_repairs(run).and_then([&](const auto& repairs) {
      std::vector<std::string> problems;
      for (const auto& one : repairs)
        if (auto done = operations::carry_out_repair(run, one); !done)
          problems.push_back(one.label() + ": " + done.error().message());
      return without_problems(problems);
    });
  });
}

void close_tier_gaps(driver& runs, site& at) {
  auto has_gap = [](const operations::live_topic& topic) {
    return std::ranges::any_of(topic.partitions, &operations::live_partition::has_gap);
  };
  auto close = [&](const operations::upkeep& run) -> result<void> {
    const auto cluster = operations::describe_store(run, true);
    if (!cluster || std::ranges::none_of(cluster->topics, has_gap))
      return cluster.transform([](const auto&) {});
    for (const auto& one : operations::plan_repairs(run).value_or(std::vector<operations::partition_repair>{})) {
      const auto* state = at.image().find_partition(one.name);
      if (!one.plan.raises_end || !state)
        continue;
      if (one.refusal.find("troupe cluster refill") != std::string::npos) {
        static_cast<void>(operations::begin_refill(run.admin, {one.topic, one.name.partition, state->leader.value()}));
      } else if (one.refusal.empty()) {
        for (const auto& lost : one.plan.lost)
          runs.world.records.check_gap(at.drawn.name, range_of(one.topic, one.name.partition, lost));
        static_cast<void>(operations::carry_out_repair(run, one));
      }
    }
    return fail(errc::busy, "a leader lacks records");
  };
  runs.await("leaders without a gap", [&] { return run_upkeep(runs, at, "status", {}, close); });
}

attach_result attach_tiers(driver& runs, site& at, operations::kept_history keep,
                           const std::vector<std::string>& topics) {
  attach_result done;
  auto attach = [&](const operations::upkeep& run) {
    auto planned = operations::plan_attachment(run).transform([&](const auto& plan) { done.plan = plan; });
    if (!planned || !done.plan.needs_choice())
      return planned;
    auto unblocked = without_problems(done.plan.blockers());
    if (!unblocked && keep != operations::kept_history::additions)
      return unblocked;
    operations::progress_sink unseen;
    return operations::attach(run, done.plan, unseen).and_then([&](const auto&) { return unblocked; });
  };
  constexpr std::array words{"", "disks", "store", "additions"};
  done.problem =
      run_upkeep(runs, at, std::string{"attach "} + words.at(static_cast<std::size_t>(keep)), {topics, keep}, attach);
  return done;
}

chosen_history choose_history(driver& runs, site& at, operations::kept_history keep,
                              const metadata::metadata_image& surviving) {
  chosen_history chosen;
  runs.await("`tier attach`", [&] {
    auto done = attach_tiers(runs, at, keep);
    chosen.plans.push_back(done.plan);
    for (const auto& one : done.plan.partitions)
      if (one.blocker.find("--keep disks") != std::string::npos) {
        if (has_records_of_its_own(one, surviving)) // otherwise the cluster still owes what the store has
          chosen.kept_on_disks.insert(original_of(one.topic));
        chosen.plans.push_back(attach_tiers(runs, at, operations::kept_history::disks, {one.topic}).plan);
      }
    return done.problem;
  });
  return chosen;
}

void name_late_uploads(driver& runs, const site& at) {
  bucket_view store{runs.world.store.bucket()};
  const operations::backup_reader reader{store};
  std::map<place, std::int64_t> ends;
  at.image().for_each_topic([&](const metadata::topic& topic) {
    for (std::int32_t number = 0; std::cmp_less(number, topic.partitions.size()); ++number) {
      const auto folder = tier::partition_folder(cluster_id_of(at), {topic.id, partition_id{number}});
      auto others = reader.head(folder).and_then([&](const auto& state) { return reader.other_heads(folder, state); });
      auto& listed = ends[{original_of(topic.name), number}];
      for (const auto& [writer, end] : others ? operations::history_ends_of(*others) : operations::history_ends{})
        listed = std::max(listed, end.value());
    }
  });
  runs.world.records.listed(
      at.drawn.name, [&](const place& where, std::int64_t offset) { return offset < ends[where]; }, loss::late_upload);
}

void lose_and_repair_object(driver& runs, site& at, const census& read) {
  auto& bucket = runs.world.store.bucket();
  const auto& before = read[runs.world.random.below(read.size())];
  const auto* topic = at.image().find_topic(before.where.topic);
  const auto* state = topic ? topic->find_partition(partition_id{before.where.partition}) : nullptr;
  if (!state || before.cluster != at.drawn.name || before.kind != on_all_replicas || !state->tier->is_tiered())
    return;
  const auto listed = references_of(bucket.objects(), *state->tier).value_or(references{}).data;
  if (listed.empty())
    return;
  const auto& [key, lost] = listed[runs.world.random.below(listed.size())];
  const topic_partition name{topic->id, partition_id{before.where.partition}};
  runs.note("disaster: the store loses " + key);
  at.store_checks.reset();
  bucket.drop(key);
  runs.run_for(6'000); // a presence check may just have seen it
  std::int64_t local_start = 0;
  runs.await_admin(at, "the local start", [&](admin_client& admin) {
    return admin.list_offsets(before.where.topic, timestamp_ms{list_offset::earliest_local})
        .transform([&](const auto& starts) { local_start = starts.at(name.partition).value(); });
  });
  runs.await("`tier repair`", [&] { return repair_tiers(runs, at); });
  std::optional<log_copy> after;
  runs.await("a read after the repair", [&] { return (after = runs.read_log(at, before.where)) ? "" : "it fails"; });
  if (runs.failed())
    return;
  for (const auto& [number, record] : *before.records) {
    const auto is_lost = offset{number} >= lost.base && offset{number} < lost.end && number < local_start;
    if (!is_lost && offset{number} >= at.image().find_partition(name)->tier->start
        && (!after->committed.contains(number) || after->committed.at(number).value != record.value))
      runs.world.report.fail(outcome::correctness, "repair: offset " + std::to_string(number) + " of "
                                                       + before.where.to_string() + " had a copy, and is gone");
  }
}

std::string clean_tiers(driver& runs, site& at) {
  runs.check_copies("before `tier clean`");
  runs.world.records.discard_other_histories(at.drawn.name);
  auto done = run_upkeep(runs, at, "clean", {}, [](const operations::upkeep& run) {
    return operations::plan_cleanup(run).and_then([&](const operations::cleanup_plan& plan) {
      std::size_t removed = 0;
      return (plan.items.empty() ? result<void>{} : operations::carry_out_cleanup(run, plan, removed)).and_then([&] {
        return without_problems(plan.refusals);
      });
    });
  });
  if (done.find("troupe tier repair") != std::string::npos)
    repair_tiers(runs, at);
  return done;
}

restore_result restore_cluster(driver& runs, site& into, const std::string& source_id) {
  return restore_skipping_damage(runs, into, source_id, {});
}

restore_result restore_topic(driver& runs, site& at, const std::string& topic, const std::string& new_name,
                             bool is_deleted) {
  return restore_skipping_damage(runs, at, cluster_id_of(at),
                                 {.topics = {topic}, .new_name = new_name, .is_deleted = is_deleted});
}

} // namespace troupe::simulation::cluster
