#include "actors/partition/leader/leader_role.hpp"

#include "actors/scheduler/actor_status.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// Of those that wait for a replica that does not come back only so many are kept.
constexpr std::size_t deletions_max = 256;

/// A century: a deadline that far ahead still fits into a count of nanoseconds.
constexpr std::int64_t longest_lag_ms = std::int64_t{100} * 365 * 24 * 3600 * 1000;
constexpr offset no_limit{std::numeric_limits<std::int64_t>::max()};

replication::partition_state state_of(const metadata::partition& p) {
  return {replication::partition_epoch{p.partition_epoch.value()}, p.isr, p.elr, p.replicas};
}

replication::epoch_end end_of(const storage::partition_log& log, leader_epoch epoch) {
  auto found = log.end_in_history(epoch);
  return {found.epoch, found.end};
}

std::int32_t min_insync_of(const partition_context& context) {
  return metadata::effective_min_insync(context.options, context.role.state.replication_factor());
}

replication::leader_start leader_start_of(const partition_context& context, const local_replica& replica,
                                          bool resumes) {
  auto& state = context.role.state;
  replication::leader_start start;
  start.self = context.environment.self;
  start.epoch = state.leader_epoch;
  start.replicas = state.replicas;
  start.isr = state.isr;
  start.elr = state.elr;
  start.partition_epoch = replication::partition_epoch{state.partition_epoch.value()};
  start.min_insync_replicas = min_insync_of(context);
  start.log_start = replica.log().log_start();
  start.log_end = replica.log().log_end();
  // What is still on its way to the disk counts when it is there; those who sent it were answered by then.
  start.durable_end = replica.accepted_end();
  // Alone, all that is durable is committed. With others it takes them to know, beyond what is known already.
  start.high_watermark =
      context.is_replicated() ? std::max(replica.high_watermark(), replica.log().log_start()) : replica.accepted_end();
  start.self_epoch = context.role.self_epoch;
  start.now_ms = context.now_ms();
  start.lag_max_ms = std::min(context.environment.lag_max_ms, longest_lag_ms);
  start.resumes = resumes;
  start.first_attempt = static_cast<std::uint64_t>(context.now_ns());
  return start;
}

} // namespace

leader_role::leader_role(const partition_context& context, local_replica& replica, consumer_reads& reads,
                         partition_features& features, bool resumes)
    : context_(context), replica_(replica), reads_(reads), features_(features),
      core_(leader_start_of(context, replica, resumes)) {
  replica_.set_high_watermark(core_.high_watermark());
  replica_.start_epoch(core_.epoch());
  replica_.settle(context_.is_replicated() ? core_.high_watermark() : no_limit);
  metadata_changed();
  call_followers();
}

std::vector<append_request> leader_role::resign() {
  carry_out(core_.resign(errc::not_leader));
  give_up_deletions(errc::not_leader);
  replica_.stop_leading();
  verifier_.resign(held_);
  return std::exchange(held_, {});
}

void leader_role::carry_out(replication::effects effects) {
  using kind = replication::effect::kind;
  for (auto& effect : effects)
    switch (effect.what) {
    case kind::high_watermark:
      reads_.end_idle();
      replica_.set_high_watermark(effect.at);
      if (context_.is_replicated())
        replica_.settle(effect.at);
      features_.each(&partition_feature::on_high_watermark);
      break;
    case kind::produce_done:
      appends_.complete(effect.who, effect.code);
      break;
    case kind::fetch_ready:
      reads_.wake(effect.who);
      break;
    case kind::answer_replica:
      answer_replica(core_.answer(effect.who));
      break;
    case kind::propose_isr:
      propose();
      break;
    case kind::lost_records:
      if (context_.acknowledges_unsynced()) // expected after an unclean stop, which the follower logs
        break;
      if (const node_id follower{static_cast<std::int32_t>(effect.who)};
          std::ranges::count(context_.role.state.adding, follower) > 0
          || std::ranges::count(context_.role.state.offline, follower) > 0)
        break; // it has restarted its copy
      context_.log_event(
          partition_event::follower_lost_records,
          fmt::format("broker {} lost records that it had acknowledged; its log ends at offset {} and it "
                      "no longer counts as in sync",
                      effect.who, effect.at.value()));
      break;
    }
}

