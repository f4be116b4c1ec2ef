// Changes of the members, one voter at a time (thesis, chapter 4), and the handing over of leadership (3.10).
#include "runtime/raft/core.hpp"
#include "runtime/raft/membership.hpp"

#include <algorithm>

namespace troupe::raft {

/// A change waits for the one before and for an entry of this term, so that majorities always overlap (Ongaro's note
/// on single-server changes, 2015).
result<void> raft_core::may_change() const {
  if (role_ != role::leader)
    return fail(errc::not_leader,
                leader_ == no_node ? "no leader is known" : "node " + std::to_string(leader_.value()));
  if (successor_ != no_node)
    return fail(errc::busy, "a leadership transfer is in progress");
  if (log_.members_index() > state_.commit)
    return fail(errc::busy, "another voter change is not committed yet");
  if (log_.term_at(state_.commit) != state_.current)
    return fail(errc::busy, "the leader has not yet committed an entry in its term");
  return {};
}

bool raft_core::awaits_vote() const {
  auto& agreed = log_.members_at(state_.commit);
  if (agreed.has(myself()))
    return false;
  auto& founding = agreed.empty() ? config_.voters : agreed.awaited;
  return agreed.has(config_.self) || std::find(founding.begin(), founding.end(), config_.self) != founding.end();
}

bool raft_core::lacks_seat() const {
  const auto seats = seats_of(members());
  return !seats.empty() && seats.size() < config_.voters.size() && std::ranges::count(config_.voters, config_.self) > 0
         && std::ranges::count(seats, config_.self) == 0;
}

position raft_core::change_members(const membership& to) {
  auto at = append_own(encode(to), entry_kind::members);
  meet_voters();
  return at;
}

/// A change is in force once it is appended. If the new voters cannot commit it, they cannot undo it either.
result<position> raft_core::change_if_majority_is_live(const membership& to) {
  constexpr int recent_heartbeats = 3;
  std::size_t live = 0;
  std::size_t down = 0;
  std::string missing;
  for (const auto& one : to.voters) {
    if (one.node == config_.self) {
      ++live;
      continue;
    }
    const auto& p = followers_.at(one.node);
    const auto is_down = p.has_ended || p.disk != one.disk || p.silent_ticks >= config_.election_ticks;
    const auto keeps_up = has_caught_up(p) || (p.caught_up_ticks >= 0 && p.caught_up_ticks < config_.election_ticks);
    down += is_down ? 1 : 0;
    if (!is_down && keeps_up && p.silent_ticks <= recent_heartbeats * config_.heartbeat_ticks)
      ++live;
    else
      missing += ", node " + std::to_string(one.node.value()) + (is_down ? " is down" : " is behind");
  }
  if (live >= to.quorum())
    return change_members(to);
  return fail(to.voters.size() - down < to.quorum() ? errc::invalid_argument : errc::busy,
              "this change would leave the quorum without a live majority: " + missing.substr(2)
                  + "; first start or remove the voters that are down");
}

bool raft_core::has_caught_up(const progress& p) const {
  return p.match >= state_.commit && p.silent_ticks < config_.election_ticks;
}

result<position> raft_core::add_voter(node_id node, disk_id disk) {
  if (auto may = may_change(); !may)
    return fail(std::move(may));
  auto name = "node " + std::to_string(node.value());
  if (members().has(node))
    return fail(errc::already_exists, name + " is already a voter");
  if (members().voters.size() >= voters_max)
    return fail(errc::invalid_argument, "there are " + std::to_string(voters_max) + " voters already");
  auto found = followers_.find(node);
  if (found == followers_.end())
    return fail(errc::busy, name + " is not replicating the metadata log");
  if (disk != disk_id{} && disk != found->second.disk)
    return fail(errc::invalid_argument, name + " is an observer with a different directory id");
  if (!has_caught_up(found->second))
    return fail(errc::busy, name + " has not caught up with the log yet");
  return change_if_majority_is_live(with_voter(members(), {node, found->second.disk}));
}

result<position> raft_core::remove_voter(node_id node, disk_id disk) {
  if (auto may = may_change(); !may)
    return fail(std::move(may));
  auto name = "node " + std::to_string(node.value());
  auto to = without_voter(members(), node);
  if (to == members())
    return fail(errc::not_found, name + " is not a voter");
  if (auto* v = members().find(node); v && disk != disk_id{} && disk != v->disk)
    return fail(errc::not_found, name + " is a voter with a different directory id");
  if (to.voters.empty())
    return fail(errc::invalid_argument, name + " is the only voter");
  return change_if_majority_is_live(to);
}

/// Removing first is the safer order: if the spare fails too, the remaining voters still are a majority.
result<position> raft_core::replace_voter(node_id lost, node_id spare) {
  if (auto may = may_change(); !may)
    return fail(std::move(may));
  auto seats = seats_of(members());
  if (lost == config_.self || std::ranges::count(seats, lost) == 0)
    return fail(errc::not_found, "node " + std::to_string(lost.value()) + " is not a lost voter");
  if (std::ranges::count(seats, spare) > 0)
    return fail(errc::already_exists, "node " + std::to_string(spare.value()) + " is already a voter");
  return change_members(awaiting(without_voter(members(), lost), spare));
}

/// A voter that comes with another disk has forgotten what it promised. It leaves, and is a voter again as soon as its
/// new disk has what is committed.
void raft_core::tend_members() {
  if (!may_change())
    return;
  for (auto& [node, p] : followers_) {
    auto* v = members().find(node);
    auto& awaited = members().awaited;
    if (v != nullptr && v->disk != p.disk) {
      change_members(awaiting(members(), node));
      return;
    }
    if (v == nullptr && has_caught_up(p) && std::find(awaited.begin(), awaited.end(), node) != awaited.end()) {
      change_members(with_voter(members(), {node, p.disk}));
      return;
    }
  }
}

/// Called when something has been committed: a leader that is no member any more has nothing left to do.
void raft_core::leave_if_removed() {
  if (votes() || log_.members_index() > state_.commit)
    return;
  broadcast_append();
  if (auto next = best_successor(); next != no_node && followers_[next].match == log_.last_index())
    outbox_.push_back(letter(message_type::timeout_now, next));
  become_follower(state_.current, no_node);
}

/// The voter that lacks least, among those that were heard of lately.
node_id raft_core::best_successor() const {
  auto best = followers_.end();
  for (auto f = followers_.begin(); f != followers_.end(); ++f)
    if (members().has(voter{f->first, f->second.disk}) && f->second.silent_ticks < config_.election_ticks
        && (best == followers_.end() || f->second.match > best->second.match))
      best = f;
  return best == followers_.end() ? no_node : best->first;
}

result<void> raft_core::transfer_leadership(node_id to) {
  if (role_ != role::leader)
    return fail(errc::not_leader, "only the leader can transfer leadership");
  if (successor_ != no_node)
    return fail(errc::busy, "node " + std::to_string(successor_.value()) + " is already taking over leadership");
  if (to == no_node)
    to = best_successor();
  auto found = followers_.find(to);
  if (found == followers_.end() || !members().has(voter{to, found->second.disk}))
    return fail(errc::invalid_argument, "no other voter can take over leadership");
  successor_ = to;
  transfer_ticks_ = 0;
  send_append(to, true);
  finish_transfer();
  return {};
}

void raft_core::tick_transfer() {
  if (successor_ != no_node && ++transfer_ticks_ >= config_.election_ticks)
    successor_ = no_node;
}

/// Once it has everything, it need not wait for this leader's silence.
void raft_core::finish_transfer() {
  if (successor_ != no_node && followers_[successor_].match == log_.last_index())
    outbox_.push_back(letter(message_type::timeout_now, successor_));
}

} // namespace troupe::raft
