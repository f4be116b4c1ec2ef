#include "actors/partition/leader/leader_appends.hpp"

#include "actors/partition/leader/append_validation.hpp"
#include "runtime/base/compact_bytes.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/memory/producer_pool.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/storage/log/batch_facts.hpp"
#include "runtime/storage/log/transaction_checks.hpp"
#include <troupe/check.hpp>

namespace troupe {

namespace {

/// For so long a producer may wait for an answer of the leader of before, and have sent on what comes behind.
constexpr std::int64_t young_ms = 10'000;

/// With more than that in memory, acks=0 is answered when it is on disk, too: its senders go no faster than that.
constexpr std::uint64_t unflushed_at_ease_bytes = 32 * limits::mib;

replication::producer_batch batch_of(const storage::batch_facts& facts) {
  return {facts.producer, facts.producer_epoch, facts.control ? -1 : facts.base_sequence};
}

} // namespace

leader_appends::leader_appends(const partition_context& context, local_replica& replica, replication::leader_core& core)
    : context_(context), replica_(replica), core_(core), young_until_ms_(context.now_ms() + young_ms),
      began_empty_(replica.log().log_end() == offset{0}) {}

leader_appends::outcome leader_appends::append(append_request& request) {
  append_reply reply;
  reply.tag = request.tag;
  reply.log_start = replica_.log_start();
  replica_.touch();
  reply.code = validate(request, reply);
  if (reply.code == errc::none)
    return append_valid(request, std::move(reply));
  if (reply.code == errc::not_enough_replicas)
    note_refused(request, reply.code);
  refuse(request, std::move(reply));
  return {};
}

void leader_appends::refuse_unverified(append_request& request, const error& why, std::vector<refused_record> records) {
  append_reply reply;
  reply.tag = request.tag;
  reply.code = why.code;
  reply.log_start = replica_.log_start();
  reply.message = why.detail;
  reply.refused = std::move(records);
  if (why == errc::not_enough_replicas)
    note_refused(request, why.code);
  refuse(request, std::move(reply));
}

void leader_appends::refuse(append_request& request, append_reply reply) {
  context_.counters->refused_batches.add_alone();
  context_.self->send(request.reply_to, std::move(reply));
}

/// It has not been looked into; what is no batch, or was appended before, leaves no gap.
void leader_appends::note_refused(const append_request& request, errc why) {
  auto view = record::batch_view::parse(request.batch.view());
  if (!view || view->producer_id() == no_producer_id || !view->crc_ok())
    return;
  auto facts = storage::facts_of(*view);
  if (auto known = log().check_producer(facts); known && !*known)
    refused_.refused(batch_of(facts), why, context_.now_ms());
}

errc leader_appends::validate(append_request& request, append_reply& reply) {
  if (auto code = check_leader_epoch(request.current_epoch, core_.epoch()); code != errc::none)
    return code;
  if (auto code = core_.admit(acks_of(request)); code != errc::none)
    return code;
  if (marker_in(request)) // no topic setting may keep a transaction from ending
    return errc::none;
  // Checked here, after every stage that can delay a batch: a restore relies on the log not growing from now on.
  if (context_.options.is_held_by_restore) {
    reply.message = "the topic refuses writes until its restore has finished: see `troupe status`";
    return errc::not_enough_replicas; // which clients retry
  }
  return validate_append(context_, log().options().segment_bytes, request, reply);
}

/// Whether earlier ones of its producer are missing here; of a producer that is not known there may be none.
bool leader_appends::skips_some(const storage::batch_facts& batch) const {
  if (batch.producer == no_producer_id || batch.control || batch.base_sequence <= 0)
    return false;
  const auto* known = log().producers().find(batch.producer);
  if (!known || batch.producer_epoch > known->epoch)
    return true;
  if (batch.producer_epoch < known->epoch)
    return false;
  if (known->batches.empty()) // only a marker is known
    return batch.part == storage::transaction_part::records;
  return replication::comes_before(known->batches.back().last_sequence, batch.base_sequence - 1);
}

/// What stands before the batch may yet come: it was refused here, or is on its way back from the leader of before, who
/// stood still, or whose connection did. Or this broker refused it before it knew of the new partition.
errc leader_appends::reason_to_wait(const storage::batch_facts& batch, const producer_verdict& verdict) const {
  auto is_new = verdict ? !*verdict : verdict.error().code == errc::out_of_order_sequence;
  auto may_be_early = context_.now_ms() < young_until_ms_
                      && ((context_.is_replicated() && core_.epoch() > leader_epoch{0})
                          || (began_empty_ && batch.base_sequence > 0 && !log().producers().contains(batch.producer)));
  if (!is_new || (refused_.empty() && !may_be_early) || !skips_some(batch))
    return errc::none;
  auto why = refused_.reason_for(batch_of(batch), context_.now_ms());
  return why == errc::none && may_be_early ? errc::not_enough_replicas : why;
}

/// Another node may know more of the producer.
bool leader_appends::may_be_deposed() const {
  return context_.is_replicated() && context_.environment.lease
         && !context_.environment.lease->holds(context_.now_ns());
}

/// Whether the node has room for a new batch and its producer. If not, `reply` gets an error that clients retry.
bool leader_appends::admit(const append_request& request, const storage::batch_facts& batch, append_reply& reply) {
  if (!replica_.has_room()) {
    reply.code = errc::no_space;
    reply.message = "the disk of node " + std::to_string(context_.environment.self.value()) + " is full";
    refused_.refused(batch_of(batch), reply.code, context_.now_ms());
    return false;
  }
  const auto& pool = context_.environment.producers;
  if (!pool || batch.producer == no_producer_id || request.from_coordinator
      || log().producers().contains(batch.producer))
    return true;
  auto has_room = pool->admits(request.user, batch.base_sequence > 0);
  reply.has_new_producer = admission_.admit(batch_of(batch), has_room, context_.now_ms());
  if (reply.has_new_producer) {
    replica_.attribute_producer(batch.producer, request.user);
    return true;
  }
  ++pool->refusals;
  reply.code = errc::not_enough_replicas;
  reply.message = "node " + std::to_string(context_.environment.self.value())
                  + " has no memory for another idempotent producer: reuse producers, or raise memory_bytes";
  return false;
}

leader_appends::outcome leader_appends::append_valid(append_request& request, append_reply reply) {
  record::assign_offsets(request.batch, log().log_end(), core_.epoch());
  auto view = record::batch_view::parse(request.batch.view());
  CHECK(view.has_value(), "a batch that was validated can be read");
  auto facts = storage::facts_of(*view);
  auto original = storage::check_append(log().producers(), log().transactions(), facts, request.transaction_v2);
  if (auto why = reason_to_wait(facts, original); why != errc::none) {
    reply.code = why;
    reply.message = "a batch that the producer sent before this one is missing";
    if (original) // an unknown producer may start at any sequence, so its next batch could overtake this one
      refused_.refused(batch_of(facts), why, context_.now_ms());
    refuse(request, std::move(reply));
    return {};
  }
  if (!original) {
    reply.code = may_be_deposed() ? errc::not_leader : original.error().code;
    reply.message = original.error().message();
    refuse(request, std::move(reply));
    return {};
  }
  if (*original)
    return {.effects = acknowledge_duplicate(request, std::move(reply), **original)};
  // Only now: what is there already must be acknowledged, or its producer may forget what to send again.
  if (!admit(request, facts, reply)) {
    refuse(request, std::move(reply));
    return {};
  }
  if (!refused_.empty())
    refused_.taken(batch_of(facts));
  reply.base_offset = facts.base;
  auto acks = acks_of(request);
  if (acks == replication::required_acks::none && log().unflushed_bytes() > unflushed_at_ease_bytes)
    acks = replication::required_acks::leader;
  replication::token waits = 0;
  if (acks == replication::required_acks::none)
    context_.self->send(request.reply_to, std::move(reply));
  else
    waits = park(request, std::move(reply));
  core_.appended(facts.end(), acks, waits);
  auto now = context_.latest_wall(); // by an earlier time, the producer would expire once the clock is corrected
  context_.counters->appended_batches.add_alone();
  context_.counters->appended_records.add_alone(static_cast<std::uint64_t>(facts.end() - facts.base));
  context_.counters->appended_bytes.add_alone(request.batch.size());
  // As a slice it would keep the batches of the request's other partitions in memory.
  replica_.append(compacted(std::move(request.batch)), facts, now);
  return {.appended = true};
}

// Sent again because the answer was lost: the records are there, once, and perhaps not durable yet.
replication::effects leader_appends::acknowledge_duplicate(append_request& request, append_reply reply,
                                                           const storage::remembered_batch& original) {
  reply.base_offset = original.base;
  if (reply.log_append_time != no_timestamp)
    reply.log_append_time = original.timestamp;
  auto acks = acks_of(request);
  if (acks != replication::required_acks::none)
    return core_.repeated(original.last + 1, acks, park(request, std::move(reply)));
  context_.self->send(request.reply_to, std::move(reply));
  return {};
}

replication::token leader_appends::park(append_request& request, append_reply reply) {
  if (free_parked_.empty()) {
    free_parked_.push_back(parked_.size());
    parked_.emplace_back();
  }
  auto place = free_parked_.back();
  free_parked_.pop_back();
  parked_[place] = {std::move(request.reply_to), std::move(reply)};
  return place;
}

void leader_appends::complete(replication::token who, errc code) {
  auto& parked = parked_[who];
  parked.reply.code = code;
  context_.self->send(parked.reply_to, std::move(parked.reply));
  parked.reply_to = nullptr;
  free_parked_.push_back(who);
}

} // namespace troupe
