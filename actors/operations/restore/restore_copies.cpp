// Waits until restored topics have backups of their own.
#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/restore/restore_steps.hpp"
#include "actors/operations/tier/backup_reader.hpp"
#include "actors/operations/tier/borrowed_objects.hpp"

namespace troupe::operations {

namespace {

constexpr std::int64_t snapshot_poll_ms = 200;
/// A broker writes one within five seconds of a change, unless it has just started or failed.
constexpr std::int64_t snapshot_wait_min_ms = 30'000;

/// Without such a snapshot, neither a deletion nor a disaster could be undone for these topics.
result<void> await_snapshot_of(admin_client& admin, objects::object_store& store, const std::vector<topic_id>& topics,
                               std::int64_t timeout_ms, progress_sink& shown) {
  const backup_reader reader{store};
  auto has_all = [&](const cluster_snapshot& newest) {
    return std::ranges::all_of(topics, [&](const topic_id& id) {
      return newest.image->find_topic(id) != nullptr || newest.image->retired_topics().find(id) != nullptr;
    });
  };
  for (const poll_timer timer{&admin, timeout_ms};;) {
    auto newest = admin.describe_cluster().and_then([&](const auto& cluster) { return reader.snapshot(cluster.id); });
    if (newest && has_all(*newest))
      return {};
    if (!timer.pause(snapshot_poll_ms))
      return newest ? fail(errc::timed_out, "see `troupe tier status`") : fail(std::move(newest));
    shown.show([] { return std::string{"waiting for a snapshot of the metadata"}; });
  }
}

void report_lost_records(const restore_plan& plan, const copy_outcome& copies, restore_outcome& outcome) {
  for (const auto& topic : plan.topics) {
    const auto lost = copies.lost.find(topic.name);
    if (lost == copies.lost.end())
      continue;
    outcome.lacks_records = true;
    auto& messages = plan.choices.skips_damaged ? outcome.notes : outcome.problems;
    for (const auto& [partition, offsets] : lost->second)
      messages.push_back(lost_at_source_text(topic.name, partition, offsets));
  }
}

} // namespace

void await_own_backups(admin_client& admin, objects::object_store& store, const restore_plan& plan,
                       const serving_topics& topics, std::int64_t stall_timeout_ms, progress_sink& shown,
                       restore_outcome& outcome) {
  std::set<std::string> names;
  std::vector<topic_id> ids;
  for (const auto& topic : plan.topics)
    if (const auto serving = topics.find(topic.name);
        serving != topics.end() && topic.kind != metadata::tier_kind::none) {
      names.insert(topic.name);
      ids.push_back(serving->second.id);
    }
  if (names.empty())
    return;
  const auto copies = await_copies(admin, names, stall_timeout_ms, shown);
  if (copies.is_detached) {
    outcome.notes.emplace_back("the topics copy their objects once the cluster is attached to its object store");
    return;
  }
  report_lost_records(plan, copies, outcome);
  for (const auto& [name, reason] : copies.stalled)
    outcome.problems.push_back(stalled_copy_text(name, reason));
  for (const auto& topic : copies.not_copying)
    outcome.notes.push_back(borrowing_text(topic));
  if (!copies.stalled.empty())
    return;
  if (auto listed = await_snapshot_of(admin, store, ids, std::max(stall_timeout_ms, snapshot_wait_min_ms), shown);
      !listed)
    outcome.problems.push_back("the store has no snapshot of this cluster that describes the restored topics yet: "
                               + sentence_of(listed.error()));
}

} // namespace troupe::operations
