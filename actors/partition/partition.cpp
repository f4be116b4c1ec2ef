#include "actors/partition/partition.hpp"

#include "actors/partition/follower/late_answer.hpp"
#include "runtime/directories/replica_refill.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <spdlog/fmt/fmt.h>

namespace troupe {

namespace {

/// The first offsets that are missing before a batch of the journal.
std::optional<std::pair<offset, offset>> first_gap(const storage::recovered_partition& recovered) {
  auto end = std::max(recovered.checkpoint.flushed_end, recovered.checkpoint.log_start);
  for (const auto& batch : recovered.tail) {
    if (batch.facts.base > end)
      return std::pair{end, batch.facts.base};
    end = std::max(end, batch.facts.end());
  }
  return std::nullopt;
}

} // namespace

// --- life cycle and roles ---

void partition_state::start(partition_environment environment, partition_start from) {
  context_.environment = std::move(environment);
  context_.name = from.name;
  context_.topic_name = std::move(from.topic_name);
  context_.manager = from.manager;
  context_.options = from.options;
  context_.counters = std::move(from.counters);
  context_.connected = std::move(from.connected);
  resumes_ = from.revived;
  auto begins_at = from.recovered.begins_at;
  const auto gap = first_gap(from.recovered);
  replica_.open(std::move(from.recovered));
  features_.start(parts(), from.revived);
  if (from.revived) // the leader may already count what this log has
    replica_.copied_from(from.role.state.leader);
  clear_leader_metrics(); // an earlier actor may have crashed as the leader
  if (begins_at) {        // first of all: its role waits
    truncation_.begin(*begins_at, true);
  } else if (gap && from.role.state.replicas.size() > 1) { // replication could neither fill the gap nor pass it
    truncation_.set_aside_from(gap->second, "the journal has lost the records before them");
    truncation_.begin(gap->first, false);
  }
  play(from.role);
  replica_.attach();
  account_for_memory();
}

// The leader's epoch tells roles apart; what changes within one is for the leader.
void partition_state::play(const partition_role& role) {
  if (!has_log()) {
    next_role_ = role;
    truncation_.on_next_role(role);
    return;
  }
  if (role.state.leader_epoch < context_.role.state.leader_epoch)
    return;
  auto goes_on = current() != state::idle && is_same_part(role);
  if (!goes_on) {
    leave_role();
    replica_.sync(); // another replica may have failed
  }
  auto start_before = replica_.log_start();
  context_.role = role;
  features_.join_wanted(parts());
  if (replica_.log_start() != start_before)
    reads_.announce_change();
  context_.counters->moved_away.set(context_.is_replica() ? 0 : 1);
  replica_.assignment_changed();
  features_.each(&partition_feature::on_assignment, !goes_on);
  if (goes_on) {
    if (leader_)
      leader_->metadata_changed();
    if (follower_ && has_log())
      follower_->follow_log_start();
  } else if (!has_log()) {
    next_role_ = role;
  } else if (role.state.leader == context_.environment.self) {
    prepare_to_lead();
  } else if (role.state.leader != metadata::no_leader && context_.environment.gate) {
    follower_.emplace(context_, replica_, truncation_, reads_, rounds_);
  }
  truncation_.empty_former_replica();
  review_features();
}

// A later role waits for the truncation, so no leader counts the old log once the replica is online again.
void partition_state::refill(const refill_order& order) {
  if (current() != state::following || order.epoch != context_.role.state.leader_epoch || order.refill->outcome())
    return;
  if (replica_.is_new()) // it is being copied already
    return order.refill->finish(order.epoch);
  leave_role();
  next_role_ = context_.role;
  truncation_.begin_refill(order.refill);
}

partition_state::state partition_state::current() const {
  if (truncation_.active())
    return truncation_.awaits_log() ? state::draining : state::truncating;
  if (leader_)
    return state::leading;
  if (follower_)
    return state::following;
  return is_preparing_ ? state::preparing : state::idle;
}

void partition_state::prepare_to_lead() {
  auto is_delayed = features_.any(&partition_feature::delays_leadership);
  is_preparing_ = is_delayed && has_log();
  if (!is_delayed)
    leader_.emplace(context_, replica_, reads_, features_, std::exchange(resumes_, false));
  else if (!is_preparing_)
    next_role_ = context_.role;
}

void partition_state::review_features() {
  if (current() == state::leading && features_.any(&partition_feature::wants_to_prepare, true)) {
    leave_role();
    resumes_ = true;
    prepare_to_lead();
  } else if (current() == state::preparing && features_.any(&partition_feature::wants_to_prepare, false)) {
    prepare_to_lead();
  }
  if (has_log())
    features_.each(&partition_feature::review, leader_.has_value());
}

bool partition_state::is_same_part(const partition_role& role) const {
  return role.state.leader_epoch == context_.role.state.leader_epoch && role.state.leader == context_.role.state.leader
         && role.self_epoch == context_.role.self_epoch;
}

void partition_state::leave_role() {
  replica_.set_replicated_end(offset{0});
  forwarder_.give_up();
  std::vector<append_request> held_by_features;
  features_.each(&partition_feature::resign, held_by_features);
  is_preparing_ = false;
  if (follower_) {
    rounds_ = follower_->resign();
    follower_.reset();
  }
  if (!leader_)
    return;
  auto held = leader_->resign();
  std::ranges::move(held_by_features, std::back_inserter(held));
  leader_.reset();
  forwarder_.leadership_ended();
  clear_leader_metrics();
  for (auto& request : held)
    append(request); // refused
}

void partition_state::clear_leader_metrics() const {
  context_.counters->followers_shown.set(0);
  context_.counters->below_minimum.set(0);
}

void partition_state::change(const options_changed& message) {
  context_.options = message.options;
  features_.join_wanted(parts());
  replica_.options_changed();
  features_.each(&partition_feature::on_options);
  if (leader_)
    leader_->options_changed();
  if (follower_)
    follower_->options_changed();
  review_features();
}

void partition_state::on_down(const caf::down_msg& down) {
  if (down.source == context_.manager)
    stop(down.reason);
  else if (leader_)
    leader_->forget_client(down.source);
  else
    reads_.forget(down.source, nullptr);
}

// Whoever waits must hear that no answer will come: the topic is deleted, or the node stops.
void partition_state::stop(const caf::error& reason) {
  leave_role();
  // Whoever monitors stays in memory as long as the one that is monitored, until he says that he is done.
  if (context_.manager)
    context_.self->demonitor(context_.manager);
  reads_.demonitor_all();
  context_.self->quit(reason);
}

// --- clients ---

void partition_state::append(append_request& request) {
  if (features_.any(&partition_feature::refuses_append, request))
    return;
  if (leader_) {
    leader_->append(request);
  } else if (follower_ && forwarder_.may_pass_on(request)) {
    forwarder_.pass_on(request);
  } else {
    append_reply reply;
    reply.tag = request.tag;
    reply.code = errc::not_leader;
    reply.log_start = replica_.log_start();
    replica_.touch();
    context_.counters->refused_batches.add_alone();
    context_.self->send(request.reply_to, std::move(reply));
  }
}

void partition_state::fetch(const fetch_request& request) {
  if (leader_)
    leader_->fetch(request);
  else
    reads_.fetch_as_follower(request, current() == state::following);
}

void partition_state::delete_records(const delete_records_request& request) {
  if (features_.any(&partition_feature::refuses_deletion, request))
    return;
  if (!leader_)
    context_.self->send(request.reply_to, delete_records_reply{request.tag, errc::not_leader});
  else if (!features_.any(&partition_feature::takes_deletion, request))
    leader_->delete_records(request);
}

void partition_state::tell_size(const partition_size_request& request) {
  partition_size_reply reply{request.tag, log().size_bytes(), log().log_end(), log().log_start()};
  if (request.wants_epochs)
    for (const auto& [epoch, start] : log().epochs_from(offset{0}))
      reply.epochs.emplace_back(epoch, start);
  context_.self->send(request.reply_to, std::move(reply));
}

void partition_state::tell_producers(const active_producers_request& request) {
  active_producers_reply reply;
  reply.tag = request.tag;
  log().producers().for_each([&](const storage::producer_memory& producer) {
    auto id = producer.id;
    auto& known = reply.producers.emplace_back(active_producer{id, producer.epoch});
    known.last_timestamp = producer.last_used;
    known.coordinator_epoch = producer.coordinator_epoch;
    if (auto* open = log().transactions().find_open(id))
      known.transaction_start = open->first;
    if (producer.batches.empty())
      return;
    known.last_sequence = producer.batches.back().last_sequence;
    known.last_timestamp = producer.batches.back().timestamp;
  });
  for (auto& [id, open] : log().transactions().open())
    if (!log().producers().find(id)) // a truncation took all batches that were remembered
      reply.producers.push_back({id, open.epoch, -1, no_timestamp, -1, open.first});
  context_.self->send(request.reply_to, std::move(reply));
}

void partition_state::on_verified(const transaction_reply& reply) {
  if (leader_)
    leader_->on_verified(reply);
}

// --- other replicas and the controller ---

void partition_state::on_fetch(const replica_asked& message) {
  auto& fetch = message.fetch;
  if (leader_) {
    leader_->on_fetch(fetch);
    return;
  }
  replication::replica_records refusal;
  refusal.partition = context_.name;
  refusal.epoch = fetch.epoch;
  refusal.round = fetch.round;
  refusal.code = replication::replica_code::not_leader;
  context_.send_to_replica(fetch.follower, refusal);
}

void partition_state::on_answer(const replica_answered& message) {
  if (follower_)
    follower_->on_answer(message);
}

void partition_state::on_replicated_end(const replication::replicated_end& message) {
  if (follower_ && message.epoch == context_.role.state.leader_epoch)
    replica_.set_replicated_end(message.end);
}

void partition_state::on_remembered_producers(replication::remembered_producers& message) {
  if (follower_)
    follower_->on_remembered_producers(std::move(message));
}

void partition_state::on_producer_pressure(const replication::producer_pressure& message) {
  if (leader_ && message.epoch == context_.role.state.leader_epoch)
    replica_.limit_producer_idleness(message.idle_limit_ms);
}

void partition_state::on_eviction_request(const replication::eviction_request& message) {
  if (leader_ && message.epoch == context_.role.state.leader_epoch)
    features_.each(&partition_feature::on_eviction_request, message.end);
}

/// From the append_forwarder of a former leader.
void partition_state::on_late_append(const late_append_asked& message) {
  auto& what = message.what;
  replication::late_appended answer{context_.name, what.epoch, what.round};
  if (!leader_) {
    answer.code = replication::replica_code::not_leader;
    context_.send_to_replica(message.from, answer);
    return;
  }
  append_request request;
  request.batch = bytes::copy_of(message.batch.view());
  request.acks = what.acks;
  request.zstd_allowed = what.zstd_allowed;
  request.reply_to = context_.self->spawn(late_answer, context_.environment.gate, message.from, answer,
                                          partition_internal{context_.self});
  append(request);
}

void partition_state::on_connection(const replica_connection& message) {
  if (message.connected == context_.is_connected(message.node))
    return;
  if (message.connected)
    context_.connected.push_back(message.node);
  else
    std::erase(context_.connected, message.node);
  if (message.connected)
    repair_.on_replica_connected();
  if (leader_) {
    leader_->on_connection(message);
  } else if (follower_ && message.node == context_.role.state.leader) {
    if (!message.connected)
      forwarder_.give_up();
    follower_->on_leader_connection(message.connected);
  }
}

void partition_state::on_proposal(const isr_answered& message) {
  if (leader_)
    leader_->on_proposal(message);
}

// --- storage: an active truncation takes every response for its own, so no other order is sent meanwhile ---

void partition_state::durable(const journal_durable& message) {
  const auto now = current();
  if (message.end == no_offset) {
    if (!replica_.deferred() || !replica_.deferred()->take_kept() || !has_log())
      return;
  } else if (now != state::truncating) {
    replica_.mark_durable(message.end);
  }
  switch (now) {
  case state::draining:
  case state::truncating:
    if (!truncation_.is_outdated(message))
      on_truncation(truncation_.on_durable());
    return;
  case state::leading:
    leader_->on_durable(replica_.accepted_end());
    break;
  case state::following:
    follower_->on_durable(replica_.accepted_end());
    [[fallthrough]];
  case state::idle:
  case state::preparing:
    replica_.publish_metrics();
  }
  write_out();
  replica_.flush_if_due();
  truncation_.empty_former_replica();
  if (now == state::preparing)
    review_features();
}

void partition_state::flushed(flush_done& message) {
  auto log_start = log().log_start();
  auto cause = replica_.deletion_cause();
  replica_.on_flushed(message);
  write_out();
  account_for_memory();
  if (log().log_start() > log_start) {
    context_.log_event(partition_event::records_deleted, fmt::format("deleted offsets {} to {}: {}", log_start.value(),
                                                                     log().log_start().value() - 1, cause));
    reads_.end_idle();
    if (leader_)
      leader_->log_start_moved();
    if (follower_) {
      follower_->log_start_moved();
      reads_.wake_all();
    }
  }
  if (!message.outcome)
    repair_.on_flush_failure(message.outcome.error());
  if (!message.outcome && replica_.ordered_deletion()) {
    if (leader_)
      leader_->give_up_deletions(message.outcome.error().code);
    else if (!follower_) // whose leader has deleted them
      replica_.forget_deletions();
  }
  if (!has_log()) {
    on_truncation(truncation_.on_flushed(message));
    return;
  }
  repair_.advance();
  replica_.continue_flushing(message.outcome.has_value(), leader_.has_value());
  truncation_.empty_former_replica();
  review_features();
}

void partition_state::on_truncation(log_truncation::progress progress) {
  if (progress == log_truncation::progress::failed)
    stop(caf::exit_reason::unhandled_exception);
  if (progress != log_truncation::progress::finished)
    return;
  rescan_.cancel();
  features_.each(&partition_feature::on_truncated);
  account_for_memory();
  auto next = std::exchange(next_role_, std::nullopt);
  if (next && !is_same_part(*next)) {
    play(*next);
    return;
  }
  if (next)
    play(*next);
  if (follower_)
    follower_->on_truncated();
  truncation_.empty_former_replica();
}

// A truncation may wait for a full journal, which in turn waits for this flush or for retention.
void partition_state::flush_wanted(flush_now how) {
  if (!has_log())
    truncation_.defer(how);
  if (current() != state::truncating)
    replica_.flush(how);
}

void partition_state::keep_house(const housekeep& message) {
  replica_.schedule_housekeeping(message);
  features_.each(&partition_feature::on_housekeeping, message);
  switch (current()) {
  case state::draining:
    features_.each(&partition_feature::review, false);
    replica_.run_housekeeping(false);
    return;
  case state::truncating:
    return;
  case state::leading:
    leader_->expire_verifications();
    leader_->share_replicated_end();
    leader_->share_producers();
    break;
  case state::following:
    follower_->report_producer_pressure();
    break;
  case state::idle:
  case state::preparing:
    break;
  }
  rescan_.advance();
  repair_.advance();
  review_features();
  replica_.run_housekeeping(leader_.has_value());
  account_for_memory();
}

void partition_state::on_compacted(segment_compacted& message) {
  replica_.on_compacted(message);
  if (has_log())
    replica_.replace_compacted();
}

void partition_state::on_rescanned(const fetch_reply& reply) {
  if (has_log())
    rescan_.on_read(reply);
}

void partition_state::on_own_read(fetch_reply& reply) {
  if (reply.tag.part == static_cast<std::uint32_t>(own_read::transactions)) {
    on_rescanned(reply);
    return;
  }
  features_.each(&partition_feature::on_read, reply);
  if (current() == state::preparing)
    review_features();
}

void partition_state::give_back(const give_back_memory& message) {
  replica_.evict(message.size_bytes);
  account_for_memory();
}

void partition_state::write_out() {
  if (leader_)
    leader_->write_out();
  else
    replica_.write_out();
}

void partition_state::account_for_memory() {
  replica_.account_for_memory(leader_.has_value());
  if (leader_)
    leader_->publish_metrics();
  else
    replica_.publish_metrics();
}

} // namespace troupe
