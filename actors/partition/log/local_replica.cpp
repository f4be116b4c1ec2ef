#include "actors/partition/log/local_replica.hpp"

#include "actors/partition/features/caching/cached_topics.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// Of each partition that this node does not lead.
constexpr std::uint64_t follower_cache_bytes = 4 * limits::mib;
/// What a batch in memory costs beyond its size: its entry in the tail, and the headers of its request and allocation.
constexpr std::uint64_t batch_overhead_bytes = 256;
/// Disk space is freed by whole segments.
constexpr std::uint64_t tiered_segment_max_bytes = 256 * limits::mib;
constexpr std::int64_t eviction_pause_ms = 600;

std::uint64_t unsigned_size(std::int64_t value) { return static_cast<std::uint64_t>(std::max<std::int64_t>(value, 0)); }

} // namespace

storage::log_options log_options_of(const metadata::topic_options& topic, storage::log_options options) {
  options.segment_bytes = unsigned_size(topic.segment_bytes);
  // What is written to is not compacted: a record that has to be soon enough needs a new segment behind it.
  options.segment_ms =
      topic.cleanup_compact ? std::min(topic.segment_ms, topic.max_compaction_lag_ms) : topic.segment_ms;
  options.segment_jitter_ms = topic.segment_jitter_ms;
  // Without "delete" in cleanup.policy nothing expires.
  options.retention_ms = topic.cleanup_delete ? topic.retention_ms : -1;
  options.retention_bytes = topic.cleanup_delete ? topic.retention_bytes : -1;
  if (topic.remote_storage) {
    options.retention_ms = topic.cleanup_delete ? topic.local_retention_ms : -1;
    options.retention_bytes = topic.cleanup_delete ? topic.local_retention_bytes : -1;
    auto local_bytes = options.retention_bytes < 0 ? UINT64_MAX : unsigned_size(options.retention_bytes);
    options.segment_bytes = std::min(options.segment_bytes,
                                     std::clamp<std::uint64_t>(local_bytes / 4, limits::mib, tiered_segment_max_bytes));
  }
  options.compacts = topic.cleanup_compact;
  options.dirty_ratio_min = topic.min_cleanable_dirty_ratio;
  options.compaction_lag_min_ms = topic.min_compaction_lag_ms;
  options.compaction_lag_max_ms = topic.max_compaction_lag_ms;
  options.delete_retention_ms = topic.delete_retention_ms;
  options.index_interval_bytes = unsigned_size(topic.index_interval_bytes);
  if (topic.producer_id_expiration_ms)
    options.producer_expiration_ms = *topic.producer_id_expiration_ms;
  return options;
}

// Acknowledged records must outlive the actor. Its successor starts when the journal has written them.
local_replica::~local_replica() {
  if (write_cache_)
    for (auto& order : log_->unhanded(accepted_end()))
      caf::anon_send(context_.environment.disk,
                     journal_append{context_.name, order.base, order.end, std::move(order.batch), {}});
  if (memory_)
    context_.environment.cache->leave(memory_);
}

void local_replica::open(storage::recovered_partition recovered) {
  auto settled = recovered.checkpoint.settled;
  auto begins_at = recovered.begins_at;
  log_.emplace(context_.name, log_options_of(context_.options, context_.environment.log), std::move(recovered));
  high_watermark_ = begins_at.value_or(std::clamp(settled, log_->log_start(), log_->log_end()));
  log_->settle(high_watermark_);
  is_new_ = log_->log_start() == log_->log_end();
  unflushed_.emplace(context_.environment.cache->unflushed(), context_.self->address());
  if (context_.environment.cached) // of an earlier actor, whose records are durable by now
    context_.environment.cached->release(context_.name);
  review_caching();
}

void local_replica::options_changed() {
  log_->options(log_options_of(context_.options, context_.environment.log));
  sync(); // the limits may be lower
  review_caching();
}

void local_replica::attach() {
  context_.counters->log_start.set(log_start().value());
  flush_until_ = log_->flushed_end();
  memory_ = context_.environment.cache->join(context_.self->address());
  touch();
  if (log_->unflushed_bytes() > 0)
    context_.self->send(context_.environment.disk, journal_member{context_.name, context_.self});
}

