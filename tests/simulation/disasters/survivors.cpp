#include "tests/simulation/disasters/survivors.hpp"

#include "runtime/tier/layout.hpp"
#include "tests/simulation/disasters/store_commands.hpp"

namespace troupe::simulation::cluster {

namespace {

/// Disabling tiering deletes a tiered topic's objects, and stopping the copies deletes a backup. Enabling tiering
/// replaces a backup, unless the leader can take its objects over.
bool was_ever_stopped(const site& victim, const found_object& one) {
  const auto& plan = victim.drawn.tiering;
  if (!plan || !victim.known.copies_stopped_until_ms)
    return false;
  if (one.state.is_tiered())
    return plan->disables;
  const auto becomes_tiered = !plan->only_backs_up && !victim.drawn.has(feature::compaction);
  return plan->stops_copying || (becomes_tiered && (plan->starts_late || plan->disables));
}

bool is_stopped_copy(driver& runs, const site& victim, const found_object& one) {
  const auto put = runs.world.put_at_ms.find(one.key);
  return was_ever_stopped(victim, one) && put != runs.world.put_at_ms.end()
         && put->second <= *victim.known.copies_stopped_until_ms;
}

} // namespace

census survivors_with_disks(driver& runs, const site& victim, const std::vector<member*>& nodes,
                            const metadata::metadata_image& image) {
  census left;
  runs.copies.add_disks(victim.drawn.name, nodes, image, left);
  census spooled; // a start may replay them, but owes none
  runs.copies.add_spools(victim.drawn.name, nodes, spooled);
  runs.world.records.undo_deletions(victim.drawn.name, spooled);
  runs.copies.add_heads(left, [&](const found_object& one) {
    if (is_stopped_copy(runs, victim, one))
      return in_stopped_copy;
    const auto* known = image.find_partition(one.partition);
    if (!one.is_newest || !known || known->tier->kind != one.state.kind || was_ever_stopped(victim, one))
      return in_some_head;
    // The manifest that the disks know may be gone, while a later one still lists its objects.
    const auto is_older = one.entry.end <= known->tier->end && one.entry.id.sequence <= known->tier->sequence;
    return one.state.is_tiered() && is_older ? in_own_objects : in_newest_head;
  });
  return left;
}

void add_surviving_commits(driver& runs, const site& victim, const metadata::metadata_image& image, census& into) {
  runs.copies.add_commits(victim.drawn.name, image, into, [&](const found_object& one) {
    return is_stopped_copy(runs, victim, one) ? in_stopped_copy : in_own_objects;
  });
}

census survivors_in_store(driver& runs, const site& victim) {
  const auto folder = tier::snapshots_folder(cluster_id_of(victim));
  std::string_view newest;
  for (const auto& [key, content] : runs.world.store.bucket().objects())
    if (key.starts_with(folder))
      newest = content.view();
  const auto snapshot = metadata::decode_snapshot(newest);
  census left;
  runs.copies.add_heads(left, [&](const found_object& one) {
    const auto is_described = snapshot && (*snapshot)->find_topic(one.partition.topic);
    return one.is_newest && is_described ? in_newest_head : in_some_head;
  });
  return left;
}

} // namespace troupe::simulation::cluster
