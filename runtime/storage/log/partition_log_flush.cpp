// The part of the partition log that gives orders to the flusher: flush, roll, retention.
#include "runtime/base/random.hpp"
#include "runtime/storage/log/partition_log.hpp"
#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::storage {

namespace {

/// Derived from the segment's identity, so that it is the same for every batch and after a restart.
std::int64_t roll_jitter_ms(const log_options& options, const topic_partition& partition, offset base) noexcept {
  auto bound = std::min(options.segment_jitter_ms, options.segment_ms);
  if (bound <= 0)
    return 0;
  auto seed = random_source{std::hash<topic_partition>{}(partition)}.next() + static_cast<std::uint64_t>(base.value());
  return static_cast<std::int64_t>(random_source{seed}.below(static_cast<std::uint64_t>(bound)));
}

} // namespace

std::optional<flush_request> partition_log::next_flush(timestamp_ms now, bool force) {
  auto straight = goes_straight();
  if (flush_outstanding() || tail_.unflushed_bytes() == 0 || !(straight || force || flush_is_due(now)))
    return std::nullopt;
  auto limit = straight ? log_end_ : force ? durable_end_ : std::min(durable_end_, settled_end_);
  auto i = tail_.flushed_count();
  if (tail_[i].facts.end() > limit)
    return std::nullopt;
  flush_request order;
  order.checkpoint.segments = segments_;
  auto index_gap = index_gap_bytes_;
  if (segments_.empty() || must_roll(segments_.back(), tail_[i].facts, tail_[i].data.size())) {
    begin_segment(order, tail_[i].facts.base);
    index_gap = 0;
  }
  auto& target = order.checkpoint.segments.back();
  order.segment = target.name();
  order.position = target.size_bytes;
  order.creates_segment = order.position == 0;
  order.is_cached = is_cached_;
  for (; i < tail_.size() && tail_[i].facts.end() <= limit; ++i) {
    auto& batch = tail_[i];
    auto full = order.size_bytes + batch.data.size() > options_.flush_max_bytes;
    if (!order.batches.empty() && (full || must_roll(target, batch.facts, batch.data.size())))
      break;
    take_batch(order, batch, index_gap);
    target.appended_at = batch.facts.came_at == no_timestamp ? now : batch.facts.came_at;
  }
  order.checkpoint.flushed_end = tail_[i - 1].facts.end();
  auto placed = place_order(std::move(order), log_start_, index_gap, now);
  outstanding_->is_straight = straight;
  if (!straight && i < tail_.size() && tail_[i].facts.end() <= limit) // what did not fit stays due
    make_flush_due();
  return placed;
}

void partition_log::make_flush_due() noexcept {
  unflushed_since_ = no_timestamp;
  if (outstanding_)
    outstanding_->since = no_timestamp;
}

bool partition_log::has_expired_unflushed(timestamp_ms now) const noexcept {
  return options_.retention_ms >= 0 && tail_.unflushed_bytes() > 0
         && now - tail_[tail_.flushed_count()].facts.time() > options_.retention_ms;
}

/// A segment whose age is not known ages from now on.
void partition_log::date_segments(timestamp_ms now) noexcept {
  for (auto& segment : segments_)
    if (segment.appended_at == no_timestamp && (options_.retention_counts_from_write || !segment.has_max_timestamp()))
      segment.appended_at = now;
}

bool partition_log::flush_is_due(timestamp_ms now) const noexcept {
  // The next bypass write takes the backlog along. Back-to-back flushes would keep sending new batches to the journal.
  auto expects_bypass = prefers_bypass_ && tail_[tail_.size() - 1].data.size() >= options_.small_straight_bytes;
  expects_bypass |= is_cached_ && unhanded_bytes_ >= options_.cached_straight_bytes;
  return (!expects_bypass && tail_.unflushed_bytes() >= options_.flush_bytes) || unflushed_since_ == no_timestamp
         || now - unflushed_since_ >= options_.flush_ms;
}

bool partition_log::must_roll(const segment_info& segment, const batch_facts& next, std::size_t size) const noexcept {
  if (next.base < flushed_end_)
    return true;
  if (segment.size_bytes == 0)
    return false;
  // What compaction wrote stays as it is, even where a cut has made it the last one.
  if (segment.revision > 0 || segment.name() == sealed_ || segment.size_bytes + size > options_.segment_bytes)
    return true;
  if (segment.first_timestamp == no_timestamp) // of before a crash: nobody knows how old it is
    return next.time() != no_timestamp;
  return next.time() - segment.first_timestamp > options_.segment_ms - roll_jitter_ms(options_, name_, segment.base);
}

