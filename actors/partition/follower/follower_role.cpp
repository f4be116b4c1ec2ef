#include "actors/partition/follower/follower_role.hpp"

#include "actors/partition/log/replicated_batches.hpp"
#include "runtime/base/compact_bytes.hpp"
#include "runtime/memory/producer_pool.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/storage/log/batch_facts.hpp"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

replication::follower_start follower_start_of(const partition_context& context, const local_replica& replica,
                                              std::uint64_t last_round) {
  replication::follower_start start;
  start.partition = context.name;
  start.self = context.environment.self;
  start.broker_epoch = context.role.self_epoch;
  start.epoch = context.role.state.leader_epoch;
  start.log_start = replica.log().log_start();
  start.log_end = replica.log().log_end();
  start.durable_end = replica.accepted_end();
  start.last_epoch = replica.log().last_record_epoch();
  start.high_watermark = replica.high_watermark();
  // Also above what an earlier actor of this partition has used. Another process has another broker epoch.
  start.first_round = std::max(last_round + 1, static_cast<std::uint64_t>(context.now_ns()));
  start.connected = context.is_connected(context.role.state.leader);
  start.seed = start.first_round;
  start.discards_log = replica.may_miss_markers();
  return start;
}

} // namespace

follower_role::follower_role(const partition_context& context, local_replica& replica, log_truncation& truncation,
                             consumer_reads& reads, std::uint64_t last_round)
    : context_(context), replica_(replica), truncation_(truncation), reads_(reads),
      core_(follower_start_of(context, replica, last_round)) {
  replica_.settle(replica_.high_watermark());
  if (is_moved_here())
    core_.hold(context_.environment.quotas->moves.free_at_ms());
  carry_out(core_.begin(context_.now_ms()));
}

std::uint64_t follower_role::resign() {
  replica_.set_high_watermark(core_.high_watermark());
  reads_.wake_all(); // they ask again, whoever answers then
  return core_.round();
}

void follower_role::on_alarm() { carry_out(core_.tick(context_.now_ms())); }

// It stays throttled no longer than the new options require.
void follower_role::options_changed() {
  auto until_ms =
      context_.throttles_follower() ? context_.environment.quotas->follower.free_at_ms() : context_.now_ms();
  if (is_moved_here())
    until_ms = std::max(until_ms, context_.environment.quotas->moves.free_at_ms());
  carry_out(core_.release(until_ms, context_.now_ms()));
}

void follower_role::on_answer(const replica_answered& message) {
  auto& answer = message.answer;
  auto is_notice = answer.code == replication::replica_code::ask_again;
  replication::epoch_end own;
  if (answer.code == replication::replica_code::diverged) {
    auto found = log().end_in_history(answer.diverging.epoch);
    own = {found.epoch, found.end};
  }
  if (!is_notice && !core_.expects(answer)) {
    carry_out(core_.answered(answer, {}, own, context_.now_ms()));
    return;
  }
  if (answer.code == replication::replica_code::none || answer.code == replication::replica_code::marks) {
    keep_if_only_trimmed(answer.log_start);
    leader_high_watermark_ = answer.high_watermark;
    context_.counters->leader_high_watermark.set(answer.high_watermark.value());
  }
  auto in_sync = std::ranges::count(context_.role.state.isr, context_.environment.self) > 0;
  if (answer.batches > 0 && !context_.environment.cache->unflushed().admits_follower(in_sync)) {
    // Every partition has a fetch in flight, so only dropping responses bounds the memory. The core backs off.
    // It still takes the log start offset, which may be what frees the disk.
    auto dropped = answer;
    for (auto code : {replication::replica_code::marks, replication::replica_code::failed}) {
      dropped.code = code;
      carry_out(core_.answered(dropped, {}, {}, context_.now_ms()));
    }
    return;
  }
  if (answer.code == replication::replica_code::offset_out_of_range && !message.body.empty()) {
    on_origin(message);
    return;
  }
  auto batches = split_replicated(compacted(message.body), answer.batches);
  if (!batches) {
    carry_out(core_.unreadable(answer, context_.now_ms()));
    return;
  }
  take_rest_of_empty(*batches, log().log_end());
  auto extents = extents_of(*batches);
  if (!extents.empty() && is_moved_here())
    pay_for_move(extents.back().last + 1, answer.high_watermark, message.body.size());
  if (!extents.empty() && !is_up_to_date(extents.back().last + 1, answer.high_watermark)
      && context_.throttles_follower()) {
    auto& quota = context_.environment.quotas->follower;
    quota.pay(message.body.size(), context_.now_ns());
    core_.hold(std::max(quota.free_at_ms(), is_moved_here() ? context_.environment.quotas->moves.free_at_ms() : 0));
  }
  auto end_before = core_.log_end();
  carry_out(core_.answered(answer, extents, own, context_.now_ms()), *batches);
  if (!extents.empty() && core_.log_end() > end_before && replica_.defers_syncs())
    on_durable(replica_.accepted_end());
}

