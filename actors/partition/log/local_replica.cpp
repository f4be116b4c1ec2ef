#include "actors/partition/log/local_replica.hpp"

#include "runtime/memory/producer_pool.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// Of the producer pool, and below its warning. No client writes to a reserved partition, so its producers go first.
constexpr double reserved_evict_from = 0.5;
/// Of each partition that this node does not lead.
constexpr std::uint64_t follower_cache_bytes = 4 * limits::mib;
/// What a batch in memory costs beyond its size: its entry in the tail, and the headers of its request and allocation.
constexpr std::uint64_t batch_overhead_bytes = 256;

} // namespace

local_replica::~local_replica() {
  if (memory_)
    context_.environment.cache->leave(memory_);
  if (pooled_producers_ > 0)
    context_.environment.producers->add(-pooled_producers_, -pooled_bytes_);
  for (const auto& [producer, user] : producer_users_)
    context_.environment.producers->release(user);
}

void local_replica::open(storage::recovered_partition recovered) {
  auto settled = recovered.checkpoint.settled;
  auto begins_at = recovered.begins_at;
  log_.emplace(context_.name, log_options_of(context_.options, context_.environment.log), std::move(recovered));
  high_watermark_ = begins_at.value_or(std::clamp(settled, log_->log_start(), log_->log_end()));
  log_->settle(high_watermark_);
  is_new_ = log_->log_start() == log_->log_end();
  account_for_producers();
  unflushed_.emplace(context_.environment.cache->unflushed(), context_.self->address());
}

