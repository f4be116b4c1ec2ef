#include "runtime/mirror/partition_mirror.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/base/list_offset.hpp"
#include "runtime/mirror/source_epochs.hpp"
#include "runtime/record/thin_batch.hpp"

#include <algorithm>

namespace troupe::mirror {

namespace {

constexpr std::int64_t log_reply_timeout_ms = 2'000;
constexpr std::int64_t log_read_timeout_ms = 30'000; // it may be from the object store
constexpr std::int64_t commit_repeat_ms = 1'000;
constexpr std::int64_t retry_pause_min_ms = 20;
constexpr std::int64_t retry_pause_max_ms = 1'000;
constexpr std::int64_t caught_up_commit_min_ms = 5'000;
/// A mirror that has not fetched for this long may have missed a restart of its source.
constexpr std::int64_t unwatched_max_ms = 5'000;

} // namespace

std::string_view batches_in(const wire::fetch_response::partition_data& response) {
  return response.records && !response.records->slices.empty() ? response.records->slices.front().view()
                                                               : std::string_view{};
}

partition_mirror::partition_mirror(leader_epoch epoch, mirror_orders orders, instant now)
    : epoch_(epoch), orders_(std::move(orders)), meter_(now), ready_at_ms_(now.ms),
      current_(orders_.progress.caught_up_at, orders_.progress.caught_up_end) {}

void partition_mirror::set_orders(mirror_orders orders) {
  if (orders.progress.sequence != orders_.progress.sequence)
    proposal_.reset();
  orders_ = std::move(orders);
  if (is_copying())
    return;
  fetched_.reset();
  on_source_moved();
}

// --- the local log and the controller ---

mirror_step partition_mirror::advance(instant now) {
  if (reply_due_ms_ && now.ms >= *reply_due_ms_) {
    reply_due_ms_.reset();
    log_.reset();
    fetched_.reset();
    problem_ = "waiting for the partition's disk or replicas";
  }
  if (is_idle(now.ms) && now.ms - std::exchange(ready_at_ms_, now.ms) > unwatched_max_ms && !check_)
    distrust_source();
  if (!proposal_ && orders_.phase != mirror_phase::closing)
    propose_changes();
  mirror_step step;
  if (!reply_due_ms_ && now.ms >= retry_at_ms_)
    step.write = next_write(now);
  if (step.write) {
    reply_due_ms_ = now.ms + log_reply_timeout_ms;
    awaits_ = step.write->awaits;
    step.write->start = start_;
  } else if (is_idle(now.ms) && reading() && reading()->awaits_local()) {
    reply_due_ms_ = now.ms + log_read_timeout_ms;
    step.read = reading()->position();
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
  auto [current_at, current_end] = current_;
  auto is_time_due = current_at != no_timestamp
                     && (is_new() || (known.caught_up_end == no_offset && !is_first_copy_)
                         || (orders_.delete_retention_ms
                             && current_at - known.caught_up_at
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
  if (current_at > next.caught_up_at) {
    next.caught_up_at = current_at;
    next.caught_up_end = current_end;
  }
  // A compacted mirror needs its end more than the mark of a first copy.
  if (is_first_copy_ && (!orders_.delete_retention_ms || next.caught_up_end <= offset{0}))
    next.caught_up_end = no_offset;
  else
    next.caught_up_end = std::max(next.caught_up_end, offset{0});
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
  auto needs_commit = !is_copying() || !is_checked_ || wants_scan_since_ms_; // only committed records can be read
  if (std::exchange(needs_refresh_, false) || (needs_commit && log_->high_watermark < log_->end))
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
    is_first_copy_ |= current_.first == no_timestamp && log_->start == log_->end;
    // The log or the metadata have gone back in time.
    if (log_->end < current_.second || (current_.first == no_timestamp && log_->start < log_->end))
      current_ = {timestamp_ms{0}, offset{0}};
    return;
  }
  log_.reset();
  fetched_.reset();
  back_off(code == errc::none ? "rebuilding the transaction index" : "cannot append: " + std::string{sentence(code)},
           now.ms);
}

void partition_mirror::on_read(errc code, std::string_view batches, instant now) {
  reply_due_ms_.reset();
  if (!reading() || !reading()->awaits_local())
    return;
  if (code == errc::none)
    return feed(batches, std::nullopt, now);
  back_off("cannot read the mirror: " + std::string{sentence(code)}, now.ms);
  log_.reset();
  on_source_moved();
}

// --- comparing with the source ---

const paired_read* partition_mirror::reading() const {
  if (check_)
    return &*check_;
  return is_checked_ && scan_ && !scan_->is_done() ? &*scan_ : nullptr;
}

void partition_mirror::distrust_source() {
  is_checked_ = ignores_epoch_ = false;
  check_.reset();
}

void partition_mirror::on_source_moved() {
  distrust_source();
  scan_.reset();
  wants_scan_since_ms_.reset();
}

/// The mirror ends with skipped offsets, and the source has gone back to a time before it deleted them. No record of
/// the mirror can show that.
bool partition_mirror::has_skipped_too_far() const {
  auto until = orders_.progress.skip_until;
  auto owes_old_records = !is_first_copy_ || !orders_.follows_start;
  return owes_old_records && log_->end <= until && source_start_ != no_offset && source_start_ < until;
}

void partition_mirror::begin_check(offset source_end, const metadata::mirror_failure& suspected) {
  is_checked_ = false;
  check_.emplace(history_check::range{std::max(log_->start, source_start_), log_->end, source_end,
                                      orders_.progress.own_end, orders_.delete_retention_ms.has_value(),
                                      has_skipped_too_far()},
                 suspected);
  ignores_epoch_ = bool{suspected};
  conclude();
}

void partition_mirror::begin_scan(std::int64_t memory_bytes, instant now) {
  if (!is_idle(now.ms) || log_->high_watermark < log_->end)
    return;
  wants_scan_since_ms_.reset();
  scan_ = deletion_scan{
      *log_, {source_start_, orders_.has_legacy_batches, memory_bytes, now.wall}, scan_ ? &*scan_ : nullptr};
}

/// `source_end`: nothing for the mirror's batches.
void partition_mirror::feed(std::string_view batches, std::optional<offset> source_end, instant now) {
  auto& read = check_ ? static_cast<paired_read&>(*check_) : *scan_;
  if (source_end ? read.on_source(batches, *source_end) : read.on_local(batches))
    pause_ms_ = 0;
  else if (!source_end || !batches.empty()) // other partitions may have filled the response
    back_off("cannot compare the batch at offset " + std::to_string(read.position().value()), now.ms);
  conclude();
}

void partition_mirror::conclude() {
  if (check_ && check_->is_done()) {
    failure_ = std::exchange(check_, std::nullopt)->failure();
    is_checked_ = !failure_;
    differs_since_ms_.reset();
    problem_.clear();
  } else if (scan_ && scan_->failure()) {
    failure_ = scan_->failure();
  }
}

/// Compaction keeps a tombstone or marker for delete.retention.ms at least, and leaves a gap in its place.
bool partition_mirror::is_stale(timestamp_ms since, timestamp_ms now) const {
  return orders_.delete_retention_ms && log_->start < log_->end && now - since > *orders_.delete_retention_ms;
}

offset partition_mirror::gaps_end(timestamp_ms now) const {
  if (!is_stale(current_.first, now) || (scan_ && !is_stale(scan_->began_at(), now)))
    return offset{INT64_MAX};
  return std::max(next_offset(), scan_ ? scan_->covered_end() : no_offset);
}

/// After two scans, other partitions get their turn.
void partition_mirror::stop_at_gap(instant now) {
  if (scan_ && scan_->covered_end() != no_offset)
    scan_.reset();
  wants_scan_since_ms_ = now.ms;
}

bool partition_mirror::has_differed_too_long(std::string problem, std::int64_t now_ms) {
  differs_since_ms_ = differs_since_ms_.value_or(now_ms);
  if (now_ms - *differs_since_ms_ >= source_behind_patience_ms)
    return true;
  back_off(std::move(problem), now_ms);
  return false;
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
  if (!is_idle(now_ms) || lookup_ || (wants_scan_since_ms_ && is_checked_))
    return std::nullopt;
  if (const auto* read = reading())
    return read->awaits_local() ? std::nullopt : std::optional{fetch_position{read->position()}};
  auto has_epoch = next_offset() == log_->end && !ignores_epoch_;
  return fetch_position{next_offset(), has_epoch ? last_source_epoch() : no_leader_epoch};
}

void partition_mirror::on_fetch(const wire::fetch_response::partition_data& response, instant now, bool is_crowded) {
  if (!position(now.ms))
    return;
  if (response.error_code != 0) {
    lookup_ = reading() ? std::nullopt : std::optional{list_offset::earliest};
    if (reading()) // the source's start has moved, or its end
      back_off({}, now.ms);
    return on_source_moved();
  }
  source_start_ = offset{response.log_start_offset};
  const offset source_end{response.high_watermark};
  // Kafka before 4.0 can compact away the last batches of a log, and then has nothing to return for their offsets.
  if (check_ && orders_.delete_retention_ms && batches_in(response).empty() && !is_crowded)
    return feed(record::empty_batch(check_->position(), check_->position(), epoch_).view(), source_end, now);
  if (reading())
    return feed(batches_in(response), source_end, now);
  if (const auto& [epoch, end] = response.diverging_epoch; end >= 0) {
    auto at = divergence_point(orders_.progress.epochs, leader_epoch{epoch}, offset{end});
    return begin_check(source_end, {metadata::mirror_fault::diverged, std::min(at, log_->end - 1)});
  }
  if (has_skipped_too_far()) {
    auto at = log_->start < log_->end ? log_->end : std::min(log_->end, source_start_);
    return begin_check(source_end, {metadata::mirror_fault::diverged, at});
  }
  if (!is_checked_ && source_end >= log_->end)
    begin_check(source_end, {});
  if (source_end < log_->end) // a new leader's high watermark can lag
    back_off("the source has not committed all of the mirror's records", now.ms);
  else if (is_checked_ && !reading() && !wants_scan_since_ms_)
    take(response, now);
}

void partition_mirror::take(const wire::fetch_response::partition_data& response, instant now) {
  const offset source_end{response.high_watermark};
  std::vector<open_transaction> own;
  std::ranges::copy_if(log_->open, std::back_inserter(own),
                       [this](const auto& one) { return one.first < orders_.progress.own_end; });
  if (scan_ && !is_stale(current_.first, now.wall) && scan_->fillers().lower_bound(log_->end) == scan_->fillers().end())
    scan_.reset();
  copy_rules rules{log_->end, epoch_, orders_.has_legacy_batches, own, {}, now.wall, gaps_end(now.wall)};
  if (next_offset() > log_->end)
    rules.lost = log_->open;
  rules.fillers = scan_ ? &scan_->fillers() : nullptr;
  auto copied = copy_batches(batches_in(response), rules, source_end == next_offset() ? source_end : no_offset);
  if (copied.batches.empty() && !copied.problem.empty())
    return back_off(std::move(copied.problem), now.ms);
  if (copied.batches.empty())
    failure_ = copied.failure;
  if (copied.batches.empty() && copied.is_at_gap)
    stop_at_gap(now);
  meter_.copied(copied.size_bytes, copied.records, std::max<std::int64_t>(copied.end - next_offset(), 0));
  auto caught_up_at = meter_.caught_up_at();
  meter_.fetched(copied.end, source_end, now);
  is_first_copy_ &= copied.end < source_end;
  has_copied_ |= !copied.batches.empty();
  if (log_->start == log_->end)
    current_ = {now.wall, log_->end};
  if (meter_.caught_up_at() != caught_up_at && !uncommitted_current_)
    uncommitted_current_ = {meter_.caught_up_at(), copied.end};
  if (uncommitted_current_ && log_->high_watermark >= uncommitted_current_->second)
    current_ = *std::exchange(uncommitted_current_, std::nullopt);
  auto is_decided = [this](const open_transaction& one) { return one.first >= source_start_; };
  if (source_end == log_->end && offset{response.last_stable_offset} == source_end
      && std::ranges::any_of(log_->open, is_decided)) {
    if (has_differed_too_long("a transaction has ended at the source, but the mirror lacks its marker", now.ms))
      failure_ = {metadata::mirror_fault::stale, log_->end};
    return;
  }
  problem_.clear();
  pause_ms_ = 0;
  differs_since_ms_.reset();
  start_ = std::max({start_, first_offset_, orders_.follows_start ? source_start_ : offset{0}});
  ignores_epoch_ &= copied.batches.empty();
  if (copied.batches.empty())
    needs_refresh_ = log_->high_watermark < log_->end || log_->start < std::min(start_, log_->end);
  else
    fetched_ = std::move(copied);
}

std::optional<std::int64_t> partition_mirror::lookup(std::int64_t now_ms) const {
  return is_idle(now_ms) ? lookup_ : std::nullopt;
}

/// Skipping leaves a first copy as it would be had it begun now. That deletes what the log has, so it must be a copy:
/// after a promotion that the metadata have lost, it ends in this cluster's own records.
bool partition_mirror::may_skip() const {
  if (log_->start == log_->end)
    return is_first_copy_ || is_new();
  return is_first_copy_ && orders_.follows_start
         && (has_copied_
             || std::ranges::count(orders_.progress.epochs, log_->last_epoch, &metadata::source_epoch::local_epoch)
                    > 0);
}

void partition_mirror::on_lookup(offset found, instant now) {
  if (!lookup(now.ms))
    return;
  if (std::exchange(lookup_, std::nullopt) == list_offset::earliest) {
    source_start_ = found;
    if (found <= next_offset()) {
      lookup_ = list_offset::latest;
    } else if (may_skip()) {
      skipped_ += is_new() ? 0 : found - next_offset();
      first_offset_ = found;
    } else {
      failure_ = {metadata::mirror_fault::records_lost, next_offset(), found};
    }
    return;
  }
  // With the offset in range, it is the mirror's last epoch that the source does not know.
  auto is_behind = found < next_offset();
  if (has_differed_too_long(is_behind ? "the source's log ends at offset " + std::to_string(found.value())
                                            + ", below the mirror's"
                                      : "the source does not know the leader epoch of the mirror's last record",
                            now.ms))
    begin_check(found, is_behind ? metadata::mirror_failure{metadata::mirror_fault::source_behind, found}
                                 : metadata::mirror_failure{metadata::mirror_fault::diverged});
}

void partition_mirror::on_source_error(std::string problem, std::int64_t now_ms) {
  distrust_source();
  differs_since_ms_.reset();
  back_off(std::move(problem), now_ms);
}

void partition_mirror::back_off(std::string problem, std::int64_t now_ms) {
  problem_ = std::move(problem);
  pause_ms_ = next_backoff(pause_ms_, retry_pause_min_ms, retry_pause_max_ms);
  retry_at_ms_ = now_ms + pause_ms_;
}

wire::mirror_report partition_mirror::report(std::int64_t now_ms) {
  auto is_scanning = wants_scan_since_ms_ || (scan_ && !scan_->is_done());
  auto report = meter_.report(now_ms, is_copying() && problem_.empty() && !is_scanning);
  if (log_) {
    report.log_end = log_->end.value();
    report.high_watermark = log_->high_watermark.value();
  }
  if (is_copying() || (orders_.phase == mirror_phase::closing && !orders_.progress.is_closed))
    report.problem = problem_;
  if (is_copying() && problem_.empty() && is_scanning)
    report.problem = "behind for longer than delete.retention.ms; comparing with the source to find deleted keys";
  report.skipped = skipped_;
  report.is_unchecked = !is_checked_;
  report.differs = is_copying() && differs_since_ms_ && !problem_.empty();
  return report;
}

} // namespace troupe::mirror