void local_replica::assignment_changed() {
  log_->may_be_cut(context_.is_replicated());
  if (std::ranges::count(context_.role.state.isr, context_.environment.self) > 0)
    is_new_ = false;
  if (!context_.is_replica()) // the leader no longer keeps anything for it
    source_ = metadata::no_leader;
}

bool local_replica::may_miss_markers() const {
  const auto& state = context_.role.state;
  auto is_among = [this](const auto& nodes) { return std::ranges::count(nodes, context_.environment.self) > 0; };
  return context_.expires_markers() && (is_new_ || is_among(state.adding)) && !is_among(state.isr)
         && !is_among(state.elr) && source_ != state.leader && log_->log_start() < log_->log_end();
}

// --- the whole log ---

offset local_replica::log_start() const {
  const auto& tier = context_.tier();
  if (tier.kind == metadata::tier_kind::none)
    return std::max(tier.start, log_->log_start());
  return tier.is_tiered() ? tier.start : log_->log_start();
}

storage::epoch_end local_replica::end_offset_for(leader_epoch epoch) const {
  auto found = knows_remote_epochs() && epoch < manifest_->epochs.back().epoch
                   ? storage::epoch_cache{manifest_->epochs}.end_offset_for(epoch, context_.tier().end)
                   : log_->end_offset_for(epoch);
  if (found.end != no_offset)
    found.end = std::max(found.end, log_start());
  return found;
}

leader_epoch local_replica::epoch_at(offset at) const {
  if (at < log_->log_start() && knows_remote_epochs())
    return storage::epoch_cache{manifest_->epochs}.epoch_at(at);
  return log_->epoch_at(at);
}

offset local_replica::removable_end() const {
  if (!context_.is_tiered())
    return high_watermark_;
  const auto& service = context_.environment.tier;
  auto is_uploaded = context_.tier().is_tiered() && service && service->resources->is_store_shared && !doubts_store_;
  return std::min(high_watermark_, is_uploaded ? context_.tier().end : log_start());
}

bool local_replica::evict_uploaded(offset end) {
  if (!context_.tier().is_tiered() || end > removable_end() || !delete_before(end))
    return false;
  delete_if_due();
  return true;
}

bool local_replica::awaits_upload_for_space() const {
  auto oldest = context_.is_disk_filling() ? log_->segment_at(log_->log_start()) : std::nullopt;
  return oldest && context_.tier().is_tiered() && oldest->end > context_.tier().end
         && oldest->size_bytes >= std::min<std::uint64_t>(limits::mib, log_->options().segment_bytes / 2);
}

void local_replica::follow_tier(bool leads) {
  if (!context_.role.state.tier)
    return;
  if (context_.is_disk_filling() && context_.now_ms() >= evict_at_ms_)
    if (auto oldest = log_->segment_at(log_->log_start()); oldest && evict_uploaded(oldest->end))
      evict_at_ms_ = context_.now_ms() + eviction_pause_ms;
  if (log_->segment_count() == 1 && awaits_upload_for_space()) // or steady writes would keep its end above the upload
    seal(log_->segments().front().name());
  if (log_start() > log_->log_start() && delete_before(std::min(log_start(), high_watermark_)) && !flush_failed_)
    delete_if_due();
  if (context_.tier().is_tiered() && std::exchange(tiered_end_, context_.tier().end) < context_.tier().end) {
    retention_ = retention_ == retention_check::idle ? retention_check::due : retention_;
    expire_if_due(leads);
  }
  publish_metrics();
}

// --- the journal and the flusher ---

void local_replica::append_exposed(bytes&& batch, const storage::batch_facts& facts, timestamp_ms now,
                                   std::optional<std::int64_t> exposed_ms) {
  context_.counters->appended_at_ms.set(now.value());
  if (caches()) {
    auto is_sync_due = write_cache_->add(facts, batch.size(), exposed_ms);
    log_->append_cached(std::move(batch), facts, now);
    if (is_sync_due)
      request_sync();
  } else {
    log_->append(std::move(batch), facts, now);
  }
  account_for_unflushed();
}

void local_replica::mark_durable(offset end) {
  log_->mark_durable(end);
  if (!write_cache_)
    return;
  write_cache_->synced(end);
  delete_if_due(); // it may have waited for this
  if (!caches() && write_cache_->window().empty())
    write_cache_.reset();
}

