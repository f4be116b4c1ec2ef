#include "actors/partition/partition_tier.hpp"

#include "actors/partition/backup_loader.hpp"
#include "actors/partition/leader_uploads.hpp"

namespace troupe {

using metadata::tier_kind;

partition_tier::partition_tier(const partition_context& context, local_replica& replica, log_truncation& truncation)
    : context_(context), replica_(replica), truncation_(truncation) {}

partition_tier::~partition_tier() = default;

bool partition_tier::has_diverged() const { return !tier::continues(replica_.log(), context_.tier()); }

partition_tier::readiness partition_tier::prepare_to_lead() {
  const auto& tier = context_.tier();
  const auto& log = replica_.log();
  if (!context_.role.state.tier)
    return readiness::ready;
  if (tier.kind != tier_kind::backup ? has_diverged() : !tier.has_records() && log.log_end() < tier.end) {
    context_.log_event(partition_event::resumed_from_store,
                       "the local log lacks records of the object store; continuing at offset "
                           + std::to_string(tier.end.value()));
    replica_.set_high_watermark(tier.end);
    truncation_.begin_with(tier.end, storage::log_origin::after(tier.last_epoch, tier.end));
    return readiness::truncating;
  }
  if (tier.is_tiered() && tier.has_records() && log.log_start() > tier.end)
    context_.log_event(partition_event::tier_failed,
                       "the local log starts at offset " + std::to_string(log.log_start().value())
                           + ", above the tiered end " + std::to_string(tier.end.value())
                           + "; the records between are lost unless the object store has a newer head");
  if (!backup_loader::is_needed(context_, replica_)) {
    trust_store();
    return readiness::ready;
  }
  if (log.log_end() < tier.start || (log.log_start() == log.log_end() && log.log_end() != tier.start)) {
    replica_.set_high_watermark(tier.start);
    truncation_.begin(tier.start, true);
    return readiness::truncating;
  }
  loader_ = std::make_unique<backup_loader>(context_, replica_);
  return readiness::loading;
}

/// What has been uploaded was committed.
void partition_tier::trust_store() {
  if (!has_diverged())
    replica_.set_high_watermark(
        std::max(replica_.high_watermark(), std::min(context_.tier().end, replica_.accepted_end())));
}

bool partition_tier::has_loaded() {
  if (!loader_ || !loader_->advance())
    return false;
  loader_.reset();
  trust_store();
  return true;
}

void partition_tier::resign() {
  loader_.reset();
  uploads_.reset();
}

void partition_tier::review(bool leads) {
  const auto& environment = context_.environment;
  replica_.follow_tier(leads);
  if (!leads)
    return;
  if (!environment.tier && context_.is_tiered() && !std::exchange(has_warned_, true))
    context_.log_event(partition_event::tier_failed,
                       "the topic is tiered, but this broker has no object_store; nothing is uploaded or removed");
  if (!uploads_ && environment.tier && *environment.allows_tiering
      && (context_.role.state.tier || context_.wanted_tier() != tier_kind::none))
    uploads_ = std::make_unique<leader_uploads>(context_, replica_);
  if (uploads_)
    uploads_->advance();
}

void partition_tier::check_retention() {
  if (uploads_)
    uploads_->check_retention();
}

void partition_tier::delete_records(const delete_records_request& request) {
  if (uploads_)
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