// Where the log starts within its first batch, that takes the place of whatever lay below.
void partition_log::begin_segment(flush_request& order, offset base) const {
  if (base < flushed_end_) {
    for (auto& segment : segments_)
      if (segment.name() != base)
        order.removed.push_back(segment.name());
    order.checkpoint.segments.clear();
  } else if (!segments_.empty()) {
    order.finished = finished_segment{segments_.back().name(), segments_.back().size_bytes};
  }
  order.checkpoint.segments.push_back({base, 0, no_timestamp, {}});
}

void partition_log::take_batch(flush_request& order, const tail_batch& batch, std::uint64_t& index_gap_bytes) const {
  auto& target = order.checkpoint.segments.back();
  auto& facts = batch.facts;
  if (target.size_bytes == 0 || index_gap_bytes >= options_.index_interval_bytes) {
    order.index.push_back({facts.base, target.size_bytes, target.max_timestamp.timestamp});
    index_gap_bytes = 0;
  }
  if (target.size_bytes == 0)
    target.first_timestamp = facts.time();
  if (facts.max_timestamp > target.max_timestamp.timestamp)
    target.max_timestamp = {facts.max_timestamp, facts.base};
  target.size_bytes += batch.data.size();
  index_gap_bytes += batch.data.size();
  order.size_bytes += batch.data.size();
  if (facts.end() > handed_end_)
    order.bypassed_bytes += batch.data.size();
  order.batches.push_back(batch.data);
}

flush_request partition_log::place_order(flush_request order, offset log_start, std::uint64_t index_gap_bytes,
                                         timestamp_ms now) {
  order.partition = name_;
  order.checkpoint.log_start = log_start;
  if (options_.reports_changes)
    order.changes = complete_with_changes(order.checkpoint);
  else
    complete_checkpoint(order.checkpoint);
  outstanding_ =
      outstanding_order{order.checkpoint.flushed_end, log_start, order.checkpoint.segments, index_gap_bytes, now};
  outstanding_->compacted = compacted_;
  outstanding_->was_whole = order.changes && !order.changes->from;
  outstanding_->removes = !order.removed.empty();
  return order;
}

// Epochs are kept as far back as the segments reach.
void partition_log::describe_log(partition_checkpoint& out) const {
  auto epochs = epochs_;
  if (!out.segments.empty())
    epochs.truncate_front(out.segments.front().base);
  for (auto& e : epochs.starts())
    if (e.start < out.flushed_end)
      out.epochs.push_back(e);
  out.settled = std::min(settled_end_, out.flushed_end);
  out.compacted = compacted_;
}

checkpoint_changes partition_log::complete_with_changes(partition_checkpoint& out) {
  describe_log(out);
  auto from = must_report_whole_ ? std::nullopt : std::optional{flushed_end_};
  must_report_whole_ = has_forgotten_producers_ = false;
  out.transactions = from ? transactions_.between(*from, out.flushed_end) : transactions_.as_of(out.flushed_end);
  out.transactions.forget_commits_below(out.settled);
  return {from, producers_.report_changes(from, out.flushed_end, out.settled), transactions_.first_abort()};
}

void partition_log::complete_checkpoint(partition_checkpoint& out) const {
  describe_log(out);
  out.producers = producers_.snapshot(out.flushed_end);
  for (auto& producer : out.producers)
    forget_old_batches(producer, out.settled);
  out.transactions = transactions_.as_of(out.flushed_end);
  out.transactions.forget_commits_below(out.settled);
}

bool partition_log::on_flushed(const result<flush_result>& done) {
  CHECK(outstanding_.has_value(), "an answer belongs to an order");
  auto order = std::move(*outstanding_);
  outstanding_.reset();
  flush_failed_ = !done;
  must_report_whole_ |= !done && order.was_whole;
  if (!done && order.replaced_end > offset{0})
    rest_from_compaction(order.compacted_at);
  if (!done)
    return false;
  CHECK(done->partition == name_ && done->flushed_end == order.end, "the answer belongs to the order");
  producers_.confirm_changes();
  segments_ = std::move(order.segments);
  segments_size_bytes_ = 0;
  for (auto& s : segments_)
    segments_size_bytes_ += s.size_bytes;
  index_gap_bytes_ = order.index_gap_bytes;
  flushed_end_ = order.end;
  for (auto i = tail_.find(handed_end_); i < tail_.size() && tail_[i].facts.end() <= flushed_end_; ++i)
    unhanded_bytes_ -= tail_[i].data.size();
  log_start_ = order.log_start;
  unflushed_since_ = order.since;
  if (!segments_.empty())
    epochs_.truncate_front(segments_.front().base);
  compacted_ = std::move(order.compacted);
  forget_transactions();
  tail_.mark_flushed(flushed_end_);
  tail_.drop_below(std::max(log_start_, order.replaced_end));
  return order.removes || order.replaced_end > offset{0};
}

