#include "actors/partition/log/log_truncation.hpp"

#include "runtime/directories/replica_refill.hpp"
#include "runtime/metadata/id_gaps.hpp"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

namespace troupe {

void log_truncation::begin(offset at, bool whole_log) { start({at, whole_log}); }

void log_truncation::begin_with(offset at, storage::log_origin origin) { start({at, true, std::move(origin)}); }

void log_truncation::begin_refill(std::shared_ptr<replica_refill> refill) {
  set_aside_from(log().log_start(), "the replica is being refilled");
  start({.at = offset{0}, .anew = true, .refill = std::move(refill)});
}

void log_truncation::start(cutting cut) {
  cutting_ = std::move(cut);
  context_.counters->truncation_steps.add_alone();
  repair_.cancel();
  repair_.set_suspended(true);
  advance(); // the first step always waits for a response
}

// The metadata that say so are of this life, and removing it began a new leader epoch, in which nothing counts of what
// it had said it has: whenever it is made a replica again, it may begin with nothing. Without a leader, this log
// may be the last copy. Batches that wait for a full journal are abandoned: only this removal may make room for them.
void log_truncation::empty_former_replica() {
  was_replica_ |= context_.is_replica();
  auto is_empty = log().log_start() == log().log_end();
  if (context_.is_replica() || !context_.role.has_leader || cutting_ || (is_empty && is_clean()))
    return;
  start({.at = log().log_start(), .abandons_writes = true});
}

void log_truncation::on_next_role(const partition_role& next) {
  cutting_->is_withdrawn = !next.has_leader || next.state.leader == context_.environment.self;
}

void log_truncation::abandon_former_replica() {
  if (log().log_start() != log().log_end())
    context_.log_event(partition_event::replica_removed,
                       fmt::format("this broker is no longer a replica; deleting the local log up to offset {}",
                                   log().log_end().value()));
  // Otherwise it has seen the move end, for which the new replicas had to be in sync.
  const auto& state = context_.role.state;
  if (state.unclean_epoch > log().last_record_epoch()
      || (!was_replica_ && metadata::skipped_epochs(log().last_record_epoch(), state.leader_epoch) > 0))
    set_aside_from(log().log_start(), "this broker is no longer a replica after a recovery or an unclean election");
  replica_.set_high_watermark(log().log_start());
  replica_.abandon_writes();
}

/// Whether segments end, or are empty, where the log starts.
bool log_truncation::is_clean() const { return log().flushed_end() == log().log_start() && log().size_bytes() == 0; }

/// The journal first: a crash after that finds no more than what lies below in segments, or all of them; and where the
/// log has to begin anew, if nothing is left of it.
log_truncation::progress log_truncation::advance() {
  auto& cut = *cutting_;
  if (cut.where == cutting::step::waits) {
    if (!log().flush_outstanding() && std::exchange(cut.abandons_writes, false)) {
      if (cut.is_withdrawn)
        return finish();
      abandon_former_replica();
    }
    replica_.sync();
    if (log().flush_outstanding() || log().durable_end() < log().log_end())
      return progress::running;
    if (begin_setting_aside())
      return progress::running;
    auto end = cut.at;
    if (cut.refill)
      replica_.start_over();
    if (!cut.anew) {
      cut.at = std::max(cut.at, log().log_start()); // which may have moved while this waited
      replica_.forget_deletions();                  // it is told of them again by whoever leads
      cut.order = replica_.truncate(cut.at);
      end = cut.order ? cut.at : log().log_end();
    }
    cut.where = cutting::step::in_journal;
    cut.journal_end = end;
    context_.self->send(context_.environment.disk, journal_append{context_.name, end, end, {}, context_.self});
  } else if (cut.where == cutting::step::in_journal && cut.anew) {
    cut.where = cutting::step::in_segments;
    replica_.begin_at(cut.at, std::move(cut.origin));
  } else if (cut.where == cutting::step::in_journal && cut.order) {
    cut.where = cutting::step::in_segments;
    context_.self->send(context_.environment.flusher, cut_order{std::move(*cut.order), context_.self});
  } else if (cut.where == cutting::step::in_journal || cut.anew) {
    return finish();
  }
  return progress::running;
}

bool log_truncation::begin_setting_aside() {
  const auto [wanted, why] = std::exchange(aside_, {});
  const auto from = std::max(wanted, log().log_start());
  if (!why || from >= log().log_end())
    return false;
  cutting_->where = cutting::step::setting_aside;
  cutting_->journal_end = no_offset;
  order_aside(from, log().log_end(), why, context_.self);
  return true;
}

void log_truncation::order_aside(offset from, offset end, const char* why, partition_internal reply_to) {
  storage::aside_request::log kept{context_.name, from};
  auto& names = kept.segments.emplace();
  for (const auto& segment : log().segments())
    if (segment.end > from && segment.base < end)
      names.push_back(segment.name());
  if (end > log().flushed_end())
    if (auto tail = log().read(std::max(from, log().flushed_end()), log().log_end(), SIZE_MAX, true))
      kept.tail = std::move(tail->batches);
  auto reason = fmt::format("{}, offsets {} to {}: {}", context_.label(), from.value(), end.value() - 1, why);
  storage::aside_request request{context_.latest_wall(), reason, {std::move(kept)}};
  if (cutting_ && cutting_->refill)
    request.refill_epoch = context_.role.state.leader_epoch;
  context_.self->send(context_.environment.flusher, cut_order{{}, std::move(reply_to), std::move(request)});
}

log_truncation::progress log_truncation::on_flushed(const flush_done& message) {
  return message.outcome || cutting_->where == cutting::step::waits ? advance() : fail(message.outcome.error());
}

log_truncation::progress log_truncation::on_cut(const cut_done& message) {
  if (cutting_->where == cutting::step::setting_aside) {
    cutting_->where = cutting::step::waits;
    if (message.outcome || !cutting_->refill)
      return advance();
    cutting_->refill->finish(troupe::fail(message.outcome.error().code,
                                          "the old log cannot be set aside: " + message.outcome.error().message()));
    return finish();
  }
  replica_.on_truncated(message);
  return message.outcome ? finish() : fail(message.outcome.error());
}

void log_truncation::defer(flush_now how) {
  if (!deferred_flush_ || !how.spares_unsettled)
    deferred_flush_ = how;
}

log_truncation::progress log_truncation::fail(const error& why) const {
  spdlog::critical("partition {}: failed to truncate the log: {}", context_.label(), why.message());
  return progress::failed;
}

/// Of a log of which nothing is left, what lies below its start goes as well: the start itself, which may have been in
/// a batch that was cut off, is durable then. Leaders still compare the epoch of what was there.
log_truncation::progress log_truncation::finish() {
  if (!cutting_->anew && log().log_end() == log().log_start() && !is_clean()) {
    const auto* whole = replica_.whole();
    auto origin = whole && whole->outlasts_local()
                      ? log().origin()
                      : storage::log_origin::after(log().last_record_epoch(), log().log_start());
    cutting_ = cutting{log().log_start(), true, std::move(origin)};
    return advance();
  }
  if (cutting_->anew) // what it never had has not expired here
    context_.counters->log_start.set(replica_.log_start().value());
  if (cutting_->refill)
    cutting_->refill->finish(context_.role.state.leader_epoch);
  cutting_.reset();
  repair_.set_suspended(false);
  context_.counters->truncation_steps.add_alone();
  if (auto how = std::exchange(deferred_flush_, std::nullopt))
    context_.self->send(context_.self, *how);
  return progress::finished;
}

} // namespace troupe