void leader_role::publish_metrics() {
  replica_.set_high_watermark(core_.high_watermark()); // its effect may not have been carried out yet
  replica_.publish_metrics();
  show_followers();
}

void leader_role::show_followers() const {
  std::size_t count = 0;
  if (core_.has_followers())
    core_.for_each_follower([&](node_id node, offset durable_end) {
      if (count == metrics::followers_shown_max)
        return;
      auto& shown = context_.counters->followers[count++];
      shown.node.set(node.value());
      shown.log_end.set(durable_end.value());
    });
  context_.counters->followers_shown.set(static_cast<std::int64_t>(count));
  context_.counters->below_minimum.set(core_.below_minimum());
}

// --- clients ---

void leader_role::on_appended() {
  write_out();
  if (log().goes_straight())
    replica_.flush_if_due();
  if (replica_.defers_syncs())
    on_durable(replica_.accepted_end());
}

void leader_role::delete_records(const delete_records_request& request) {
  auto before = request.before == no_offset ? replica_.high_watermark() : request.before;
  delete_records_reply reply;
  reply.tag = request.tag;
  if (context_.options.cleanup_compact && !context_.options.cleanup_delete)
    reply.code = errc::policy_violation;
  else if (auto possible = replica_.delete_before(before); !possible)
    reply.code = possible.error().code;
  else if (deletions_.size() >= deletions_max)
    reply.code = errc::busy;
  else {
    deletions_.push_back({before, request.tag, request.reply_to});
    replica_.delete_if_due();
    if (before <= log().log_start()) // a retry
      call_followers();
    answer_deletions();
    return;
  }
  context_.self->send(request.reply_to, reply);
}

// Nobody is to find the records again, whoever leads then.
void leader_role::answer_deletions() {
  if (deletions_.empty())
    return;
  std::erase_if(deletions_, [this, gone = core_.log_start_for_good()](const deletion& one) {
    if (one.before > gone)
      return false;
    context_.self->send(one.reply_to, delete_records_reply{one.tag, errc::none, gone});
    return true;
  });
}

// --- the local log ---

void leader_role::write_out() {
  replica_.write_out();
  // Followers write it meanwhile. One answer takes along what is still in the mailbox.
  if (context_.is_replicated() && !has_waiting_messages(context_.self))
    carry_out(core_.handed_over(log().handed_end(), context_.now_ms()));
}

void leader_role::on_durable(offset end) {
  auto effects = core_.durable(end, context_.now_ms());
  publish_metrics(); // first: whoever is answered and then looks must find it there
  carry_out(effects);
}

void leader_role::log_start_moved() {
  carry_out(core_.log_start_moved(log().log_start(), context_.now_ms()));
  if (!deletions_.empty())
    call_followers();
  answer_deletions();
}

void leader_role::give_up_deletions(errc why) {
  replica_.forget_deletions();
  for (auto& one : std::exchange(deletions_, {}))
    context_.self->send(one.reply_to, delete_records_reply{one.tag, why, no_offset});
}

// --- followers and the controller ---

void leader_role::on_fetch(const replication::replica_fetch& fetch) {
  replica_.touch();
  if (fetch.mode == replication::fetch_mode::acknowledgement)
    feed_.acknowledge(fetch.follower, fetch.durable_end);
  else
    feed_.release(fetch.follower);
  feed_.note_round(fetch);
  if (context_.throttles_leader())
    core_.hold(fetch.follower, context_.environment.quotas->leader.free_at_ms());
  look_for_room(fetch.follower);
  auto effects = core_.fetched(fetch, end_of(log(), fetch.last_epoch), context_.now_ms());
  publish_metrics();
  carry_out(effects);
  feed_.end_turns();
  answer_deletions();
  replica_.flush_if_due();
  timer_.set(core_.next_tick_ms());
}