std::optional<flush_request> partition_log::repeat_flushed() {
  if (flush_outstanding() || segments_.empty() || (may_be_cut_ && durable_end_ > flushed_end_))
    return std::nullopt;
  return order_checkpoint();
}

std::optional<flush_request> partition_log::store_settled() {
  auto settled = std::min(settled_end_, flushed_end_);
  if (flush_outstanding() || segments_.empty() || !may_be_cut_ || settled <= stored_settled_)
    return std::nullopt;
  stored_settled_ = settled;
  return order_checkpoint();
}

void partition_log::evict_producers(timestamp_ms now, std::int64_t idle_ms) {
  has_forgotten_producers_ |= producers_.expire(now, idle_ms, transactions_) > 0;
}

void partition_log::forget_producer(producer_id producer) {
  if (!producers_.contains(producer) || transactions_.find_open(producer))
    return;
  producers_.erase(producer);
  has_forgotten_producers_ = true;
}

std::optional<flush_request> partition_log::store_producers() {
  auto is_due = has_forgotten_producers_ && options_.reports_changes && tail_.unflushed_bytes() == 0;
  return is_due ? repeat_flushed() : std::nullopt;
}

flush_request partition_log::order_checkpoint() {
  flush_request order;
  order.checkpoint.segments = segments_;
  order.segment = segments_.back().name();
  order.position = segments_.back().size_bytes;
  order.checkpoint.flushed_end = flushed_end_;
  return place_order(std::move(order), log_start_, index_gap_bytes_, unflushed_since_);
}

std::optional<flush_request> partition_log::expire(timestamp_ms now, offset high_watermark) {
  date_segments(now);
  return flush_outstanding() ? std::nullopt : order_removal(removable(retention_of(options_), now, high_watermark));
}

void partition_log::seal_expired(timestamp_ms now) noexcept {
  if (!segments_.empty() && segments_.back().first_timestamp != no_timestamp
      && retention_limits{options_.retention_ms}.expires(segments_.back().first_timestamp, 0, 0, now))
    seal(segments_.back().name());
}

offset partition_log::retained_start(retention_limits limits, timestamp_ms now, offset high_watermark) const noexcept {
  auto start = std::max(log_start_, deletion_.before);
  auto count = removable_segments({segments_, flushed_end_, size_bytes(), start, high_watermark, limits, now});
  return count == 0 ? log_start_ : std::max(log_start_, segment_end(count - 1));
}

std::optional<flush_request> partition_log::next_deletion(offset high_watermark) {
  if (flush_outstanding())
    return std::nullopt;
  // Also if the log start stays: a follower, which applies no retention, may have flushed segments below it since.
  return order_removal(removable({}, no_timestamp, high_watermark));
}

std::optional<flush_request> partition_log::order_removal(std::size_t segments) {
  auto log_start = deletable_end();
  if (segments > 0)
    log_start = std::max(log_start, segment_end(segments - 1));
  if (segments == 0 && log_start == log_start_)
    return std::nullopt;
  flush_request order;
  order.moves_log_start = true;
  auto kept = segments_.begin() + static_cast<std::ptrdiff_t>(segments);
  for (auto it = segments_.begin(); it != kept; ++it)
    order.removed.push_back(it->name());
  auto& left = order.checkpoint.segments;
  left.assign(kept, segments_.end());
  auto index_gap = index_gap_bytes_;
  if (left.empty() && flushed_end_ > offset{0}) {
    // An empty segment says where the log ends, should the checkpoint ever be lost.
    left.push_back({flushed_end_, 0, no_timestamp, {}});
    index_gap = 0;
  }
  if (!left.empty()) {
    order.segment = left.back().name();
    order.position = left.back().size_bytes;
    order.creates_segment = order.position == 0;
  }
  order.checkpoint.flushed_end = flushed_end_;
  return place_order(std::move(order), log_start, index_gap, unflushed_since_);
}

std::size_t partition_log::removable(retention_limits limits, timestamp_ms now, offset limit) const noexcept {
  return removable_segments({segments_, flushed_end_, size_bytes(), deletable_end(), limit, limits, now});
}

} // namespace troupe::storage
