#include "runtime/raft/voter_replacement.hpp"

#include "runtime/raft/membership.hpp"

#include <algorithm>

namespace troupe::raft {

void voter_replacement::hear_profile(node_id node, std::string rack) {
  willing_.insert(node);
  racks_[node] = std::move(rack);
}

std::string voter_replacement::rack_of(node_id node, const replacement_policy& policy) const {
  for (const auto* known : {&racks_, &policy.racks})
    if (auto found = known->find(node); found != known->end())
      return found->second;
  return {};
}

node_id voter_replacement::spare_for(node_id lost, const std::vector<node_id>& seats,
                                     const std::vector<member_progress>& others,
                                     const replacement_policy& policy) const {
  auto best = no_node;
  auto best_neighbours = SIZE_MAX;
  for (const auto& one : others) {
    auto is_caught_up = one.caught_up_ticks >= 0 && one.caught_up_ticks <= present_ticks;
    if (!is_caught_up || !willing_.contains(one.node) || policy.unfit.contains(one.node)
        || std::ranges::count(seats, one.node) > 0)
      continue;
    auto rack = rack_of(one.node, policy);
    auto shares_rack = [&](node_id seat) { return seat != lost && !rack.empty() && rack_of(seat, policy) == rack; };
    auto neighbours = static_cast<std::size_t>(std::ranges::count_if(seats, shares_rack));
    auto gains_majority = neighbours > 0 && neighbours == seats.size() / 2 && rack_of(lost, policy) != rack;
    if (!gains_majority && neighbours < best_neighbours) {
      best = one.node;
      best_neighbours = neighbours;
    }
  }
  return best;
}

std::optional<voter_swap> voter_replacement::decide(node_id self, term current, const membership& members,
                                                    const std::vector<member_progress>& others,
                                                    const replacement_policy& policy, std::int64_t now_ticks) {
  auto has_paused = now_ticks - std::exchange(decided_at_ticks_, now_ticks) > pause_ticks;
  if (std::exchange(term_, current) != current || has_paused)
    absent_since_.clear();
  auto seats = seats_of(members);
  auto before = std::exchange(absent_since_, {});
  auto is_joining = false;
  for (auto seat : seats) {
    auto found = std::ranges::find(others, seat, &member_progress::node);
    if (seat != self && (found == others.end() || found->silent_ticks > present_ticks))
      absent_since_[seat] = before.contains(seat) ? before[seat] : now_ticks;
    else
      is_joining |= !members.has(seat);
  }
  if (is_joining) // one change at a time
    return std::nullopt;
  for (auto [lost, since] : absent_since_)
    if (now_ticks - since >= policy.after_ticks)
      if (auto spare = spare_for(lost, seats, others, policy); spare != no_node)
        return voter_swap{lost, spare};
  return std::nullopt;
}

} // namespace troupe::raft