void follower_role::on_origin(const replica_answered& message) {
  auto origin = storage::decode_origin(message.body.view());
  if (!origin) {
    carry_out(core_.unreadable(message.answer, context_.now_ms()));
    return;
  }
  keep_if_only_trimmed(message.answer.log_start);
  origin_ = std::move(*origin);
  carry_out(core_.answered(message.answer, {}, {}, context_.now_ms()));
  origin_.reset();
}

/// The last response of a move delays only the next moves.
void follower_role::pay_for_move(offset end, offset high_watermark, std::size_t size_bytes) {
  auto backlog_bytes = backlog_.backlog_bytes(log().log_end(), end, high_watermark, size_bytes);
  auto& quota = context_.environment.quotas->moves;
  quota.pay(backlog_bytes, context_.now_ns());
  if (backlog_bytes > 0 && !is_up_to_date(end, high_watermark))
    core_.hold(quota.free_at_ms());
}

/// Whether it is in sync, or is about to be: it has what is committed.
bool follower_role::is_up_to_date(offset end, offset high_watermark) const {
  auto& isr = context_.role.state.isr;
  return end >= high_watermark || std::find(isr.begin(), isr.end(), context_.environment.self) != isr.end();
}

void follower_role::carry_out(replication::follower_effects effects, std::span<storage::tail_batch> batches) {
  using kind = replication::follower_effect::kind;
  auto loses_committed = false;
  for (auto& effect : effects)
    switch (effect.what) {
    case kind::fetch:
      send_fetch();
      break;
    case kind::append:
      append_replicated(batches);
      break;
    case kind::high_watermark:
      replica_.set_high_watermark(effect.at);
      replica_.settle(effect.at);
      reads_.wake_all();
      replica_.flush_if_due();
      replica_.publish_metrics();
      break;
    case kind::log_start:
      leader_start_ = effect.at;
      follow_log_start();
      break;
    case kind::truncate:
      keep_if_committed(effect.at, loses_committed);
      if (reaches_compacted(effect.at, loses_committed))
        restart_copy("its compaction may have relied on the records that were lost");
      else
        begin_cut(effect.at, false);
      break;
    case kind::begin_at:
      keep_if_committed(no_offset, loses_committed);
      begin_cut(effect.at, true);
      break;
    case kind::discard:
      keep_if_committed(log().log_start(), false);
      restart_copy("that broker may have compacted the log differently");
      break;
    case kind::ask_again_at:
      timer_.cancel(); // of this follower there is one alarm
      timer_.set(core_.wake_at_ms());
      break;
    case kind::loses_committed:
      loses_committed = true;
      spdlog::critical(
          "partition {}: log diverges from the leader of epoch {}; committed records from offset {} on are lost",
          context_.label(), context_.role.state.leader_epoch.value(), effect.at.value());
      break;
    case kind::refused_answer:
      context_.log_event(partition_event::invalid_response,
                         fmt::format("invalid fetch response from broker {}: {}", context_.role.state.leader.value(),
                                     core_.complaint()));
      break;
    }
}

// Nothing above the high watermark is removed. The leader's local start does not tell whether the records below it are
// deleted or in the object store.
void follower_role::follow_log_start() {
  const auto start = std::min({leader_start_, replica_.high_watermark(), context_.local_start_max()});
  if (!truncation_.active() && start > log().log_start())
    replica_.evict_copy({start});
}

void follower_role::send_fetch() {
  auto fetch = core_.fetch();
  if (fetch.mode != replication::fetch_mode::acknowledgement)
    fetched_ms_ = context_.now_ms();
  peer_send message{context_.role.state.leader, peer_service::replication, replication::encode(fetch), {}};
  message.overtakes = true;
  context_.self->send(context_.environment.gate, std::move(message));
}

