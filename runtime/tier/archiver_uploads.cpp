// The part of the archiver that writes the data objects, pages and manifest of a commit.
#include "runtime/tier/archiver.hpp"

namespace troupe::tier {

namespace {

using metadata::tier_kind;

constexpr std::int64_t urgent_pause_ms = 1'000;
constexpr std::size_t upload_read_bytes = 1 * limits::mib;
/// Well below the sequences that `tier attach` skips to stay above the last commits of another history.
constexpr std::uint64_t rewrite_pauses_max = 250;

/// Where an object that begins at `from` must end, so that retention removes its segments within `span_ms` of each
/// other. An object is removed whole, and a backlog of months would otherwise keep expired records for months.
offset end_by_age(const storage::partition_log& log, offset from, bool counts_from_write, std::int64_t span_ms) {
  auto start_at = [&](std::int64_t time_ms) {
    return log.retained_start({0, -1, counts_from_write}, timestamp_ms{time_ms}, log.flushed_end());
  };
  std::int64_t kept_ms = 0; // the last time at which a retention of 0 keeps `from`
  for (auto step_ms = std::int64_t{1} << 48; step_ms > 0; step_ms /= 2)
    if (start_at(kept_ms + step_ms) <= from)
      kept_ms += step_ms;
  const auto end = start_at(kept_ms + span_ms);
  return from < end && end < log.flushed_end() ? end : offset{INT64_MAX};
}

} // namespace

struct archiver::upload {
  manifest_draft draft;
  std::uint64_t previous = 0;
  std::uint64_t sequence = 0; ///< of its commit, and in the keys of its objects
  metadata::writer_token writer;
  bool wants_data = false;
  bool is_rewrite = false;
  offset commit_end{0}; ///< no commit ends below it
  offset limit{0};
  offset object_end{INT64_MAX}; ///< no read is limited to it, because it may lie behind a gap
  std::optional<object_builder> builder{};
  std::shared_ptr<void> memory{};
  std::size_t aborted_count = 0; ///< before the builder's first read

  std::size_t count_aborted(const storage::partition_log& log) const {
    return log.transactions().aborted().overlapping(draft.end(), limit).size();
  }
};

void archiver::note_upload() {
  if (std::exchange(may_leave_objects_, true))
    sweeper_.search_soon();
}

archiver::upload_ptr archiver::new_upload(bool with_data) {
  trim_at_ms_.reset();
  note_upload();
  auto work = std::make_shared<upload>(upload{
      {*manifest_, *state_, start_.folder}, state_->sequence, next_sequence(), state_->history.writer(), with_data});
  if (const auto* copies = borrower_.finished_batch(*state_)) {
    work->sequence = std::max(work->sequence, copies->sequence);
    for (const auto& [original, copy] : copies->replacements)
      work->draft.replace(original, copy);
  }
  // Compaction, here or on the replica that this one copied, may have removed a key in favour of any later record.
  if (state_->kind == tier_kind::backup && goal_.is_compacted)
    work->commit_end = goal_.stable_end;
  return work;
}

void archiver::begin_upload(bool with_data) {
  auto work = new_upload(with_data);
  work->is_rewrite = with_data && needs_rewrite();
  if (work->is_rewrite) {
    work->draft.restart(log_.log_start(), log_.compacted_end());
    work->commit_end = goal_.stable_end; // it replaces the old copy, so it must not end below that
    rewrite_at_ms_ = ports_.now_ms() + ports_.options.upload_interval_ms;
    // The commits of its pauses must stay below its sequence, or the sweeper would take its objects for orphans.
    auto objects = log_.size_above(log_.log_start()).estimated_bytes / ports_.options.object_bytes;
    auto pauses = std::min<std::uint64_t>(objects, rewrite_pauses_max);
    work->sequence = rewrite_sequence_ = std::max(work->sequence, work->previous + 1 + pauses);
  }
  urgent_at_ms_ = ports_.now_ms() + urgent_pause_ms;
  continue_upload(work);
}

// The old copy takes no records that compaction has passed: a restore relies on its manifest's compacted end.
bool archiver::should_pause(const upload& work) const {
  return work.is_rewrite && work.wants_data && work.previous == state_->sequence && work.previous + 1 < work.sequence
         && are_records_due() && is_ready_to_write() && is_backup_usable() && work.draft.end() < state_->end
         && std::max(log_.log_start(), log_.compacted_end()) <= state_->end;
}

void archiver::pause_rewrite(upload_ptr work) {
  paused_rewrite_ = std::move(work);
  may_leave_objects_ = false;
  auto extension = new_upload(true);
  extension->sequence = extension->previous + 1;
  continue_upload(extension);
}

void archiver::rebase_rewrite(const metadata::tier_state& extended) {
  paused_rewrite_->draft.rebase(*manifest_, manifest_key_);
  paused_rewrite_->previous = extended.sequence;
  paused_rewrite_->commit_end = std::max(paused_rewrite_->commit_end, extended.end);
}

void archiver::drop_outdated_rewrite() {
  if (paused_rewrite_ && (paused_rewrite_->previous != state_->sequence || !is_ready_to_write())) {
    paused_rewrite_.reset();
    may_leave_objects_ = true;
  }
}

void archiver::resume_rewrite() {
  note_upload();
  continue_upload(std::exchange(paused_rewrite_, nullptr));
}

object_id archiver::next_id(const upload& work) {
  return {work.sequence, start_.epoch, nonce_of(work.writer, random_.next())};
}

void archiver::continue_upload(const upload_ptr& work) {
  auto& draft = work->draft;
  const auto& options = ports_.options;
  if (work->previous != state_->sequence || goal_.kind != state_->kind)
    return;
  if (work->is_rewrite)
    rewritten_end_ = draft.end();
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
    if (state_->kind == tier_kind::backup && !goal_.is_compacted)
      work->object_end = end_by_age(log_, draft.end(), goal_.retention.counts_from_write, options.grace_ms());
    auto size_bytes = std::clamp<std::size_t>(log_.size_above(draft.end()).estimated_bytes, options.object_bytes / 16,
                                              options.object_bytes);
    partition_.reserve(size_bytes, pacer_.then<std::shared_ptr<void>>([this, work](std::shared_ptr<void> memory) {
      work->memory = std::move(memory);
      work->aborted_count = work->count_aborted(log_);
      work->builder.emplace(work->draft.end(), ports_.options.block_bytes());
      read_more(work);
    }));
  } else {
    auto key = object_key(start_.folder, next_id(*work), manifest_suffix);
    ports_.store.put(key, {encode_manifest(draft.content())}, pacer_.then<void>([this, work, key] {
      pacer_.clear();
      auto next = work->draft.state(key);
      next.sequence = work->sequence;
      if (work->previous == state_->sequence)
        propose(std::move(next), std::make_shared<const manifest>(work->draft.content()), work->draft.dropped());
    }));
  }
}

