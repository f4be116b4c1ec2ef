// The leader's answers to followers: who may have what, and what their questions tell.
#include "runtime/replication/leader_core.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <utility>

namespace troupe::replication {

effects leader_core::fetched(const replica_fetch& fetch, epoch_end own, std::int64_t now_ms) {
  begin();
  now_ms_ = now_ms;
  auto* follower = find(fetch.follower);
  auto code = check(fetch, follower);
  if (code == replica_code::none && fetch.mode == fetch_mode::acknowledgement) {
    acknowledge(*follower, fetch);
    return effects_;
  }
  if (code == replica_code::none && fetch.broker_epoch == follower->epoch && fetch.round <= follower->round)
    return effects_; // it came before, or was overtaken
  if (code == replica_code::none) {
    follower->epoch = fetch.broker_epoch;
    follower->round = fetch.round;
    follower->accepts_stream = fetch.mode == fetch_mode::stream;
    follower->streamed_end = no_offset;
    parked_followers_ -= std::exchange(follower->parked, false) ? 1 : 0;
    code = compare(fetch, own);
  }
  if (code == replica_code::none)
    note(*follower, fetch, now_ms);
  else if (code == replica_code::diverged)
    lower(*follower, std::min(fetch.durable_end, own.end), fetch.broker_epoch);
  if (code == replica_code::diverged) // on a full disk it cannot truncate before it has deleted records
    follower->known_log_start = fetch.log_start;
  // Before the high watermark moves: it counts whoever is to join.
  auto proposes = code == replica_code::none && has_wishes(now_ms) && propose(now_ms);
  if (code == replica_code::none && follower->counts())
    advance();
  if (code == replica_code::none) {
    follower->parked = true;
    ++parked_followers_;
    answer_followers();
    follower->waited = follower->parked;
  } else {
    reply({fetch.follower, fetch.epoch, fetch.round, code, code == replica_code::diverged ? own : epoch_end{}, {}, {}});
  }
  if (proposes)
    effects_.push_back({effect::kind::propose_isr, errc::none, 0, {}});
  return effects_;
}

// The fetch that began the round has compared the logs, and all later records are from this leader.
void leader_core::acknowledge(replica& follower, const replica_fetch& progress) {
  if (progress.broker_epoch != follower.epoch || progress.round != follower.round
      || progress.durable_end < follower.durable_end || progress.durable_end > follower.streamed_end)
    return;
  follower.durable_end = progress.durable_end;
  follower.known_log_start = std::max(follower.known_log_start, progress.log_start);
  follower.waited = follower.is_waiting();
  if (follower.durable_end >= follower.end_at_fetch) {
    follower.caught_up_ms = std::max(follower.caught_up_ms, follower.fetched_ms);
    follower.fetched_ms = now_ms_;
    follower.end_at_fetch = handed_end_;
  }
  auto proposes = has_wishes(now_ms_) && propose(now_ms_);
  advance();
  answer_followers();
  if (proposes)
    effects_.push_back({effect::kind::propose_isr, errc::none, 0, {}});
}

void leader_core::continue_stream(const follower_answer& sent) {
  auto* follower = find(sent.to);
  CHECK(sent.may_continue && follower && !follower->parked);
  follower->log_end = follower->streamed_end = sent.until;
  follower->told_high_watermark = high_watermark_;
  follower->told_log_start = log_start_;
  follower->parked = true;
  ++parked_followers_;
}

replica_code leader_core::check(const replica_fetch& fetch, const replica* follower) const {
  if (fetch.epoch != epoch_)
    return fetch.epoch < epoch_ ? replica_code::fenced_leader_epoch : replica_code::unknown_leader_epoch;
  if (!follower || follower->node == self_)
    return replica_code::unknown_partition;
  if (fetch.broker_epoch < follower->epoch || fetch.broker_epoch < follower->registered)
    return replica_code::stale_broker_epoch;
  if (fetch.durable_end > fetch.from || fetch.log_start > fetch.from || fetch.last_epoch > fetch.epoch)
    return replica_code::malformed;
  return replica_code::none;
}

/// Whether the follower's log is a part of this one.
replica_code leader_core::compare(const replica_fetch& fetch, epoch_end own) const {
  if (fetch.last_epoch != no_leader_epoch) {
    if (own.epoch == no_leader_epoch)
      return replica_code::unknown_leader_epoch;
    if (own.epoch < fetch.last_epoch || own.end < fetch.from)
      return replica_code::diverged;
  }
  return fetch.from < log_start_ || fetch.from > log_end_ ? replica_code::offset_out_of_range : replica_code::none;
}

void leader_core::note(replica& follower, const replica_fetch& fetch, std::int64_t now_ms) {
  lower(follower, fetch.durable_end, fetch.broker_epoch);
  follower.durable_end = fetch.durable_end;
  follower.durable_epoch = fetch.broker_epoch;
  follower.log_end = fetch.from;
  follower.told_high_watermark = fetch.high_watermark;
  follower.known_log_start = follower.told_log_start = fetch.log_start;
  // Whoever has all that was there when it asked the last time was in sync at that time.
  if (fetch.from >= handed_end_)
    follower.caught_up_ms = now_ms;
  else if (fetch.from >= follower.end_at_fetch && follower.fetched_ms > follower.caught_up_ms)
    follower.caught_up_ms = follower.fetched_ms;
  follower.fetched_ms = now_ms;
  follower.end_at_fetch = handed_end_;
}

/// What the follower said to have on disk in this leadership was a part of this log, and would be there still.
void leader_core::lower(replica& follower, offset durable_end, broker_epoch life) {
  if (durable_end >= follower.durable_end)
    return;
  effects_.push_back({effect::kind::lost_records, errc::none, static_cast<token>(follower.node.value()), durable_end});
  if (follower.durable_epoch == life)
    follower.distrusted = life;
  follower.durable_end = durable_end;
}

offset leader_core::end_on_all_replicas() const {
  auto end = high_watermark_;
  for_each_follower([&end](node_id, offset durable_end) { end = std::min(end, durable_end); });
  return std::max(end, offset{0});
}

void leader_core::reply(follower_answer answer) {
  effects_.push_back({effect::kind::answer_replica, errc::none, static_cast<token>(answers_.size()), {}});
  answers_.push_back(answer);
}

void leader_core::answer_followers() {
  if (parked_followers_ == 0)
    return;
  for (auto& r : replicas_)
    if (r.parked && !is_held(r)) {
      // While records are in flight, this node's syncs pace the stream, so that messages grow with the load.
      if (std::max(r.is_waiting() ? handed_end_ : durable_end_, log_start_) > r.log_end)
        send_more(r);
      else if (high_watermark_ > r.told_high_watermark || log_start_ > r.told_log_start)
        tell_marks(r);
    }
}

/// Asking again for each of them would be a third of all messages of replicas that get one record after the other.
void leader_core::tell_marks(replica& r) {
  r.told_high_watermark = high_watermark_;
  r.told_log_start = log_start_;
  reply({r.node, epoch_, r.round, replica_code::marks, {}, {}, {}});
}

void leader_core::send_more(replica& r) {
  r.parked = false;
  --parked_followers_;
  if (std::exchange(r.waited, false)) // until now it had everything
    r.caught_up_ms = now_ms_;
  auto gone = r.log_end < log_start_;
  reply({r.node,
         epoch_,
         r.round,
         gone ? replica_code::offset_out_of_range : replica_code::none,
         {},
         r.log_end,
         gone ? r.log_end : handed_end_,
         !gone && r.accepts_stream && r.in_sync});
}

void leader_core::hold(node_id node, std::int64_t until_ms) {
  if (auto* follower = find(node))
    follower->held_until_ms = until_ms;
}

void leader_core::set_room(node_id node, bool is_there) {
  if (auto* follower = find(node))
    follower->has_room = is_there;
}

effects leader_core::release(std::int64_t until_ms, std::int64_t now_ms) {
  begin();
  now_ms_ = now_ms;
  for (auto& r : replicas_)
    r.held_until_ms = std::min(r.held_until_ms, until_ms);
  answer_followers();
  return effects_;
}

bool leader_core::is_held(const replica& r) const { return !r.counts() && (r.held_until_ms > now_ms_ || !r.has_room); }

bool leader_core::may_hold(node_id node) const {
  return std::any_of(replicas_.begin(), replicas_.end(), [node](auto& r) { return r.node == node && !r.counts(); });
}

bool leader_core::is_parked(node_id node) const {
  return std::any_of(replicas_.begin(), replicas_.end(), [node](auto& r) { return r.node == node && r.is_waiting(); });
}

effects leader_core::disconnected(node_id node, std::int64_t now_ms) {
  begin();
  now_ms_ = now_ms;
  auto* follower = find(node);
  if (follower && follower->is_waiting())
    follower->caught_up_ms = now_ms;
  if (follower && std::exchange(follower->parked, false))
    --parked_followers_;
  return effects_;
}

} // namespace troupe::replication
