#include "runtime/metadata/controller/partition_change.hpp"

#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/partition_queries.hpp"

#include <algorithm>

namespace troupe::metadata {

std::int32_t min_insync_of(const replica_rules& rules, const partition& p) {
  auto factor = p.replication_factor();
  return rules.min_insync_replicas == 0 ? factor / 2 + 1 : std::min(rules.min_insync_replicas, factor);
}

broker_standing::broker_standing(const metadata_image& image) {
  image.for_each_broker([&](const broker& b) {
    brokers_.push_back({b.node, !b.fenced, !b.fenced && !b.shutting_down, !steps_aside(image, b), b.drained,
                        directories_step_aside(image, b)});
  });
}

const broker_standing::state* broker_standing::find(node_id node) const {
  auto found = std::lower_bound(brokers_.begin(), brokers_.end(), node,
                                [](const state& s, node_id wanted) { return s.node < wanted; });
  return found != brokers_.end() && found->node == node ? &*found : nullptr;
}

void broker_standing::change(node_id node, bool serves, bool is_ready) {
  auto found = std::lower_bound(brokers_.begin(), brokers_.end(), node,
                                [](const state& s, node_id wanted) { return s.node < wanted; });
  if (found == brokers_.end() || found->node != node)
    found = brokers_.insert(found, {node, false, false, true});
  found->serves = serves;
  found->is_ready = is_ready;
}

bool broker_standing::serves(node_id node) const {
  auto* known = find(node);
  return known && known->serves;
}

bool broker_standing::is_ready(node_id node) const {
  auto* known = find(node);
  return known && known->is_ready;
}

bool broker_standing::is_healthy(node_id node) const {
  auto* known = find(node);
  return known && known->is_healthy;
}

bool broker_standing::is_healthy(node_id node, const partition& of) const {
  return is_healthy(node) && !(contains(of.sick, node) && find(node)->has_sick_directory);
}

bool broker_standing::is_drained(node_id node) const {
  auto* known = find(node);
  return known && known->is_drained;
}

void partition_change::leave(node_id node, bool lost) {
  std::erase(after_.isr, node);
  if (lost) {
    lost_ = node;
    std::erase(after_.unsynced, node);
  }
}

// Nothing was committed after the ISR had fallen below the minimum, but its last member had the most time to sync.
void partition_change::leave_unsynced(node_id node) {
  if (contains(before_.isr, node))
    after_.unsynced.insert(after_.unsynced.begin(), node);
  else if (contains(before_.elr, node))
    after_.unsynced.push_back(node);
  std::erase(after_.isr, node);
  lost_ = node;
}

void partition_change::relieve(node_id node) {
  auto takes_over = [&](node_id other) {
    return other != node && brokers_.is_ready(other) && brokers_.is_healthy(other, after_);
  };
  if (std::any_of(after_.isr.begin(), after_.isr.end(), takes_over))
    leave(node);
}

bool partition_change::give_way(node_id node) {
  auto successor = successor_of(node);
  if (successor == no_leader || !brokers_.is_healthy(successor, after_))
    return false;
  hand_over(node);
  return true;
}

void partition_change::step_aside(node_id node) {
  if (give_way(node) && std::ssize(after_.isr) > min_insync_of(rules_, after_))
    leave(node);
}

void partition_change::yield_to_eligible(node_id node) {
  auto is_usable = [this](node_id other) { return brokers_.is_ready(other) && brokers_.is_healthy(other, after_); };
  auto successor = std::ranges::find_if(after_.elr, is_usable);
  if (after_.isr == std::vector{node} && successor != after_.elr.end()
      && std::ranges::count_if(after_.replicas, is_usable) >= min_insync_of(rules_, after_))
    lead_alone(*successor);
}

/// The first other in-sync replica that is ready, a healthy one if possible; or no_leader.
node_id partition_change::successor_of(node_id node) const {
  auto drained = no_leader, sick = no_leader;
  for (auto candidate : after_.replicas) {
    if (candidate == node || !contains(after_.isr, candidate) || !is_electable(candidate))
      continue;
    if (brokers_.is_healthy(candidate, after_) && !brokers_.is_drained(candidate))
      return candidate;
    if (auto& fallback = brokers_.is_healthy(candidate, after_) ? drained : sick; fallback == no_leader)
      fallback = candidate;
  }
  return drained != no_leader ? drained : sick;
}

void partition_change::hand_over(node_id from) {
  if (auto successor = successor_of(from); after_.leader == from && successor != no_leader)
    after_.leader = successor;
}

void partition_change::elect_preferred() {
  auto preferred = after_.replicas.front();
  if (contains(after_.isr, preferred) && is_electable(preferred) && brokers_.is_healthy(preferred, after_))
    after_.leader = preferred;
}

result<void> partition_change::drop(const std::vector<node_id>& nodes) {
  auto isr = without(after_.isr, nodes);
  if (isr.empty() && without(after_.elr, nodes).empty())
    return fail(errc::invalid_replica_assignment, "the replicas that were being added are the only ones with "
                                                  "all records: wait until others are in sync");
  after_.isr = std::move(isr);
  after_.replicas = without(after_.replicas, nodes);
  return {};
}

result<void> partition_change::reassign(const std::vector<node_id>& target) {
  auto original = without(before_.replicas, before_.adding);
  if (auto dropped = drop(without(before_.adding, target)); !dropped)
    return dropped;
  after_.adding = without(target, original);
  after_.removing = without(original, target);
  after_.replicas = target;
  after_.replicas.insert(after_.replicas.end(), after_.removing.begin(), after_.removing.end());
  return {};
}

result<void> partition_change::cancel_reassignment() {
  if (!before_.is_reassigned())
    return fail(errc::no_reassignment);
  if (auto dropped = drop(before_.adding); !dropped)
    return dropped;
  after_.adding.clear();
  after_.removing.clear();
  return {};
}

/// An offline replica that the partition merely keeps does not hold up a move, provided the ISR stays large enough.
bool partition_change::can_complete_without(const std::vector<node_id>& missing,
                                            const std::vector<node_id>& target) const {
  auto is_kept_offline = [this](node_id node) {
    return !contains(after_.adding, node) && (!brokers_.serves(node) || contains(after_.offline, node));
  };
  auto is_usable = [this](node_id node) { return contains(after_.isr, node) && brokers_.is_ready(node); };
  partition completed;
  completed.replicas = target;
  return after_.adding.size() >= after_.removing.size() && std::all_of(missing.begin(), missing.end(), is_kept_offline)
         && std::count_if(target.begin(), target.end(), is_usable) >= min_insync_of(rules_, completed);
}

void partition_change::complete_reassignment() {
  if (!after_.is_reassigned())
    return;
  auto target = without(after_.replicas, after_.removing);
  if (auto missing = without(target, after_.isr); !missing.empty() && !can_complete_without(missing, target))
    return;
  after_.isr = without(after_.isr, after_.removing);
  after_.replicas = std::move(target);
  after_.adding.clear();
  after_.removing.clear();
}

/// In sync or eligible before, and still a replica with its records.
bool partition_change::holds_everything(node_id node) const {
  return node != lost_ && contains(after_.replicas, node)
         && (contains(before_.isr, node) || contains(before_.elr, node));
}

bool partition_change::is_electable(node_id node) const {
  return brokers_.is_ready(node) && !contains(after_.offline, node);
}

/// The only replica, if it has lost no more than its write cache. Among several, log_comparison.hpp decides.
node_id partition_change::sole_unsynced() const {
  if (after_.replicas.size() != 1)
    return no_leader;
  const auto node = after_.replicas.front();
  return !holds_everything(node) && contains(after_.unsynced, node) ? node : no_leader;
}

void partition_change::lead_alone(node_id node) {
  if (!holds_everything(node)) {
    if (rules_.marks_losses)
      after_.leader_epoch = after_loss(after_.leader_epoch);
    if (!contains(after_.unsynced, node))
      after_.leader_epoch = after_unclean_election(after_.leader_epoch);
    after_.unclean_epoch = after_.leader_epoch + 1;
  }
  after_.leader = node;
  after_.isr = {node};
}

void partition_change::elect_unclean(node_id node) {
  elected_unclean_ = true;
  lead_alone(node);
}

void partition_change::choose_leader() {
  if (contains(after_.isr, after_.leader) && brokers_.serves(after_.leader))
    return;
  after_.leader = successor_of(no_leader);
  if (after_.leader != no_leader)
    return;
  for (auto node : after_.replicas)
    if (holds_everything(node) && is_electable(node))
      return lead_alone(node);
  if (auto node = sole_unsynced(); node != no_leader && is_electable(node))
    return lead_alone(node);
  if (unclean_ || (rules_.unclean_election && after_.replicas.size() <= 1))
    for (auto& candidates : {after_.unsynced, after_.last_known_elr, after_.replicas})
      for (auto node : candidates)
        if (contains(after_.replicas, node) && is_electable(node))
          return elect_unclean(node);
  after_.leader = no_leader;
}

void partition_change::keep_last() {
  if (after_.isr.empty())
    for (auto node : before_.isr)
      if (holds_everything(node))
        after_.isr.push_back(node);
}

void partition_change::settle_eligible() {
  std::vector<node_id> elr, last_known;
  if (static_cast<std::int32_t>(after_.isr.size()) < min_insync_of(rules_, after_) && !elected_unclean_)
    for (auto* from : {&before_.elr, &before_.isr, &before_.last_known_elr})
      for (auto node : *from) {
        if (contains(after_.isr, node) || !contains(after_.replicas, node))
          continue;
        auto& to = holds_everything(node) ? elr : last_known;
        if (!contains(to, node))
          to.push_back(node);
      }
  after_.elr = std::move(elr);
  after_.last_known_elr = std::move(last_known);
  std::erase_if(after_.unsynced, [this](node_id node) { return !contains(after_.last_known_elr, node); });
}

std::optional<partition> partition_change::finish() && {
  complete_reassignment();
  choose_leader();
  keep_last();
  settle_eligible();
  auto is_removed = !without(before_.replicas, after_.replicas).empty();
  if (after_ == before_ && !new_epoch_ && !new_state_)
    return std::nullopt;
  if (after_.leader != before_.leader || new_epoch_ || is_removed)
    ++after_.leader_epoch;
  ++after_.partition_epoch;
  return std::move(after_);
}

record to_record(const topic_id& topic, std::size_t number, partition after) {
  return partition_change_record{topic,
                                 partition_id{static_cast<std::int32_t>(number)},
                                 std::move(after.replicas),
                                 std::move(after.isr),
                                 after.leader,
                                 after.leader_epoch,
                                 after.partition_epoch,
                                 std::move(after.elr),
                                 std::move(after.last_known_elr),
                                 std::move(after.adding),
                                 std::move(after.removing)};
}

void append_change(std::vector<record>& to, const topic_id& topic, std::size_t number, const partition& before,
                   partition after) {
  if (after.unclean_epoch != before.unclean_epoch)
    to.push_back(unclean_election_record{topic, partition_id{static_cast<std::int32_t>(number)}, after.unclean_epoch});
  auto unsynced = after.unsynced;
  to.push_back(to_record(topic, number, std::move(after)));
  if (unsynced != before.unsynced)
    to.push_back(unsynced_replicas_record{topic, partition_id{static_cast<std::int32_t>(number)}, std::move(unsynced)});
}

} // namespace troupe::metadata
