#include "actors/partition/features/tiering/partition_tier.hpp"

#include "actors/partition/features/tiering/backup_loader.hpp"
#include "actors/partition/features/tiering/leader_uploads.hpp"
#include "runtime/storage/log/log_outline.hpp"
#include "runtime/tier/ownership_watch.hpp"

namespace troupe {

using metadata::tier_kind;

bool partition_tier::is_wanted(const partition_context& context) {
  return context.role.state.tier || context.is_tiered()
         || (context.environment.tier && context.wanted_tier() != tier_kind::none);
}

partition_tier::partition_tier(const partition_parts& parts)
    : context_(parts.context), replica_(parts.replica), truncation_(parts.truncation) {}

partition_tier::~partition_tier() = default;

bool partition_tier::has_diverged() const { return !tier::continues(replica_.log(), context_.tier()); }

void partition_tier::start_uploads() {
  const auto& environment = context_.environment;
  if (!uploads_ && environment.tier && (context_.role.state.tier || context_.wanted_tier() != tier_kind::none))
    uploads_ = std::make_unique<leader_uploads>(context_, replica_, whole_);
}

/// A log that continues at the end of the store needs the manifest for the transactions that are open there. So does a
/// mirror that still has them open, or a failover would abort the committed ones.
bool partition_tier::must_wait() {
  if (!uploads_)
    return false;
  uploads_->advance();
  const auto& archiver = uploads_->archiver();
  const auto& tier = context_.tier();
  auto began_in_store = [&](const auto& open) { return open.second.first < tier.end; };
  auto lacks_markers = !context_.options.mirror_link.empty() && tier.has_records()
                       && std::ranges::any_of(replica_.log().transactions().open(), began_in_store);
  if (archiver.refuses_writes() && (has_diverged() || backup_loader::is_needed(context_, replica_)))
    return true; // the operator's choice decides how the log must change
  return !archiver.may_lead() || (lacks_markers && !archiver.known_manifest() && !archiver.refuses_writes())
         || (tier.is_tiered() && has_diverged() && !archiver.has_tried_manifest());
}

bool partition_tier::delays_leadership() {
  const auto& tier = context_.tier();
  const auto& log = replica_.log();
  if (!context_.role.state.tier)
    return false;
  start_uploads();
  is_waiting_ = must_wait();
  if (is_waiting_)
    return true;
  if (backup_loader::is_superseded(context_))
    return false;
  if (tier.kind != tier_kind::backup ? has_diverged() : !tier.has_records() && log.log_end() < tier.end) {
    resume_from_store();
    return true;
  }
  if (replaces_log_ || (!has_loaded_ && backup_loader::is_needed(context_, replica_))) {
    load_backup();
    return true;
  }
  trust_store();
  return false;
}

void partition_tier::resume_from_store() {
  const auto& tier = context_.tier();
  context_.log_event(partition_event::resumed_from_store,
                     "the local log lacks records of the object store; continuing at offset "
                         + std::to_string(tier.end.value()));
  auto origin = storage::log_origin::after(tier.last_epoch, tier.end);
  const auto listed = whole_.stored().known;
  if (listed && tier.has_records())
    for (const auto& [producer, epoch, first, commits] : listed->unfinished)
      origin.transactions.append({.base = first,
                                  .last = first,
                                  .epoch = tier.last_epoch,
                                  .max_timestamp = no_timestamp,
                                  .producer = producer,
                                  .producer_epoch = epoch,
                                  .part = storage::transaction_part::records});
  const auto& log = replica_.log();
  auto stored_end = listed ? storage::shared_end({log.log_start(), log.log_end(), log.epochs_from(offset{0})},
                                                 {tier.start, tier.end, listed->epochs})
                           : offset{0};
  truncation_.set_aside_from(stored_end, "the log continues from the object store, which may have other records");
  replica_.set_high_watermark(tier.end);
  truncation_.begin_with(tier.end, std::move(origin));
}

void partition_tier::load_backup() {
  const auto& tier = context_.tier();
  const auto& log = replica_.log();
  auto is_misplaced = log.log_end() < tier.start || (log.log_start() == log.log_end() && log.log_end() != tier.start);
  if (!tier.is_tiered() && (std::exchange(replaces_log_, false) || is_misplaced)) {
    truncation_.set_aside_from(log.log_start(), "the backup in the object store has replaced the log");
    replica_.set_high_watermark(tier.start);
    truncation_.begin(tier.start, true);
    return;
  }
  if (uploads_)
    uploads_->set_reports(false);
  loader_ = std::make_unique<backup_loader>(context_, replica_, whole_);
}

/// What has been uploaded was committed.
void partition_tier::trust_store() {
  if (!has_diverged())
    replica_.set_high_watermark(
        std::max(replica_.high_watermark(), std::min(context_.tier().end, replica_.accepted_end())));
}

bool partition_tier::continue_loading() {
  if (is_waiting_)
    return !must_wait();
  if (uploads_ && loader_)
    uploads_->advance();
  if (!loader_ || !loader_->advance())
    return false;
  replaces_log_ = loader_->replaces_log();
  has_loaded_ = true;
  loader_.reset();
  if (uploads_)
    uploads_->set_reports(true);
  return true;
}

bool partition_tier::refuses_writes() const { return uploads_ && uploads_->archiver().refuses_writes(); }

bool partition_tier::refuses_append(const append_request& request) {
  if (!refuses_writes())
    return false;
  append_reply reply;
  reply.tag = request.tag;
  reply.code = errc::not_enough_replicas; // which clients and coordinators retry
  reply.message = "the object store has another history of this partition; " + std::string{tier::attach_advice};
  context_.counters->refused_batches.add_alone();
  context_.self->send(request.reply_to, std::move(reply));
  return true;
}

void partition_tier::resign() {
  loader_.reset();
  uploads_.reset();
  is_waiting_ = has_loaded_ = replaces_log_ = false;
}

void partition_tier::review(bool leads) {
  whole_.trim_local(leads);
  if (!leads)
    return;
  if (!context_.environment.tier && context_.is_tiered() && !std::exchange(has_warned_, true))
    context_.log_event(partition_event::tier_failed,
                       "the topic is tiered, but this broker has no object_store; nothing is uploaded or removed");
  start_uploads();
  if (!uploads_)
    return;
  uploads_->begin_leading();
  uploads_->advance();
}

void partition_tier::on_housekeeping(const housekeep& message) {
  if (message.expire && !truncation_.active())
    check_retention();
}

void partition_tier::on_eviction_request(offset end) {
  whole_.on_eviction_request(end);
  if (uploads_)
    uploads_->advance();
}

void partition_tier::check_retention() {
  if (uploads_)
    uploads_->check_retention();
}

bool partition_tier::takes_deletion(const delete_records_request& request) {
  if (context_.is_tiered())
    delete_records(request);
  return context_.is_tiered();
}

void partition_tier::delete_records(const delete_records_request& request) {
  if (uploads_ && !refuses_writes())
    uploads_->delete_records(request);
  else
    context_.self->send(request.reply_to, delete_records_reply{request.tag, errc::io_error});
}

void partition_tier::on_read(fetch_reply& reply) {
  if (uploads_ && reply.tag.part == static_cast<std::uint32_t>(own_read::upload))
    uploads_->on_read(reply);
  else if (loader_ && reply.tag.part == static_cast<std::uint32_t>(own_read::backup))
    loader_->on_read(reply);
}

} // namespace troupe
