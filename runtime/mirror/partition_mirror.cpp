#include "runtime/mirror/partition_mirror.hpp"

#include "runtime/base/list_offset.hpp"
#include "runtime/mirror/source_epochs.hpp"

#include <algorithm>

namespace troupe::mirror {

namespace {

constexpr std::int64_t log_reply_timeout_ms = 2'000;
constexpr std::int64_t commit_repeat_ms = 1'000;
constexpr std::int64_t retry_pause_min_ms = 20;
constexpr std::int64_t retry_pause_max_ms = 1'000;
constexpr std::int64_t caught_up_commit_min_ms = 5'000;
/// A first copy is never caught up, so it is stale only if it was interrupted for at least this long.
constexpr std::int64_t first_copy_pause_max_ms = 60'000;

} // namespace

partition_mirror::partition_mirror(leader_epoch epoch, mirror_orders orders, instant now)
    : epoch_(epoch), orders_(std::move(orders)), meter_(now), current_at_(orders_.progress.caught_up_at),
      is_first_copy_(is_new()) {}

void partition_mirror::set_orders(mirror_orders orders) {
  if (orders.progress.sequence != orders_.progress.sequence)
    proposal_.reset();
  orders_ = std::move(orders);
  if (!is_copying())
    fetched_.reset();
}

// --- the local log and the controller ---

mirror_step partition_mirror::advance(instant now) {
  if (reply_due_ms_ && now.ms >= *reply_due_ms_) {
    reply_due_ms_.reset();
    log_.reset();
    fetched_.reset();
    problem_ = "waiting for the partition's disk or replicas";
  }
  if (!proposal_ && orders_.phase != mirror_phase::closing)
    propose_changes();
  mirror_step step;
  if (!reply_due_ms_ && now.ms >= retry_at_ms_)
    step.write = next_write(now);
  if (step.write) {
    reply_due_ms_ = now.ms + log_reply_timeout_ms;
    awaits_ = step.write->awaits;
    step.write->start = start_;
  }
  if (proposal_ && now.ms >= propose_at_ms_) {
    propose_at_ms_ = now.ms + commit_repeat_ms;
    step.commit = proposal_;
  }
  return step;
}

void partition_mirror::propose(metadata::mirror_progress progress) {
  ++progress.sequence;
  proposal_ = std::move(progress);
  propose_at_ms_ = 0;
}

void partition_mirror::propose_changes() {
  const auto& known = orders_.progress;
  auto is_time_due = current_at_ != no_timestamp
                     && (is_new()
                         || (orders_.delete_retention_ms
                             && current_at_ - known.caught_up_at
                                    > std::max(*orders_.delete_retention_ms / 4, caught_up_commit_min_ms)));
  auto has_failed = failure_ && !known.failure && !fetched_;
  if (!is_time_due && !has_failed && !fetched_)
    return;
  auto next = known;
  auto has_epochs = fetched_ && add_epochs(next.epochs, fetched_->epochs, fetched_->end);
  if (!is_time_due && !has_failed && !has_epochs)
    return;
  if (has_failed)
    next.failure = failure_;
  next.caught_up_at = std::max(next.caught_up_at, current_at_);
  if (first_offset_ > offset{0})
    next.skip_until = std::max(next.skip_until, first_offset_);
  propose(std::move(next));
}

std::optional<log_write> partition_mirror::next_write(instant now) {
  if (!log_)
    return log_write{.awaits = awaits_};
  if (orders_.phase == mirror_phase::closing)
    return proposal_ ? std::nullopt : close(now);
  if (fetched_) {
    auto epochs = orders_.progress.epochs;
    if (is_new() || add_epochs(epochs, fetched_->epochs, fetched_->end))
      return std::nullopt;
    // The reply waits for the previous write only, so fetching overlaps with syncing and replication.
    return log_write{.batches = std::exchange(fetched_, std::nullopt)->batches, .awaits = log_->end};
  }
  if (std::exchange(needs_refresh_, false) || (!is_copying() && log_->high_watermark < log_->end))
    return log_write{.awaits = log_->end};
  return std::nullopt;
}

std::optional<log_write> partition_mirror::close(instant now) {
  auto next = orders_.progress;
  if (next.is_closed)
    return std::nullopt;
  if (log_->high_watermark < log_->end)
    return log_write{.awaits = log_->end};
  if (next.promoted_at == no_offset || next.promoted_at > log_->end) {
    next.promoted_at = log_->end;
    next.promoted_source_epoch = last_source_epoch();
    next.add_cut({log_->end, epoch_}); // another replica may have copied more, and be elected before it has truncated
  } else if (!log_->open.empty()) {
    return log_write{.batches = abort_markers(log_->open, log_->end, epoch_, now.wall),
                     .awaits = log_->end + std::ssize(log_->open)};
  } else {
    next.is_closed = true;
  }
  propose(std::move(next));
  return std::nullopt;
}

void partition_mirror::on_log(errc code, local_log log, instant now) {
  reply_due_ms_.reset();
  if (code == errc::none && log.knows_transactions) {
    if (!log_)
      problem_.clear();
    log_ = std::move(log);
    pause_ms_ = 0;
    return;
  }
  log_.reset();
  fetched_.reset();
  back_off(code == errc::none ? "rebuilding the transaction index" : "cannot append: " + std::string{sentence(code)},
           now.ms);
}

// --- the source ---

leader_epoch partition_mirror::last_source_epoch() const {
  return log_->end <= orders_.progress.own_end
             ? no_leader_epoch
             : source_epoch_at(orders_.progress.epochs, log_->end - 1, log_->last_epoch);
}

bool partition_mirror::is_idle(std::int64_t now_ms) const {
  return is_copying() && log_ && !reply_due_ms_ && !fetched_ && now_ms >= retry_at_ms_;
}

std::optional<fetch_position> partition_mirror::position(std::int64_t now_ms) const {
  if (!is_idle(now_ms) || lookup_)
    return std::nullopt;
  return fetch_position{next_offset(), next_offset() == log_->end ? last_source_epoch() : no_leader_epoch};
}

void partition_mirror::on_fetch(const wire::fetch_response::partition_data& response, instant now) {
  if (!position(now.ms))
    return;
  const auto& [epoch, end] = response.diverging_epoch;
  if (response.error_code != 0) {
    lookup_ = list_offset::earliest;
  } else if (end >= 0) {
    auto at = divergence_point(orders_.progress.epochs, leader_epoch{epoch}, offset{end});
    failure_ = {metadata::mirror_fault::diverged, std::min(at, log_->end - 1)};
  } else {
    take(response, now);
  }
}

void partition_mirror::take(const wire::fetch_response::partition_data& response, instant now) {
  const offset source_end{response.high_watermark};
  std::vector<open_transaction> own;
  std::ranges::copy_if(log_->open, std::back_inserter(own),
                       [this](const auto& one) { return one.first < orders_.progress.own_end; });
  copy_rules rules{log_->end, epoch_, orders_.has_legacy_batches, own, {}, now.wall};
  if (next_offset() > log_->end)
    rules.lost = log_->open;
  auto records = response.records && !response.records->slices.empty() ? response.records->slices.front().view()
                                                                       : std::string_view{};
  auto copied = copy_batches(records, rules, source_end == next_offset() ? source_end : no_offset);
  if (copied.has_holes && is_stale(now.wall)) {
    failure_ = {metadata::mirror_fault::stale, log_->end};
    return;
  }
  if (copied.batches.empty() && !copied.problem.empty())
    return back_off(std::move(copied.problem), now.ms);
  if (copied.batches.empty())
    failure_ = copied.failure;
  problem_.clear();
  pause_ms_ = 0;
  out_of_range_since_ms_.reset();
  meter_.copied(copied.size_bytes, copied.records, std::max<std::int64_t>(copied.end - next_offset(), 0));
  meter_.fetched(copied.end, source_end, now);
  current_at_ = is_first_copy_ ? now.wall : std::max(current_at_, meter_.caught_up_at());
  is_first_copy_ &= copied.end < source_end;
  start_ = std::max({start_, first_offset_, orders_.follows_start ? offset{response.log_start_offset} : offset{0}});
  if (copied.batches.empty())
    needs_refresh_ = log_->high_watermark < log_->end || log_->start < std::min(start_, log_->end);
  else
    fetched_ = std::move(copied);
}

/// Compaction keeps a tombstone or marker for delete.retention.ms at least, and leaves a hole in its place.
bool partition_mirror::is_stale(timestamp_ms now) const {
  if (!orders_.delete_retention_ms || log_->start == log_->end || current_at_ == no_timestamp)
    return false;
  return now - current_at_ > std::max(*orders_.delete_retention_ms, is_first_copy_ ? first_copy_pause_max_ms : 0);
}

std::optional<std::int64_t> partition_mirror::lookup(std::int64_t now_ms) const {
  return is_idle(now_ms) ? lookup_ : std::nullopt;
}

void partition_mirror::on_lookup(offset found, instant now) {
  if (!lookup(now.ms))
    return;
  if (std::exchange(lookup_, std::nullopt) == list_offset::earliest) {
    if (found <= next_offset())
      lookup_ = list_offset::latest;
    else if (is_new())
      first_offset_ = found;
    else
      failure_ = {metadata::mirror_fault::records_lost, next_offset(), found};
    return;
  }
  // With the offset in range, it is the mirror's last epoch that the source does not know.
  auto is_behind = found < next_offset();
  out_of_range_since_ms_ = out_of_range_since_ms_.value_or(now.ms);
  if (now.ms - *out_of_range_since_ms_ < source_behind_patience_ms)
    back_off(is_behind ? "the source's log ends at offset " + std::to_string(found.value()) + ", below the mirror's"
                       : "the source does not know the leader epoch of the mirror's last record",
             now.ms);
  else if (is_behind)
    failure_ = {metadata::mirror_fault::source_behind, found};
  else
    failure_ = {metadata::mirror_fault::diverged};
}

void partition_mirror::on_source_error(std::string problem, std::int64_t now_ms) {
  back_off(std::move(problem), now_ms);
}

void partition_mirror::back_off(std::string problem, std::int64_t now_ms) {
  problem_ = std::move(problem);
  pause_ms_ = std::clamp(pause_ms_ * 2, retry_pause_min_ms, retry_pause_max_ms);
  retry_at_ms_ = now_ms + pause_ms_;
}

wire::mirror_report partition_mirror::report(std::int64_t now_ms) {
  auto report = meter_.report(now_ms, is_copying() && problem_.empty());
  if (log_) {
    report.log_end = log_->end.value();
    report.high_watermark = log_->high_watermark.value();
  }
  if (is_copying() || (orders_.phase == mirror_phase::closing && !orders_.progress.is_closed))
    report.problem = problem_;
  return report;
}

} // namespace troupe::mirror