void local_replica::abandon_writes() {
  log_->forget_deletions();
  log_->abandon_writes();
  mark_durable(log_->log_end());
}

void local_replica::write_out() {
  while (auto order = log_->next_for_journal())
    context_.self->send(
        context_.environment.disk,
        journal_append{context_.name, order->base, order->end, std::move(order->batch), context_.self, order->flushed});
}

void local_replica::flush_if_due() {
  if (write_cache_ && unflushed_->must_flush()) {
    request_sync();
    write_out();
  }
  auto force = flush_until_ > log_->flushed_end() || unflushed_->must_flush();
  send_order(log_->next_flush(context_.wall(), force));
}

void local_replica::send_order(std::optional<storage::flush_request> order) {
  if (!order)
    return;
  ordered_deletion_ = order->moves_log_start;
  context_.self->send(context_.environment.flusher, flush_order{std::move(*order), context_.self});
}

void local_replica::flush(flush_now how) {
  if (how.spares_unsettled)
    log_->make_flush_due();
  else
    flush_until_ = log_->durable_end();
  flush_if_due();
  send_order(log_->repeat_flushed());
}

void local_replica::on_flushed(const flush_done& message) {
  flush_failed_ = !message.outcome;
  if (retention_ == retention_check::removing)
    retention_ = message.outcome ? retention_check::idle : retention_check::failed;
  if (log_->on_flushed(message.outcome)) // no file stays open that is to go
    context_.self->send(context_.environment.reader, partitions_forgotten{{context_.name}});
}

void local_replica::continue_flushing(bool last_succeeded, bool leads) {
  expire_if_due(leads); // also after a failed flush: it may free the space
  if (last_succeeded || !ordered_deletion_)
    delete_if_due();
  // After a failure the order is given again by housekeeping or when the journal asks, not at once: the disk is full.
  if (!last_succeeded)
    return send_order(log_->store_settled());
  replace_compacted();
  flush_if_due();
}

// --- write caching ---

offset local_replica::accepted_end() const {
  auto cached_end = write_cache_ ? write_cache_->window().accepted_end() : std::nullopt;
  return cached_end.value_or(log_->durable_end());
}

void local_replica::request_sync() {
  log_->request_sync();
  write_cache_->sync_requested();
}

void local_replica::sync() {
  if (!write_cache_ || write_cache_->window().empty())
    return;
  request_sync();
  write_out();
  if (log_->goes_straight())
    flush_if_due();
}

void local_replica::review_caching() {
  if (write_cache::acquire(context_)) {
    if (!write_cache_)
      write_cache_ = std::make_unique<write_cache>(context_, [this] { sync(); });
    write_cache_->open(*log_);
  } else if (write_cache_) {
    write_cache_->close();
    sync();
    if (write_cache_->window().empty())
      write_cache_.reset();
  }
}

// --- retention, deletion and compaction ---

result<void> local_replica::delete_before(offset before) {
  auto allowed = log_->delete_records_before(before, high_watermark_, accepted_end());
  if (allowed && before > log_->durable_end())
    sync();
  return allowed;
}

std::string_view local_replica::deletion_cause() const {
  if (context_.is_tiered())
    return log_start() > log_->log_start() ? "retention or DeleteRecords" : "they remain in the object store";
  if (retention_ == retention_check::removing)
    return "retention";
  if (context_.role.state.leader != context_.environment.self)
    return "the leader has deleted them";
  return context_.options.mirror_link.empty() ? "DeleteRecords" : "the link's source has deleted them";
}

void local_replica::schedule_housekeeping(const housekeep& message) {
  if (message.expire)
    log_->expire_producers(context_.wall());
  if (context_.options.remote_storage)
    log_->seal_expired(context_.wall());
  if (retention_ == retention_check::failed || (message.expire && retention_ != retention_check::flushing))
    retention_ = retention_check::due;
}

void local_replica::run_housekeeping(bool leads) {
  expire_if_due(leads);
  delete_if_due();
  compact_if_due();
  flush_if_due();
}

