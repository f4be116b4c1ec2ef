// The Raft driver's care for absent controllers: it replaces lost voters, and explains why there is no leader.
#include "actors/controller/missing_quorum.hpp"
#include "actors/controller/raft_driver.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// An ordinary election is over long before.
constexpr std::int64_t explain_after_ticks = 3'000 / raft_tick_ms;
constexpr std::int64_t explain_every_ticks = 500 / raft_tick_ms;
constexpr std::int64_t profile_every_ticks = 5'000 / raft_tick_ms;

} // namespace

void raft_driver_state::exchange_profiles(const peer_status& status) {
  replacement_.met(status.node);
  if (!voter_rack_)
    return;
  raft::message profile;
  profile.type = raft::message_type::profile;
  profile.from = node_;
  profile.to = status.node;
  profile.rack = *voter_rack_;
  send_all({profile});
}

void raft_driver_state::replace_voters(const replace_lost_voters& message) {
  if (!core_->is_leader())
    return;
  auto swap =
      replacement_.decide(node_, core_->current().term, core_->members(), core_->others(), message.policy, ticks_);
  if (!swap || !core_->replace_voter(swap->lost, swap->spare))
    return;
  spdlog::warn("raft_driver: controller {} has been absent for broker_replace_after_ms: node {} takes its vote",
               swap->lost.value(), swap->spare.value());
  arm();
}

/// It waits a moment, because a node that replays the log passes through earlier sets of voters.
void raft_driver_state::watch_own_seat() {
  const auto lacks_seat = core_->current().leader != raft::no_node && core_->lacks_seat();
  seatless_ticks_ = lacks_seat ? seatless_ticks_ + explain_every_ticks : 0;
  if (warn_ && seatless_ticks_ >= explain_after_ticks)
    warn_(
        fmt::format("it is configured as a controller but does not vote, so the quorum has fewer voters than the file "
                    "declares: run `troupe apply FILE` or `troupe cluster add-controller {}`",
                    node_.value()));
}

void raft_driver_state::watch_quorum() {
  ++ticks_;
  if (core_->current().leader != raft::no_node)
    led_at_ticks_ = ticks_;
  // A message that arrives before the other node's driver has subscribed is dropped, so a spare repeats its profile.
  if (auto leader = core_->current().leader;
      ticks_ % profile_every_ticks == 0 && !core_->members().has(node_) && peers_.contains(leader))
    exchange_profiles({leader, true, {}, false, {}});
  if (ticks_ % explain_every_ticks != 0)
    return;
  watch_own_seat();
  std::string problem;
  if (ticks_ - led_at_ticks_ >= explain_after_ticks) {
    auto present = peers_.nodes();
    present.push_back(node_);
    problem = explain_missing_quorum(core_->outlook(), present);
  }
  if (std::exchange(problem_, problem) != problem)
    tell_subscribers();
}

} // namespace troupe
