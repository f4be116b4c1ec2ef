#include "runtime/tier/archiver.hpp"

#include "runtime/record/thin_batch.hpp"
#include "runtime/tier/catalog.hpp"

namespace troupe::tier {

namespace {

using metadata::tier_kind;
using metadata::tier_state;

constexpr std::int64_t commit_resend_ms = 1'000;
constexpr std::int64_t urgent_pause_ms = 1'000;
constexpr std::int64_t blocked_pause_ms = 500;
constexpr std::size_t upload_read_bytes = 1 * limits::mib;

bool is_lost(const error& why) { return why == errc::not_found || why == errc::corrupt; }

} // namespace

bool continues(const storage::partition_log& log, const tier_state& state) {
  auto own = log.epoch_at(state.end - 1);
  return log.log_end() >= state.end
         && (own == state.last_epoch || own == no_leader_epoch || state.last_epoch == no_leader_epoch);
}

struct archiver::upload {
  manifest_draft draft;
  std::uint64_t previous = 0;
  bool wants_data = false;
  offset commit_end{0}; ///< no commit ends below it
  offset limit{0};
  std::optional<object_builder> builder{};
  std::shared_ptr<void> memory{};
};

archiver::archiver(const tier_ports& ports, archiver_ports partition, const storage::partition_log& log,
                   archiver_start start)
    : ports_(ports), partition_(std::move(partition)), log_(log), start_(std::move(start)), random_(start_.seed),
      schedule_(ports.options.upload_interval_ms, ports.now_ms()), sweeper_(ports, start_.folder, start_.epoch) {}

void archiver::advance(const metadata::shared_tier_state& committed, const archiver_goal& goal) {
  state_ = committed;
  goal_ = goal;
  sweeper_.set_removes_restored(goal.removes_restored);
  settle_proposal();
  schedule_.observe(log_.log_end(), state_->end, ports_.now_ms()); // records behind an open transaction wait too
  if (state_->is_tiered())
    wanted_start_ = std::max(wanted_start_, goal.start);
  if (!proposal_ && pacer_.may_begin())
    take_step();
  if (known_manifest() && has_checked_heads_)
    apply_retention();
  if (known_manifest() && head_ == head_key(start_.folder, *state_))
    sweeper_.advance(*state_, manifest_);
  send_commit();
}

std::int64_t archiver::due_ms() const {
  auto due_ms = sent_ ? resend_at_ms_ : INT64_MAX;
  if (known_manifest() && head_ == head_key(start_.folder, *state_))
    due_ms = std::min(due_ms, sweeper_.due_ms());
  if (proposal_ || !state_)
    return due_ms;
  if (!pacer_.may_begin())
    return std::min(due_ms, pacer_.earliest_ms(0));
  if (!may_upload())
    return due_ms;
  auto now_ms = ports_.now_ms(); // an upload that is overdue waits for something else
  return std::min(due_ms, schedule_.due_ms() > now_ms ? schedule_.due_ms() : now_ms + blocked_pause_ms);
}

partition_report archiver::report() const {
  partition_report report{.local_start = log_.log_start(), .stable_end = goal_.stable_end};
  if (may_upload() && log_.log_end() > state_->end) {
    report.pending_bytes = log_.size_above(state_->end).estimated_bytes;
    report.pending_since_ms = schedule_.since_ms();
  }
  report.remote_bytes = state_->size_bytes;
  report.problem = pacer_.problem().empty() ? sweeper_.problem() : pacer_.problem();
  return report;
}

// --- commits ---

void archiver::propose(tier_state state, manifest_ptr content, std::vector<std::string> dropped) {
  proposal_ = proposal{std::move(state), state_->sequence, std::move(content), std::move(dropped)};
}

void archiver::settle_proposal() {
  if (!proposal_ || state_->sequence == proposal_->previous)
    return;
  auto ended = std::move(*proposal_);
  proposal_.reset();
  if (!ended.content || ended.state.manifest != state_->manifest)
    return;
  manifest_ = std::move(ended.content);
  manifest_key_ = state_->manifest;
  is_manifest_lost_ = may_leave_objects_ = false;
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
  if (goal_.kind != state_->kind)
    change_kind();
  else if (!state_ || goal_.is_held)
    return;
  else if (!has_checked_heads_)
    check_heads();
  else if (head_ != head_key(start_.folder, *state_))
    write_head();
  else if (!known_manifest())
    load_committed_manifest();
  else if (state_->is_tiered() && state_->has_records() && log_.log_start() > state_->end)
    bridge_gap();
  else if (auto is_due = is_upload_due(); is_due || needs_trimming())
    begin_upload(is_due);
  else
    pacer_.clear();
}

// This needs no store, and precedes every write to it: a deleted topic is purged only if it has a state.
void archiver::change_kind() {
  if (log_.is_deleting()) // the new state would bring those records back
    return;
  auto start = std::max(log_.log_start(), state_->kind == tier_kind::backup ? offset{0} : state_->start);
  wanted_start_ = offset{0};
  propose({.kind = goal_.kind,
           .sequence = state_->sequence + 1,
           .start = start,
           .end = start,
           .last_epoch = log_.epoch_at(start - 1),
           .manifest = state_->manifest});
}

// A head above the committed state shows that `troupe recover` has rebuilt the metadata from an older copy.
void archiver::check_heads() {
  auto done = pacer_.then<tier_state>([this](const tier_state& newest) {
    has_checked_heads_ = newest.sequence <= state_->sequence;
    if (has_checked_heads_)
      return;
    auto next = newest.kind == state_->kind && continues(log_, newest) ? newest : *state_;
    next.sequence = newest.sequence + 1;
    propose(std::move(next));
  });
  load_newest_head(ports_.store, start_.folder, [done](result<tier_state> newest) {
    done(!newest && newest.error() == errc::corrupt ? tier_state{} : std::move(newest)); // it is written again
  });
}

void archiver::write_head() {
  auto key = head_key(start_.folder, *state_);
  ports_.store.put(key, {encode_head(*state_)}, pacer_.then<void>([this, key] {
    if (!head_.empty())
      sweeper_.discard(head_);
    head_ = key;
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
    // Only a tiered partition has records that the log cannot supply again.
    is_manifest_lost_ = !loaded && is_lost(loaded.error()) && !(state_->is_tiered() && state_->has_records());
    done(is_manifest_lost_ ? manifest{} : std::move(loaded));
  });
}

void archiver::apply_retention() {
  if (state_->kind == tier_kind::none || goal_.kind != state_->kind || proposal_)
    return;
  if (!state_->is_tiered() || (log_.log_start() > state_->end && !state_->has_records()))
    wanted_start_ = std::max(wanted_start_, std::min(log_.log_start(), goal_.stable_end));
  if (!is_retention_due_ || !state_->is_tiered())
    return;
  auto now = ports_.clock.wall();
  auto start = state_->start;
  if (state_->has_records())
    start = retained_start(*manifest_, start, goal_.retention, log_.size_above(state_->end).at_least_bytes, now);
  auto rest = parts_from(manifest_->parts, start);
  is_retention_due_ = state_->has_records() && !rest.empty() && rest.front().is_page;
  if (start == state_->end)
    start = std::max(start, log_.retained_start(goal_.retention, now, goal_.stable_end));
  wanted_start_ = std::max(wanted_start_, start);
}

bool archiver::is_restored() const { return !state_->manifest.empty() && !state_->manifest.starts_with(start_.folder); }

bool archiver::needs_rewrite() const {
  return state_->kind == tier_kind::backup
         && (log_.compacted_end() > manifest_->compacted_end || is_restored() || is_manifest_lost_
             || !continues(log_, *state_));
}

// A restored partition copies its manifest at once: the source may remove it.
bool archiver::needs_trimming() const {
  if (needs_rewrite())
    return false;
  const auto& parts = manifest_->parts;
  return is_restored() || is_manifest_lost_
         || (!parts.empty() && (!state_->has_records() || parts.front().end <= state_->start || parts.front().is_page));
}

bool archiver::may_upload() const {
  return goal_.uploads && state_->kind != tier_kind::none && goal_.kind == state_->kind;
}

bool archiver::is_upload_due() const {
  auto now_ms = ports_.now_ms();
  if (!may_upload() || (state_->end < log_.log_start() && !needs_rewrite()))
    return false;
  auto is_pending = goal_.stable_end > state_->end;
  if (needs_rewrite()) // a copy that ends below the compacted end would lack the keys whose records lie above it
    return goal_.stable_end >= std::max(log_.compacted_end(), std::min(state_->end, log_.log_end()))
           && (now_ms >= rewrite_at_ms_ || (is_pending && now_ms >= schedule_.due_ms()));
  if (!is_pending || now_ms >= schedule_.due_ms())
    return is_pending;
  auto ready_bytes = log_.size_above(state_->end).estimated_bytes - log_.size_above(goal_.stable_end).estimated_bytes;
  return state_->is_tiered()
         && (ready_bytes >= ports_.options.object_bytes || (goal_.is_urgent && now_ms >= urgent_at_ms_));
}

// --- uploads ---

archiver::upload_ptr archiver::new_upload(bool with_data) {
  if (std::exchange(may_leave_objects_, true))
    sweeper_.search_soon();
  return std::make_shared<upload>(upload{{*manifest_, *state_, start_.folder}, state_->sequence, with_data});
}

// Retention ran on this replica before tiering began, or it has lost segments. Empty batches stand for what is gone,
// so that the older records in the store are not lost with it.
void archiver::bridge_gap() {
  auto work = new_upload(false);
  auto& builder = work->builder.emplace(state_->end, ports_.options.block_bytes());
  auto epoch = std::max({state_->last_epoch, log_.epoch_at(log_.log_start() - 1), leader_epoch{0}});
  while (builder.end() < log_.log_start())
    builder.add(record::empty_batch(builder.end(), std::min(log_.log_start(), builder.end() + INT32_MAX) - 1, epoch));
  put_object(work);
}

void archiver::begin_upload(bool with_data) {
  auto work = new_upload(with_data);
  // Compaction, here or on the replica that this one copied, may have removed a key in favour of any later record.
  if (state_->kind == tier_kind::backup)
    work->commit_end = goal_.stable_end;
  if (with_data && needs_rewrite()) {
    work->draft.restart(log_.log_start(), log_.compacted_end());
    rewrite_at_ms_ = ports_.now_ms() + ports_.options.upload_interval_ms;
  }
  urgent_at_ms_ = ports_.now_ms() + urgent_pause_ms;
  continue_upload(work);
}

object_id archiver::next_id(const upload& work) { return {work.previous + 1, start_.epoch, random_.next()}; }

void archiver::continue_upload(const upload_ptr& work) {
  auto& draft = work->draft;
  const auto& options = ports_.options;
  if (work->previous != state_->sequence || goal_.kind != state_->kind)
    return;
  if (const auto* page = draft.front_page()) {
    load_page(ports_.store, draft.content(), *page, pacer_.then<part_list>([this, work](const part_list& objects) {
      work->draft.unseal(objects);
      continue_upload(work);
    }));
  } else if (auto objects = draft.sealable(options.page_objects); !objects.empty()) {
    auto id = next_id(*work);
    ports_.store.put(object_key(start_.folder, id, page_suffix), {encode_page(objects)},
                     pacer_.then<void>([this, work, id] {
                       work->draft.seal(ports_.options.page_objects, id);
                       continue_upload(work);
                     }));
  } else if (work->wants_data && draft.end() < goal_.stable_end) {
    work->limit = goal_.stable_end;
    auto size_bytes = std::clamp<std::size_t>(log_.size_above(draft.end()).estimated_bytes, options.object_bytes / 16,
                                              options.object_bytes);
    partition_.reserve(size_bytes, pacer_.then<std::shared_ptr<void>>([this, work](std::shared_ptr<void> memory) {
      work->memory = std::move(memory);
      work->builder.emplace(work->draft.end(), ports_.options.block_bytes());
      read_more(work);
    }));
  } else {
    auto key = object_key(start_.folder, next_id(*work), manifest_suffix);
    ports_.store.put(key, {encode_manifest(draft.content())}, pacer_.then<void>([this, work, key] {
      pacer_.clear();
      if (work->previous == state_->sequence)
        propose(work->draft.state(key), std::make_shared<const manifest>(work->draft.content()), work->draft.dropped());
    }));
  }
}

void archiver::read_more(const upload_ptr& work) {
  auto& builder = *work->builder;
  if (builder.end() < log_.log_start()) // deleted meanwhile, and so are the entries of their aborted transactions
    return;
  if (builder.end() >= work->limit || builder.size_bytes() >= ports_.options.object_bytes) {
    put_object(work);
    return;
  }
  auto max_bytes = std::min<std::size_t>(upload_read_bytes, ports_.options.object_bytes - builder.size_bytes());
  partition_.read(builder.end(), work->limit, max_bytes,
                  pacer_.then<std::vector<bytes>>([this, work](const std::vector<bytes>& slices) {
                    for (const auto& slice : slices)
                      work->builder->add(slice);
                    read_more(work);
                  }));
}

void archiver::put_object(const upload_ptr& work) {
  auto [entry, content, epochs] = std::move(*work->builder).finish(log_.transactions().aborted());
  work->builder.reset();
  entry.id = next_id(*work);
  entry.uploaded_at = ports_.clock.wall();
  auto done = pacer_.then<void>([this, work, entry = entry, epochs = std::move(epochs)] {
    ports_.board.uploaded_objects.add();
    ports_.board.uploaded_bytes.add(entry.data_bytes);
    work->memory.reset();
    work->draft.add(entry, epochs);
    work->wants_data =
        state_->kind == tier_kind::backup && entry.end < std::max(work->commit_end, log_.compacted_end());
    continue_upload(work);
  });
  ports_.store.put(object_key(start_.folder, entry.id, data_suffix), std::move(content), std::move(done));
}

} // namespace troupe::tier
