#include "runtime/tier/archiver.hpp"

#include "runtime/tier/history.hpp"
#include "runtime/tier/source_manifest.hpp"

namespace troupe::tier {

namespace {

using metadata::tier_kind;
using metadata::tier_state;

constexpr std::int64_t commit_resend_ms = 1'000;
constexpr std::int64_t blocked_pause_ms = 500;
constexpr std::int64_t eager_pause_ms = 100;
constexpr std::int64_t watch_pause_max_ms = 60'000;
/// The rewrite of a smaller backup takes little more time than an ordinary upload.
constexpr std::size_t large_backup_objects = 4;

} // namespace

archiver::archiver(const tier_ports& ports, archiver_ports partition, const storage::partition_log& log,
                   archiver_start start)
    : ports_(ports), partition_(std::move(partition)), log_(log), start_(std::move(start)), random_(start_.seed),
      schedule_(ports.options.upload_interval_ms, ports.now_ms()), succession_(ports, state_, others_, start_.epoch),
      sweeper_(ports, others_, start_.name, start_.folder, start_.epoch),
      borrower_(ports, partition_.commit_borrowing, partition_.reserve, sweeper_, start_.name, start_.folder,
                start_.epoch, ~start_.seed) {}

void archiver::advance(const metadata::shared_tier_state& committed, const archiver_goal& goal) {
  requested_start_ = std::max(requested_start_, goal.start);
  note_start(committed->start);
  if (committed->kind == state_->kind && committed->end < state_->end)
    repaired_end_ = std::min(state_->end, log_.log_end());
  if (committed->manifest != state_->manifest && (!proposal_ || proposal_->state.manifest != committed->manifest)) {
    sweeper_.start_over();
    borrower_.start_over();
  }
  state_ = committed;
  goal_ = goal;
  goal_.is_eager |= state_->end < repaired_end_;
  sweeper_.set_owned_source(goal.owned_source);
  sweeper_.set_may_remove(goal.may_remove);
  settle_proposal();
  schedule_.observe(log_.log_end(), state_->end, ports_.now_ms()); // records behind an open transaction wait too
  if (state_->is_tiered())
    wanted_start_ = std::max(wanted_start_, goal.start);
  const store_standing cluster{goal.writer, goal.owns_store, goal.is_detached, goal.was_never_attached};
  if (auto next = proposal_ ? std::nullopt : succession_.advance(cluster, goal.is_leading))
    propose(std::move(*next));
  borrower_.advance(state_,
                    {.listed = known_manifest(), .may_write = is_ready_to_write(), .has_head = is_restorable()});
  if (!proposal_ && pacer_.may_begin())
    take_step();
  auto may_expire = goal.is_leading && !goal.is_detached;
  if (may_expire && known_manifest() && succession_.is_settled())
    apply_retention();
  else if (may_expire && !succession_.is_patient())
    apply_retention_without_store();
  if (may_sweep())
    sweeper_.advance(*state_, head_key(start_.folder, head_), manifest_);
  send_commit();
}

bool archiver::may_sweep() const {
  return goal_.owns_store && goal_.is_leading && succession_.is_settled() && known_manifest() && is_restorable();
}

std::int64_t archiver::due_ms() const {
  auto due_ms = std::min(sent_ ? resend_at_ms_ : INT64_MAX, may_sweep() ? sweeper_.due_ms() : INT64_MAX);
  due_ms = std::min(due_ms, borrower_.due_ms());
  if (proposal_ || !state_)
    return due_ms;
  auto now_ms = ports_.now_ms();
  due_ms = std::min({due_ms, succession_.due_ms(),
                     !goal_.is_leading && !has_tried_manifest() ? succession_.patient_until_ms() : INT64_MAX});
  if (!pacer_.may_begin())
    return std::min(due_ms, pacer_.earliest_ms(0));
  if (defers_trimming())
    due_ms = std::min(due_ms, *trim_at_ms_);
  if (!may_upload())
    return due_ms;
  if (goal_.is_eager)
    return std::min(due_ms, now_ms + eager_pause_ms);
  // An upload that is overdue waits for something else.
  return std::min(due_ms, schedule_.due_ms() > now_ms ? schedule_.due_ms() : now_ms + blocked_pause_ms);
}

bool archiver::has_tried_manifest() const {
  return known_manifest() || !succession_.is_patient() || !pacer_.problem().empty();
}

std::int64_t archiver::compaction_delay_end_ms() const {
  auto is_large = std::cmp_greater_equal(state_->size_bytes, large_backup_objects * ports_.options.object_bytes);
  return is_large ? schedule_.due_ms() + ports_.options.upload_interval_ms : 0;
}

partition_report archiver::report() const {
  partition_report report{.local_start = log_.log_start(), .stable_end = goal_.stable_end};
  if (may_upload() && log_.log_end() > state_->end) {
    report.pending_bytes = log_.size_above(state_->end).estimated_bytes;
    report.pending_since_ms = schedule_.since_ms();
  }
  report.remote_bytes = state_->size_bytes;
  report.problem = succession_.problem();
  if (report.problem.empty())
    report.problem = pacer_.problem().empty() ? sweeper_.problem() : pacer_.problem();
  borrower_.add_to(report);
  if (state_->kind == tier_kind::backup && is_restored()) // its copy is the first rewrite
    report.uncopied_bytes = log_.size_above(rewritten_end_).estimated_bytes;
  report.has_other_history = succession_.is_settled() && others_.has_records(goal_.writer);
  if (succession_.is_undecided())
    report.undecided = {start_.epoch, state_->sequence};
  report.is_unwritten = refuses_writes()
                        && (log_.last_record_epoch() < state_->history.unchecked_epoch || log_.log_end() <= state_->end)
                        && state_->last_epoch < state_->history.unchecked_epoch;
  if (state_->is_tiered() && known_manifest() && log_.log_start() <= state_->end) {
    report.gaps.emplace();
    for (const auto& one : parts_from(manifest_->parts, state_->start))
      if (is_gap_object(one))
        report.gaps->emplace_back(std::max(one.base, state_->start), one.end);
  }
  return report;
}

// --- commits ---

void archiver::propose(tier_state state, manifest_ptr content, std::vector<std::string> dropped) {
  proposal_ = proposal{std::move(state), state_->sequence, std::move(content), std::move(dropped)};
}

void archiver::settle_proposal() {
  // The controller refuses to disable tiering once the topic has enabled it again.
  if (proposal_ && proposal_->state.kind != state_->kind && proposal_->state.kind != goal_.kind)
    proposal_.reset();
  if (!proposal_ || state_->sequence == proposal_->previous)
    return;
  auto ended = std::move(*proposal_);
  proposal_.reset();
  if (!ended.content || ended.state.manifest != state_->manifest)
    return;
  manifest_ = std::move(ended.content);
  manifest_key_ = state_->manifest;
  is_manifest_lost_ = may_leave_objects_ = false;
  if (paused_rewrite_)
    rebase_rewrite(ended.state);
  for (auto& key : ended.dropped) {
    if (key.ends_with(page_suffix))
      sweeper_.search_soon();
    sweeper_.discard(std::move(key));
  }
}

void archiver::send_commit() {
  auto raises = state_->kind != tier_kind::none && wanted_start_ > state_->start;
  if (!proposal_ && !raises) {
    sent_.reset();
    return;
  }
  const std::pair content{proposal_ ? proposal_->state.sequence : 0, raises ? wanted_start_ : offset{0}};
  if (std::exchange(sent_, content) == content && ports_.now_ms() < resend_at_ms_)
    return;
  resend_at_ms_ = ports_.now_ms() + commit_resend_ms;
  partition_.commit({start_.name.topic, start_.name.partition, start_.epoch,
                     proposal_ ? std::optional{proposal_->state} : std::nullopt, proposal_ ? proposal_->previous : 0,
                     content.second, log_.epoch_at(content.second - 1)});
}

// --- planning ---

void archiver::take_step() {
  drop_outdated_rewrite();
  if (goal_.kind != state_->kind && goal_.is_leading && !refuses_writes() && !awaits_backup())
    change_kind();
  else if (!state_ || (!succession_.is_settled() && succession_.is_patient())) // the state may yet be replaced
    return;
  else if (!known_manifest() && (has_head() || !is_ready_to_write()))
    load_committed_manifest();
  else if (!is_ready_to_write())
    return;
  else if (!has_head())
    write_head();
  else if (paused_rewrite_)
    resume_rewrite();
  else if (sweeper_.awaited_sequence() > state_->sequence)
    skip_sequences();
  else if (!others_.empty() && ports_.now_ms() >= watch_at_ms_)
    watch_other_heads();
  else if (auto is_due = is_upload_due(); is_due || needs_trimming() || borrower_.finished_batch(*state_) != nullptr)
    begin_upload(is_due);
  else if (head_.start != state_->start && !defers_trimming())
    write_head();
  else
    pacer_.clear();
}

void archiver::skip_sequences() {
  auto next = *state_;
  next.sequence = sweeper_.awaited_sequence();
  propose(std::move(next));
}

// Retention drops an object for about every one that is uploaded. Its own manifest and head would double the requests.
void archiver::note_start(offset start) {
  if (!state_ || start <= state_->start)
    return;
  if (requested_start_ > state_->start || !known_manifest())
    trim_at_ms_.reset();
  else if (!trim_at_ms_)
    trim_at_ms_ = ports_.now_ms() + ports_.options.upload_interval_ms;
}

bool archiver::defers_trimming() const { return trim_at_ms_ && ports_.now_ms() < *trim_at_ms_; }

// This needs no store, and precedes every write to it: a deleted topic is purged only if it has a state.
void archiver::change_kind() {
  if (log_.is_deleting()) // the new state would bring those records back
    return;
  // A backup follows the log's start, so the log must first drop what the end of tiering has deleted.
  if (state_->kind == tier_kind::none && goal_.kind == tier_kind::backup && log_.log_start() < state_->start)
    return;
  wanted_start_ = offset{0};
  if (can_tier_backup()) {
    auto next = *state_;
    next.kind = tier_kind::tiered;
    next.sequence = next_sequence();
    next.raise_start(log_.log_start(), log_.epoch_at(log_.log_start() - 1));
    propose(std::move(next));
    return;
  }
  auto start = std::max(log_.log_start(), state_->kind == tier_kind::backup ? offset{0} : state_->start);
  propose({.kind = goal_.kind,
           .sequence = next_sequence(),
           .start = start,
           .end = start,
           .last_epoch = log_.epoch_at(start - 1),
           .manifest = state_->manifest,
           .history = succession_.next_history()});
}

bool archiver::is_tiering_backup() const {
  return state_->kind == tier_kind::backup && goal_.kind == tier_kind::tiered;
}

// Until the store has answered, the backup may be usable, and nothing could be uploaded in its place.
bool archiver::awaits_backup() const {
  return is_tiering_backup() && state_->has_records() && !(succession_.is_settled() && known_manifest());
}

// The objects of a log that was never compacted are those that tiering would upload again.
bool archiver::can_tier_backup() const {
  if (!is_tiering_backup() || !succession_.is_settled())
    return false;
  return known_manifest() && !needs_rewrite() && manifest_->compacted_end == offset{0}
         && state_->start <= log_.log_start() && log_.log_start() < state_->end;
}

// A claim changes nothing that a restore reads, so a start of the cluster writes no head. That lasts until the history
// is about to forget the old one. A head with an older start counts too, since it leads to the same manifest.
bool archiver::has_head() const {
  return is_restorable() && state_->sequence < head_.sequence + metadata::tier_history::writers_max / 2;
}

bool archiver::is_restorable() const {
  auto raised = head_;
  raised.start = std::max(raised.start, state_->start);
  return head_.sequence > 0 && has_same_content(std::move(raised), *state_);
}

void archiver::write_head() {
  if (const auto& key = others_.own_highest(); !has_sought_head_ && !key.empty()) {
    auto done = pacer_.then<tier_state>([this](tier_state found) {
      has_sought_head_ = true;
      head_ = std::move(found);
    });
    load_state(ports_.store, key, [done](result<tier_state> found) {
      done(!found && is_damage(found.error()) ? tier_state{} : std::move(found)); // it is written again
    });
    return;
  }
  has_sought_head_ = true;
  ports_.store.put(head_key(start_.folder, *state_), {encode_head(*state_)}, pacer_.then<void>([this, state = *state_] {
    if (auto old = head_key(start_.folder, head_); head_.sequence > 0 && old < head_key(start_.folder, state))
      sweeper_.discard(std::move(old));
    head_ = state;
  }));
}

// An operator may have removed them, which ends the warning and frees what only they needed.
void archiver::watch_other_heads() {
  watch_at_ms_ = ports_.now_ms() + std::min(ports_.options.grace_ms(), watch_pause_max_ms);
  others_.refresh(pacer_.then<void>([this, count = others_.size()] {
    if (others_.size() < count)
      sweeper_.search_soon();
  }));
}

void archiver::load_committed_manifest() {
  auto key = state_->manifest;
  auto adopt = [this, key](manifest loaded) {
    manifest_ = std::make_shared<const manifest>(std::move(loaded));
    manifest_key_ = key;
  };
  if (key.empty()) {
    adopt({});
    take_step();
    return;
  }
  load_manifest(ports_.store, key, [this, done = pacer_.then<manifest>(adopt)](result<manifest> loaded) {
    is_manifest_lost_ = !loaded && is_damage(loaded.error());
    const auto needs_source = state_->has_records() && (state_->is_tiered() || !continues(log_, *state_));
    if (!is_manifest_lost_)
      done(std::move(loaded));
    else if (is_restored() && needs_source)
      follow_source(done);
    else if (state_->is_tiered() && state_->has_records()) // which the log cannot supply again
      done(fail(loaded.error().code, loaded.error().detail + "; `troupe tier repair` lists the objects again"));
    else
      done(manifest{});
  });
}

// A source that is running removes each manifest soon after its next upload.
void archiver::follow_source(const objects::completion<manifest>& done) {
  load_source_manifest(ports_.store, *state_, [this, done](result<manifest> found) {
    // The part of a backup that is already loaded may have values whose tombstones the source has removed since.
    const auto is_partly_loaded = !state_->is_tiered() && log_.log_start() < log_.log_end();
    if (found && is_partly_loaded && log_.log_end() < found->compacted_end)
      found = fail(errc::not_found, "the source has compacted its backup while this partition was loading it");
    is_manifest_lost_ = !found;
    if (!found && is_damage(found.error()) && state_->is_tiered())
      found.error().detail += "; put it back, or run `troupe tier repair`";
    done(std::move(found));
  });
}

void archiver::apply_retention() {
  if (state_->kind == tier_kind::none || goal_.kind != state_->kind || proposal_)
    return;
  if (!state_->is_tiered())
    wanted_start_ = std::max(wanted_start_, std::min(log_.log_start(), goal_.stable_end));
  if (!is_retention_due_ || !state_->is_tiered())
    return;
  auto now = ports_.clock.expiry_wall();
  auto start = state_->start;
  if (state_->has_records())
    start = retained_start(*manifest_, start, goal_.retention, log_.size_above(state_->end).at_least_bytes, now);
  auto rest = parts_from(manifest_->parts, start);
  is_retention_due_ = state_->has_records() && !rest.empty() && rest.front().is_page;
  // Records that the log lacks above the tiered end have expired once later ones have.
  if (auto local = log_.retained_start(goal_.retention, now, goal_.stable_end);
      start == state_->end && (log_.log_start() <= start || local > log_.log_start()))
    start = std::max(start, local);
  wanted_start_ = std::max(wanted_start_, start);
}

// The state describes the objects as a whole, and the log may have all their records. A log that starts above the
// tiered end is left alone: the records between may be in a newer head.
void archiver::apply_retention_without_store() {
  if (!is_retention_due_ || !state_->is_tiered() || goal_.kind != state_->kind || proposal_ || is_manifest_lost_
      || !others_.empty() || log_.log_start() > state_->end)
    return;
  auto now = ports_.clock.expiry_wall();
  auto newest = std::max(state_->max_timestamp, state_->uploaded_at);
  auto has_expired = goal_.retention.expires(newest, 0, log_.size_above(state_->end).at_least_bytes, now);
  auto start = has_expired ? state_->end : state_->start;
  if (log_.log_start() <= start)
    wanted_start_ = std::max({wanted_start_, start, log_.retained_start(goal_.retention, now, goal_.stable_end)});
}

bool archiver::is_restored() const { return !state_->manifest.empty() && !state_->manifest.starts_with(start_.folder); }

bool archiver::is_backup_usable() const { return !is_restored() && !is_manifest_lost_ && continues(log_, *state_); }

bool archiver::needs_rewrite() const {
  auto has_removed_tombstones = [this] {
    return !manifest_->parts.empty() && manifest_->parts.front().uploaded_at < log_.recompacted_at();
  };
  return state_->kind == tier_kind::backup
         && (log_.compacted_end() > manifest_->compacted_end || !is_backup_usable() || has_removed_tombstones());
}

// A restored or adopted manifest is copied at once: its writer may remove it.
bool archiver::needs_trimming() const {
  if (needs_rewrite())
    return false;
  const auto& parts = manifest_->parts;
  auto kept = parts_from(parts, state_->has_records() ? state_->start : offset{INT64_MAX});
  return is_restored() || is_manifest_lost_ || (state_->history.is_adopted && !state_->manifest.empty())
         || (!kept.empty() && kept.front().is_page) || (kept.size() < parts.size() && !defers_trimming());
}

bool archiver::may_upload() const {
  return goal_.uploads && state_->kind != tier_kind::none && goal_.kind == state_->kind;
}

bool archiver::is_upload_due() const {
  auto now_ms = ports_.now_ms();
  if (!may_upload() || (state_->end < log_.log_start() && !needs_rewrite()))
    return false;
  auto is_pending = goal_.stable_end > state_->end;
  // A restored partition has no backup of its own yet, so a failed rewrite does not wait for the interval.
  const auto is_rewrite_due = now_ms >= rewrite_at_ms_ || is_restored() || are_records_due();
  if (needs_rewrite()) // a copy that ends below the compacted end would lack the keys whose records lie above it
    return goal_.stable_end >= std::max(log_.compacted_end(), std::min(state_->end, log_.log_end())) && is_rewrite_due;
  if (!is_pending || are_records_due())
    return is_pending;
  auto ready_bytes = log_.size_above(state_->end).estimated_bytes - log_.size_above(goal_.stable_end).estimated_bytes;
  if (!state_->is_tiered()) // compaction may yet remove most of what is ready
    return !goal_.is_compacted && ready_bytes >= ports_.options.object_bytes;
  return ready_bytes >= ports_.options.object_bytes || (goal_.is_urgent && now_ms >= urgent_at_ms_);
}

bool archiver::are_records_due() const {
  return goal_.stable_end > state_->end && (goal_.is_eager || ports_.now_ms() >= schedule_.due_ms());
}

} // namespace troupe::tier