void local_replica::options_changed() {
  log_->options(log_options_of(context_.options, context_.environment.log));
  sync(); // the limits may be lower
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

storage::epoch_end local_replica::end_offset_for(leader_epoch epoch) const {
  auto found = whole_ ? whole_->end_offset_for(epoch) : log_->end_offset_for(epoch);
  if (found.end != no_offset)
    found.end = std::max(found.end, log_start());
  return found;
}

// --- the journal and the flusher ---

void local_replica::append_exposed(bytes&& batch, const storage::batch_facts& facts, timestamp_ms now,
                                   std::optional<std::int64_t> exposed_ms) {
  context_.counters->appended_at_ms.set(now.value());
  if (defers_syncs()) {
    if (exposed_ms && !deferred_->keep(*log_, batch, facts))
      exposed_ms.reset();
    auto is_sync_due = deferred_->add(facts, batch.size(), exposed_ms);
    log_->append_cached(std::move(batch), facts, now);
    if (is_sync_due)
      request_sync();
  } else {
    log_->append(std::move(batch), facts, now);
  }
  account_for_unflushed();
  account_for_producers();
  if (pooled_producers_ > next_eviction_at_) // a replica that catches up adds them faster than housekeeping comes
    evict_producers();
}

void local_replica::mark_durable(offset end) {
  log_->mark_durable(end);
  if (!deferred_)
    return;
  deferred_->synced(end);
  delete_if_due(); // it may have waited for this
  if (!defers_syncs() && deferred_->window().empty())
    deferred_.reset();
}

void local_replica::abandon_writes() {
  log_->forget_deletions();
  log_->abandon_writes();
  mark_durable(log_->log_end());
}

void local_replica::start_over() {
  high_watermark_ = offset{0};
  log_->settle(high_watermark_);
  is_new_ = true;
}

void local_replica::write_out() {
  while (auto order = log_->next_for_journal())
    context_.self->send(
        context_.environment.disk,
        journal_append{context_.name, order->base, order->end, std::move(order->batch), context_.self, order->flushed});
}

void local_replica::flush_if_due() {
  if (deferred_ && unflushed_->must_flush()) {
    request_sync();
    write_out();
  }
  auto force = flush_until_ > log_->flushed_end() || unflushed_->must_flush();
  send_order(log_->next_flush(context_.latest_wall(), force)); // the clock that dates the appends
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

// --- deferred syncs ---

offset local_replica::accepted_end() const {
  auto cached_end = deferred_ ? deferred_->window().accepted_end() : std::nullopt;
  return cached_end ? std::min(*cached_end, deferred_->kept_end()) : log_->durable_end();
}

void local_replica::restore_deferred(std::vector<storage::tail_batch> batches) {
  for (auto& batch : batches) {
    deferred_->restore(batch, context_.now_ms());
    log_->append_cached(std::move(batch.data), batch.facts, context_.wall());
  }
  is_new_ = false;
  sync();
}

void local_replica::request_sync() {
  log_->request_sync();
  deferred_->sync_requested();
}

void local_replica::sync() {
  if (!deferred_ || deferred_->window().empty())
    return;
  request_sync();
  write_out();
  if (log_->goes_straight())
    flush_if_due();
}

void local_replica::stop_deferring() {
  if (!deferred_)
    return;
  deferred_->close();
  sync();
  if (deferred_->window().empty())
    deferred_.reset();
}

// --- retention, deletion and compaction ---

result<void> local_replica::delete_before(offset before) {
  auto allowed = log_->delete_records_before(before, high_watermark_, accepted_end());
  if (allowed && before > log_->durable_end())
    sync();
  return allowed;
}

bool local_replica::evict_copy(storage::eviction wanted) {
  if (!log_->evict_copy(wanted, high_watermark_, accepted_end()))
    return false;
  if (wanted.end > log_->durable_end())
    sync();
  delete_if_due();
  return true;
}

std::string_view local_replica::deletion_cause() const {
  if (whole_ && whole_->outlasts_local())
    return whole_->deletion_cause();
  if (retention_ == retention_check::removing)
    return "retention";
  if (context_.role.state.leader != context_.environment.self)
    return "the leader has deleted them";
  return deleter_;
}

void local_replica::schedule_housekeeping(const housekeep& message) {
  if (message.expire)
    expire_producers(decides_on_producers() ? log_->options().producer_expiration_ms : INT64_MAX);
  log_->pack_producers();
  evict_producers();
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
  send_order(log_->store_producers());
}

void local_replica::check_retention(bool leads) {
  if (retention_ == retention_check::idle)
    retention_ = retention_check::due;
  expire_if_due(leads);
}

void local_replica::expire_if_due(bool leads) {
  auto is_due = retention_ == retention_check::due || retention_ == retention_check::flushing;
  // Followers go by the leader's log start; one whose disk is full hears of none before there is room.
  if (!is_due || log_->flush_outstanding() || (!leads && has_room()))
    return;
  auto now = context_.expiry_wall();
  if (retention_ == retention_check::due && log_->has_expired_unflushed(now)) {
    retention_ = retention_check::flushing;
    log_->make_flush_due();
    sync();
    flush_if_due();
    if (log_->flush_outstanding())
      return;
  }
  // Records that stay in the whole log leave through evict_local(), which first checks their other copy.
  auto evicts = whole_ && whole_->outlasts_local();
  auto order = log_->expire(now, evicts ? std::min(whole_->start(), high_watermark_) : high_watermark_);
  retention_ = order ? retention_check::removing : retention_check::idle;
  send_order(std::move(order));
  const storage::retention_limits local{log_->options().retention_ms, log_->options().retention_bytes};
  if (auto end = evicts ? log_->retained_start(local, now, whole_->removable_end()) : no_offset;
      end > log_->log_start())
    whole_->evict_local(end);
}

// Compaction: the log says what is due, the log cleaner does it, the flusher puts the new segments in their place.
// Nobody who writes or reads waits for any of it.
void local_replica::compact_if_due() {
  replace_compacted(); // after a failure
  auto now = context_.expiry_wall();
  auto bounds = whole_ ? whole_->compactable() : whole_log::compaction_bounds{};
  if (has_room())
    send_order(log_->next_roll(now));
  auto awaits_replicas = context_.expires_markers() && context_.is_replicated();
  auto removable_end = awaits_replicas ? std::min(bounds.tombstones_end, replicated_end_) : bounds.tombstones_end;
  auto order = log_->next_compaction(now, std::min(high_watermark(), bounds.end), replicated_end_, removable_end);
  if (!order)
    return;
  order->tombstones_end = std::min(order->tombstones_end, bounds.tombstones_end);
  if (awaits_replicas)
    order->tombstones_needed_from = replicated_end_;
  if (auto manager = caf::actor_cast<compaction_sink>(context_.manager))
    context_.self->send(manager, compaction_wanted{std::move(*order), context_.self});
  else
    log_->compaction_failed(order->round, now);
}

void local_replica::on_compacted(segment_compacted& message) {
  if (message.segment) {
    if (auto end = message.segment->compacted_end; end != no_offset)
      context_.log_event(partition_event::compacted, fmt::format("compacted the log below offset {}", end.value()));
    log_->add_compacted(std::move(*message.segment), context_.latest_wall());
    return;
  }
  log_->compaction_failed(message.round, context_.expiry_wall());
  // Retention may have removed the segment first. The supervisor logs a failure of the log cleaner itself.
  if (const auto& why = message.segment.error(); why != errc::not_found && why != errc::shutting_down)
    spdlog::warn("log_cleaner: failed to compact partition {}: {}", context_.label(), why.message());
}

// --- memory and metrics ---

std::uint64_t local_replica::cache_footprint() const {
  return log_->cached_bytes() + log_->tail().flushed_count() * batch_overhead_bytes;
}

void local_replica::evict(std::int64_t size_bytes) {
  auto kept = std::max<std::int64_t>(static_cast<std::int64_t>(cache_footprint()) - size_bytes, 0);
  while (std::cmp_greater(cache_footprint(), kept))
    log_->evict(1); // one batch
}

void local_replica::account_for_unflushed() {
  const auto& tail = log_->tail();
  auto footprint = tail.unflushed_bytes() + (tail.size() - tail.flushed_count()) * batch_overhead_bytes;
  for (const auto& address : unflushed_->hold(static_cast<std::int64_t>(footprint), flush_failed_ || !has_room_))
    if (auto holder = caf::actor_cast<partition_internal>(address))
      context_.self->send(holder, flush_now{});
}

void local_replica::account_for_producers() {
  if (const auto& pool = context_.environment.producers) {
    auto count = std::ssize(log_->producers());
    auto size_bytes = static_cast<std::int64_t>(log_->producers().memory_bytes());
    pool->add(count - std::exchange(pooled_producers_, count), size_bytes - std::exchange(pooled_bytes_, size_bytes));
  }
}

void local_replica::attribute_producer(producer_id producer, std::uint64_t user) {
  producer_users_.emplace_back(producer, user);
  context_.environment.producers->hold(user);
}

void local_replica::release_forgotten_producers() {
  std::erase_if(producer_users_, [this](const auto& one) {
    auto is_forgotten = !log_->producers().contains(one.first);
    if (is_forgotten)
      context_.environment.producers->release(one.second);
    return is_forgotten;
  });
  producer_users_.shrink_to_fit();
  account_for_producers();
}

bool local_replica::decides_on_producers() const {
  return context_.role.state.leader == context_.environment.self || !context_.is_replica();
}

// Expiry gives recovered producers the time that it is called with, which is too early while the clocks disagree.
// So a pass that expires nothing first gives them the latest time.
std::size_t local_replica::expire_producers(std::int64_t idle_ms) {
  const auto latest = context_.latest_wall();
  const auto earliest = context_.expiry_wall();
  const auto before = log_->producers().size();
  if (latest > earliest)
    log_->evict_producers(latest, INT64_MAX);
  log_->evict_producers(earliest, idle_ms);
  const auto expired = before - log_->producers().size();
  producer_expiries_ += expired;
  if (expired > 0)
    release_forgotten_producers();
  return expired;
}

void local_replica::evict_producers() {
  auto idle_ms = std::exchange(idle_limit_ms_, INT64_MAX);
  if (const auto& pool = context_.environment.producers; pool && decides_on_producers()) {
    idle_ms = std::min(idle_ms, pool->idle_limit_ms().value_or(INT64_MAX));
    if (!context_.why_reserved().empty() && (idle_ms < INT64_MAX || pool->fill() >= reserved_evict_from))
      idle_ms = INT64_MIN;
    if (idle_ms < INT64_MAX)
      pool->evictions += expire_producers(idle_ms);
  }
  account_for_producers();
  next_eviction_at_ = pooled_producers_ + pooled_producers_ / 8;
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
  counters.unsynced_bytes.set(deferred_ ? deferred_->window().accepted_bytes() : 0);
  counters.cached_bytes.set(static_cast<std::int64_t>(log_->cached_bytes()));
  counters.segments.set(static_cast<std::int64_t>(log_->segment_count()));
}

} // namespace troupe