/// A replica that is behind takes turns with the others of its node.
void leader_role::look_for_room(node_id follower) {
  core_.set_room(follower, !core_.may_hold(follower) || feed_.take_turn(follower, [this] { on_alarm(); }));
}

void leader_role::answer_replica(const replication::follower_answer& answer) {
  if (answer.until > answer.from)
    timer_.set(core_.next_tick_ms()); // it may never ask again
  if (feed_.send(answer))
    core_.continue_stream(answer);
}

/// Who waits for an answer of this leadership from before, or has been refused because it had not begun, asks anew.
/// A follower that does not fetch, because its disk is full, learns the log start offset from this.
void leader_role::call_followers() {
  if (!context_.environment.gate)
    return;
  for (auto node : context_.role.state.replicas)
    if (node != context_.environment.self && !core_.is_parked(node))
      answer_replica({node, core_.epoch(), 0, replication::replica_code::ask_again, {}, {}, {}});
}

void leader_role::share_replicated_end() {
  if (!context_.expires_markers() || !context_.is_replicated())
    return;
  // Only compacted markers and tombstones can go, so this bound loses little and changes once for each compaction.
  auto end = std::min(core_.end_on_all_replicas(), log().compacted_end());
  replica_.set_replicated_end(end);
  if (std::exchange(shared_end_, end) == end || !context_.environment.gate)
    return;
  for (auto node : context_.role.state.replicas)
    if (node != context_.environment.self)
      context_.send_to_replica(node, replication::replicated_end{context_.name, core_.epoch(), end});
}

void leader_role::on_connection(const replica_connection& message) {
  shared_end_ = no_offset;
  feed_.release(message.node);
  feed_.resend_producers(message.node);
  if (!context_.is_replicated())
    return;
  if (!message.connected)
    carry_out(core_.disconnected(message.node, context_.now_ms()));
  timer_.set(core_.next_tick_ms());
}

void leader_role::propose() {
  if (auto manager = caf::actor_cast<isr_proposal_sink>(context_.manager))
    context_.self->send(manager, isr_proposed{context_.name, context_.role.state.leader_epoch, core_.proposal()});
}

void leader_role::on_proposal(const isr_answered& message) {
  if (message.epoch != context_.role.state.leader_epoch)
    return;
  carry_out(message.accepted ? core_.proposal_accepted(message.attempt, message.state, message.min_insync_replicas,
                                                       context_.now_ms())
                             : core_.proposal_failed(message.attempt, context_.now_ms()));
  show_followers();
  append_held();
  timer_.set(core_.next_tick_ms());
}

void leader_role::on_alarm() {
  for (auto node : context_.role.state.replicas)
    if (core_.is_parked(node) || feed_.awaits_turn(node))
      look_for_room(node);
  carry_out(core_.tick(context_.now_ms()));
  feed_.end_turns();
  append_held();
  timer_.set(core_.next_tick_ms());
}

void leader_role::metadata_changed() {
  shared_end_ = no_offset; // a follower may have restarted
  core_.set_start_is_committed(context_.has_committed_start());
  if (context_.is_replicated()) {
    replica_.settle(core_.high_watermark());
    carry_out(core_.brokers(context_.role.brokers, context_.now_ms()));
  }
  carry_out(core_.changed(state_of(context_.role.state), min_insync_of(context_), context_.now_ms()));
  if (context_.is_replicated()) // once more, of replicas that were not known before
    carry_out(core_.brokers(context_.role.brokers, context_.now_ms()));
  show_followers();
  answer_deletions();
  append_held();
  timer_.set(core_.next_tick_ms());
}

// No follower stays throttled for longer than the new options require.
void leader_role::options_changed() {
  auto until_ms = context_.throttles_leader() ? context_.environment.quotas->leader.free_at_ms() : context_.now_ms();
  carry_out(core_.release(until_ms, context_.now_ms()));
  metadata_changed();
}

} // namespace troupe