void archiver::read_more(const upload_ptr& work) {
  auto& builder = *work->builder;
  if (builder.end() < log_.log_start()) // deleted meanwhile, and so are the entries of their aborted transactions
    return;
  if (builder.end() >= std::min(work->limit, work->object_end) || builder.size_bytes() >= ports_.options.object_bytes) {
    // Otherwise compaction has forgotten a transaction whose records may have been read, and the upload starts again.
    if (work->count_aborted(log_) >= work->aborted_count)
      put_object(work);
    return;
  }
  auto max_bytes = std::min<std::size_t>(upload_read_bytes, ports_.options.object_bytes - builder.size_bytes());
  partition_.read(builder.end(), work->limit, max_bytes,
                  pacer_.then<std::vector<bytes>>([this, work](const std::vector<bytes>& slices) {
                    for (const auto& slice : slices) {
                      if (work->builder->end() >= work->object_end)
                        break;
                      work->builder->add(slice);
                      work->draft.follow_transactions(slice);
                    }
                    read_more(work);
                  }));
}

void archiver::put_object(const upload_ptr& work) {
  auto [entry, content, epochs] = std::move(*work->builder).finish(log_.transactions().aborted());
  work->builder.reset();
  work->draft.note_outcomes(entry.end, log_.transactions().aborted());
  entry.id = next_id(*work);
  entry.uploaded_at = ports_.clock.wall();
  auto done = pacer_.then<void>([this, work, entry = entry, epochs = std::move(epochs)] {
    ports_.board.uploaded_objects.add();
    ports_.board.uploaded_bytes.add(entry.data_bytes);
    work->memory.reset();
    work->draft.add(entry, epochs);
    work->wants_data =
        state_->kind == tier_kind::backup && entry.end < std::max(work->commit_end, log_.compacted_end());
    if (should_pause(*work))
      pause_rewrite(work);
    else
      continue_upload(work);
  });
  ports_.store.put(object_key(start_.folder, entry.id, data_suffix), std::move(content), std::move(done));
}

} // namespace troupe::tier
