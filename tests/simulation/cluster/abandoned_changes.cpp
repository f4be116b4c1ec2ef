// Faults that wait for a handover or a role change, and end it half way. The admin client does the same to moves.
#include "tests/simulation/cluster/faults.hpp"

namespace troupe::simulation::cluster {

bool faults::may_abandon(std::uint64_t one_in) {
  if (!plan_.abandons || healed_ || clock_.ms() < abandon_again_at_ms_ || !random_.one_in(one_in))
    return false;
  abandon_again_at_ms_ = 1'000 + in(4'000);
  next_ms_ = abandon_at_ms_ = clock_.ms();
  return true;
}

void faults::saw_proposal(int node) {
  if (may_abandon(20))
    abandon_ = [this, node] { abandon_handover(node); };
}

/// The responses come about when the handover times out, so the proposal may still be in flight then.
void faults::abandon_handover(int node) {
  if (!at(node).is_ready())
    return;
  const std::chrono::milliseconds delay{250 + random_.below(250)};
  for (const auto& other : nodes_)
    if (other->number() != node)
      network_.hold_up(other->id(), at(node).id(), delay);
  at(node).hand_over_leadership();
}

void faults::watch_role_changes(const metadata::metadata_image& next) {
  auto place_of = [this](node_id id) { return (*std::ranges::find(nodes_, id, &member::id))->number(); };
  std::set<node_id> elected;
  next.for_each_topic([&](const metadata::topic& topic) {
    for (partition_id id{0}; const auto* now = topic.find_partition(id); ++id) {
      const auto* was = newest_->find_partition({topic.id, id});
      if (was && was->leader != now->leader)
        elected.insert(now->leader);
      if (was && now->tier->is_tiered() && now->tier->has_records() && !was->tier->has_records() && now->isr.size() > 1
          && now->leader == now->replicas[0] && !plan_.pauses && plan_.lasting_faults.empty() && !plan_.caching
          && may_abandon(1))
        abandon_ = [this, leader = place_of(now->leader), heir = place_of(now->replicas[1])] {
          abandon_eviction(leader, heir);
        };
    }
  });
  for (const auto& node : nodes_) {
    if (!elected.contains(node->id()))
      continue;
    // It may still be evicting what its predecessor has uploaded. The store's next change ends the outage.
    if (plan_.abandons && plan_.tiering && plan_.tiering->has_outages && !healed_ && random_.one_in(3))
      node->store().is_disconnected = true;
    else if (may_abandon(3))
      abandon_ = [this, place = node->number()] { abandon_role_change(place); };
  }
}

void faults::abandon_role_change(int node) {
  if (plan_.tests(caching_plan::test::minority) && node != fragile_)
    return;
  report_.note("the new leader on node " + std::to_string(at(node).id().value()) + " will not last");
  if (random_.one_in(2))
    at(node).disk().crash_after(random_.below(10));
  else
    hit(node);
}

/// The follower is still writing the checkpoint of its first eviction when it has to lead without the object store.
void faults::abandon_eviction(int leader, int heir) {
  abandon_at_ms_ = plan_.tiering->local_ms + in(2'000);
  abandon_again_at_ms_ = abandon_at_ms_ + 1'000;
  at(heir).stall_checkpoints_until(abandon_at_ms_ + 2'000);
  abandon_ = [this, leader, heir] {
    at(heir).store().is_disconnected = true;
    crash(leader, false, 3'000);
  };
}

void faults::abandon_stop(int node) {
  hit(node);
  at(node).disk().crash_after(random_.below(20));
}

} // namespace troupe::simulation::cluster