void local_replica::expire_if_due(bool leads) {
  auto is_due = retention_ == retention_check::due || retention_ == retention_check::flushing;
  // Followers go by the leader's log start; one whose disk is full hears of none before there is room.
  if (!is_due || log_->flush_outstanding() || (!leads && has_room()))
    return;
  auto now = context_.wall();
  if (retention_ == retention_check::due && log_->has_expired_unflushed(now)) {
    retention_ = retention_check::flushing;
    log_->make_flush_due();
    sync();
    flush_if_due();
    if (log_->flush_outstanding())
      return;
  }
  auto order = log_->expire(now, removable_end());
  retention_ = order ? retention_check::removing : retention_check::idle;
  send_order(std::move(order));
}

// Compaction: the log says what is due, the log cleaner does it, the flusher puts the new segments in their place.
// Nobody who writes or reads waits for any of it.
void local_replica::compact_if_due() {
  replace_compacted(); // after a failure
  auto now = context_.wall();
  auto order = log_->next_compaction(now, high_watermark(), replicated_end_);
  if (!order)
    return;
  if (context_.expires_markers() && context_.is_replicated())
    order->tombstones_needed_from = replicated_end_;
  if (auto manager = caf::actor_cast<compaction_sink>(context_.manager))
    context_.self->send(manager, compaction_wanted{std::move(*order), context_.self});
  else
    log_->compaction_failed(order->round, now);
}

void local_replica::on_compacted(segment_compacted& message) {
  auto now = context_.wall();
  if (message.segment) {
    if (auto end = message.segment->compacted_end; end != no_offset)
      context_.log_event(partition_event::compacted, fmt::format("compacted the log below offset {}", end.value()));
    log_->add_compacted(std::move(*message.segment), now);
    return;
  }
  log_->compaction_failed(message.round, now);
  // Retention may have removed the segment first. The supervisor logs a failure of the log cleaner itself.
  if (const auto& why = message.segment.error(); why != errc::not_found && why != errc::shutting_down)
    spdlog::warn("log_cleaner: failed to compact partition {}: {}", context_.label(), why.message());
}

// --- memory and metrics ---

std::uint64_t local_replica::cache_footprint() const {
  return log_->cached_bytes() + log_->tail().flushed_count() * batch_overhead_bytes;
}

void local_replica::evict(std::int64_t size_bytes) {
  auto kept = unsigned_size(static_cast<std::int64_t>(cache_footprint()) - size_bytes);
  while (cache_footprint() > kept)
    log_->evict(1); // one batch
}

void local_replica::account_for_unflushed() {
  const auto& tail = log_->tail();
  auto footprint = tail.unflushed_bytes() + (tail.size() - tail.flushed_count()) * batch_overhead_bytes;
  for (const auto& address : unflushed_->hold(static_cast<std::int64_t>(footprint), flush_failed_ || !has_room_))
    if (auto holder = caf::actor_cast<partition_internal>(address))
      context_.self->send(holder, flush_now{});
}

// Every partition pays into one account; when it is overdrawn, whoever was not used for longest gives back. A
// follower's cache is for consumers that go on here when the leader has died: memory that is used again costs less than
// fresh one.
void local_replica::account_for_memory(bool leads) {
  account_for_unflushed();
  if (!leads && cache_footprint() > follower_cache_bytes)
    evict(static_cast<std::int64_t>(cache_footprint() - follower_cache_bytes));
  for (auto& demand : context_.environment.cache->hold(*memory_, static_cast<std::int64_t>(cache_footprint())))
    if (auto from = caf::actor_cast<partition_internal>(demand.from))
      context_.self->send(from, give_back_memory{demand.size_bytes});
}

void local_replica::publish_metrics() const {
  auto& counters = *context_.counters;
  auto start = log_start().value();
  if (auto shown = counters.log_start.value(); start > shown)
    counters.expired_records.add_alone(static_cast<std::uint64_t>(start - shown));
  counters.log_start.set(start);
  counters.high_watermark.set(high_watermark().value());
  counters.last_stable.set(last_stable().value());
  counters.log_end.set(log_->log_end().value());
  counters.size_bytes.set(static_cast<std::int64_t>(log_->size_bytes()));
  counters.unflushed_bytes.set(static_cast<std::int64_t>(log_->unflushed_bytes()));
  counters.unsynced_bytes.set(write_cache_ ? write_cache_->window().accepted_bytes() : 0);
  counters.cached_bytes.set(static_cast<std::int64_t>(log_->cached_bytes()));
  counters.segments.set(static_cast<std::int64_t>(log_->segment_count()));
}

} // namespace troupe