void follower_role::append_replicated(std::span<storage::tail_batch> batches) {
  auto now = context_.latest_wall(); // as the leader does
  replica_.copied_from(context_.role.state.leader);
  for (auto& batch : batches) {
    if (batch.facts.epoch < core_.epoch()) // an earlier leader may have committed it long ago
      replica_.append_exposed(std::move(batch.data), batch.facts, now, std::nullopt);
    else if (batch.facts.end() > leader_high_watermark_)
      replica_.append(std::move(batch.data), batch.facts, now);
    else // committed without this replica: its age for a deferred sync counts from then
      replica_.append_exposed(std::move(batch.data), batch.facts, now, caught_up_ms_);
    if (batch.facts.base < remembered_.end)
      forget_unless_remembered(batch.facts.producer);
  }
  if (log().log_end() >= remembered_.end)
    remembered_ = {};
  if (log().log_end() >= leader_high_watermark_)
    caught_up_ms_ = fetched_ms_;
  replica_.write_out();
  if (log().goes_straight())
    replica_.flush_if_due();
  replica_.touch();
  replica_.publish_metrics();
}

void follower_role::on_remembered_producers(replication::remembered_producers message) {
  if (message.epoch != core_.epoch() || message.round <= initial_round_ || message.round > core_.round()
      || message.end < log().log_end())
    return; // this log may have producers that the leader has not seen
  remembered_ = std::move(message);
  for (auto producer : log().producers().ids())
    forget_unless_remembered(producer);
  replica_.release_forgotten_producers();
  if (log().log_end() == remembered_.end)
    remembered_ = {};
}

void follower_role::forget_unless_remembered(producer_id producer) {
  if (!std::binary_search(remembered_.ids.begin(), remembered_.ids.end(), producer))
    replica_.forget_producer(producer);
}

void follower_role::report_producer_pressure() const {
  const auto& pool = context_.environment.producers;
  auto idle_ms = pool ? pool->idle_limit_ms() : std::nullopt;
  if (idle_ms && log().producers().size() > 0)
    context_.send_to_replica(context_.role.state.leader,
                             replication::producer_pressure{context_.name, core_.epoch(), *idle_ms});
}

/// Whether compaction may have removed a value below `at` in favour of one from there on. A run that has not finished
/// shows in no offset, but it reads only committed records of closed segments.
bool follower_role::reaches_compacted(offset at, bool loses_committed) const {
  auto last = log().segment_at(log().flushed_end() - 1);
  auto is_closed = last && (at < last->base || (last->revision > 0 && at < last->end));
  return at < log().compacted_end() || (loses_committed && log().options().compacts && is_closed);
}

// After a restart, the high watermark may be lower than it was. So it cannot prove that a tail was never committed.
// Without `from`, the whole log gives way to the leader's start.
void follower_role::keep_if_committed(offset from, bool loses_committed) {
  const auto& state = context_.role.state;
  auto last_epoch = log().last_record_epoch();
  // The leader's records that replace them. One that has only evicted its own knows their epoch.
  auto new_epoch =
      from == no_offset && origin_ && !origin_->epochs.empty() ? origin_->epochs.back().epoch : state.leader_epoch;
  if (loses_committed || (last_epoch < state.unclean_epoch && state.unclean_epoch <= new_epoch)
      || metadata::skipped_epochs(last_epoch, new_epoch) > 0)
    truncation_.set_aside_from(from, "the leader lacks them after a recovery or an unclean election");
}

// A recovery can lose the metadata that say that the leader's oldest records are in the object store. Its log start
// then looks like a deletion, and this replica may have the last copy on a disk.
void follower_role::keep_if_only_trimmed(offset leader_start) {
  if (std::exchange(has_seen_leader_start_, true)
      || metadata::skipped_epochs(log().last_record_epoch(), context_.role.state.leader_epoch) == 0)
    return;
  const auto stored = replica_.whole() ? replica_.whole()->remote() : std::nullopt;
  const auto end = std::min(leader_start, log().log_end());
  if (end > std::max(log().log_start(), stored ? stored->end : replica_.log_start()))
    truncation_.set_aside_below(end, "the leader's log starts later after a recovery");
}

void follower_role::restart_copy(std::string_view why) {
  context_.log_event(partition_event::copy_restarted,
                     fmt::format("restarting the copy from broker {}: {}", context_.role.state.leader.value(), why));
  replica_.set_high_watermark(log().log_start());
  replica_.settle(log().log_start());
  truncation_.begin(log().log_start(), false);
}

// The core asks for nothing else meanwhile, and roles wait.
void follower_role::begin_cut(offset at, bool anew) {
  // Truncating unacknowledged records is routine after a failover. A loss of committed ones has been logged already.
  context_.log_event(anew ? partition_event::truncated_fully : partition_event::truncated,
                     fmt::format("{} offset {} (log end offset {}) to match the leader of epoch {}",
                                 anew ? "truncating fully and starting at" : "truncating to", at.value(),
                                 log().log_end().value(), context_.role.state.leader_epoch.value()));
  if (anew && origin_)
    truncation_.begin_with(at, std::move(*origin_));
  else
    truncation_.begin(at, anew);
}

} // namespace troupe
