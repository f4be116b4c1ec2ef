#include "runtime/share/share_partition.hpp"

#include "runtime/base/list_offset.hpp"
#include "runtime/share/run_table.hpp"

namespace troupe::share {

namespace {

constexpr std::int64_t retry_delay_ms = 50;
constexpr std::int64_t letter_retry_delay_ms = 1'000;
/// A member that finds no records causes a write this often, which reveals a reset of the offsets.
constexpr std::int64_t ownership_check_ms = 30'000;
constexpr std::int64_t read_min_bytes = 16 * 1024;
constexpr std::int64_t read_max_bytes = 8 * 1024 * 1024;
constexpr std::uint32_t letters_max_bytes = 256 * 1024;

std::int64_t bytes_from(offset from, std::span<const data_batch> batches) {
  std::int64_t size_bytes = 0;
  for (const auto& batch : batches)
    size_bytes += batch.end > from ? std::ssize(batch.data) : 0;
  return size_bytes;
}

bool asks_for_earliest(const fetch_budget& fetch, const metadata::share_config& config) {
  return fetch.starts_at_earliest || (fetch.defaults_to_earliest && !config.has_own_start);
}

} // namespace

void share_partition::configure(metadata::share_config config) {
  if (config.dead_letter_topic == origin_.topic) // the copies would circulate forever
    config.dead_letter_topic.clear();
  if (config.reads_committed != config_.reads_committed)
    is_watching_ = false;
  config_ = std::move(config);
}

// --- requests ---

void share_partition::ask(coordinator::ticket who, request what, coordinator::moment now) {
  now_ = now;
  if (what.closes || what.is_first) // the fetches of its old session have no reader
    for (auto& one : waiters_)
      if (one.what.member == what.member)
        one.what.fetch = nullptr;
  must_load_ = must_load_ || (what.resumes && owner_ == 0);
  starts_at_earliest_ = !window_ && (starts_at_earliest_ || (what.fetch && asks_for_earliest(*what.fetch, config_)));
  auto until_ms = now.ms + (what.fetch ? what.fetch->wait_ms : 0);
  auto needs_write = what.fetch && (what.is_first || !window_ || now.ms >= stored_ms_ + ownership_check_ms);
  auto& one = waiters_.emplace_back(waiter{who, std::move(what), issued_ + 1, now.ms, until_ms, needs_write});
  if (!one.what.acknowledgements.empty())
    acknowledge(one);
  if (one.what.closes && window_ && one.what.undoes_deliveries)
    window_->undo_deliveries(one.what.member);
  else if (one.what.closes && window_)
    window_->release(one.what.member, context());
  if (one.needs_write)
    require_write(one.write);
}

void share_partition::acknowledge(waiter& one) {
  const auto& all = one.what.acknowledgements;
  auto applied = window_ ? window_->acknowledge(one.what.member, all, context())
                         : fail(errc::invalid_record_state, "this leader has not delivered it");
  if (!applied) {
    one.reply.acknowledged = std::move(applied.error());
    return;
  }
  for (const auto& each : all)
    errors_.note(each);
  errors_.forget(offset{0}, window_->start());
  if (std::ranges::any_of(all, [](const auto& each) { return each.type != acknowledge_type::renew; }))
    one.needs_write = true;
}

void share_partition::stop_waiting(const fetch_budget* fetch, coordinator::moment now) {
  for (auto& one : waiters_)
    if (one.what.fetch.get() == fetch)
      one.until_ms = std::min(one.until_ms, now.ms);
}

void share_partition::fail_fetch(waiter& one, errc why) {
  one.reply.code = why;
  one.what.fetch = nullptr;
  one.needs_write = one.needs_write && window_;
}

void share_partition::fail_waiters(errc why) {
  for (auto& one : waiters_)
    fail_fetch(one, why);
}

// --- the stored state ---

void share_partition::updated(errc code, const coordinator::share_state& claimed, coordinator::moment now) {
  now_ = now;
  must_load_ = false;
  update_ = {false, code == errc::none ? 0 : now.ms + retry_delay_ms};
  if (code == errc::none && owner_ != 0) {
    stored_ = issued_;
    stored_ms_ = now.ms;
    snapshot_.reset();
  } else if (code == errc::none) {
    owner_ = claimed.owner;
    latest_ = no_offset;
    // Unreadable runs cause repeated deliveries rather than a stuck group.
    if (claimed.start >= offset{0})
      window_ = delivery_window::restore(claimed, context()).value_or(delivery_window{claimed.start});
    if (window_ && claimed.sequence > 0)
      window_->set_awaits_start(true);
  } else if (code == errc::fenced_state_epoch) {
    unload(errc::invalid_record_state);
  } else if (code == errc::fenced_leader_epoch || code == errc::group_not_found
             || code == errc::unknown_topic_or_partition) {
    auto why = code == errc::fenced_leader_epoch ? errc::not_leader : errc::unknown_topic_or_partition;
    unload(why);
    fail_waiters(why);
  } else {
    require_write(issued_ + 1);
  }
}

void share_partition::unload(errc why) {
  owner_ = 0;
  window_.reset();
  snapshot_.reset();
  short_log_end_ = no_offset;
  letters_.covered.clear();
  errors_ = {};
  require_write(issued_ + 1);
  for (auto& one : waiters_) {
    if (one.write > stored_ && !one.what.acknowledgements.empty())
      one.reply.acknowledged = {why, "the state of the share-partition was reset or has moved"};
    one.what.acknowledgements.clear();
    one.next.reset();
    one.write = issued_ + 1;
    one.needs_write = one.what.fetch != nullptr;
  }
}

void share_partition::looked_up(errc code, offset found, coordinator::moment now) {
  read_ = {false, code == errc::none ? 0 : now.ms + retry_delay_ms};
  if (code != errc::none)
    return;
  if (is_looking_up_age_ && latest_ == no_offset)
    latest_ = found;
  else
    window_.emplace(found == no_offset ? latest_ : found);
}

// --- records ---

void share_partition::was_read(const log_read& read, coordinator::moment now) {
  now_ = now;
  read_ = {};
  if (!window_ || read_from_ > window_->end())
    return;
  if (read.code == errc::io_error || read.code == errc::corrupt || read.code == errc::checksum_mismatch)
    return on_unreadable(read.code);
  if (read.code != errc::none && read.code != errc::offset_out_of_range) {
    read_.retry_ms = now.ms + retry_delay_ms;
    fail_waiters(read.code);
    return;
  }
  window_->lose(window_->start(), read.log_start);
  window_->set_awaits_start(window_->awaits_start() && read.high_watermark < window_->start());
  short_log_end_ = window_->awaits_start() ? read.high_watermark : no_offset;
  if (read.code == errc::offset_out_of_range && read_from_ > read.high_watermark && !window_->awaits_start())
    window_->truncate(read.high_watermark);
  readable_end_ = config_.reads_committed ? read.last_stable : read.high_watermark;
  if (read.is_committed && !config_.reads_committed && read.slices.empty()) // a replay's transaction is still open
    readable_end_ = std::min(readable_end_, read_from_);
  is_watching_ = read.code == errc::none && !read.has_more;
  const auto is_empty = read.slices.empty() && read_from_ >= read.log_start;
  if (is_empty && read_from_ < readable_end_) { // as while the records are being downloaded
    window_->defer(reading_, read_delay::pending, context());
    is_watching_ = false; // such a reply does not say whether the log will report new records
  } else if (is_empty && !is_watching_) {
    read_.retry_ms = now.ms + retry_delay_ms;
  }
  auto batches = admit_batches(*window_, read_from_, read, config_);
  if (auto dead = window_->next_dead(read_from_, context()); dead && dead->first >= readable_end_)
    copy_.retry_ms = now.ms + letter_retry_delay_ms; // a new leader's high watermark is still behind
  if (batches.empty())
    return;
  record_bytes_ = 1
                  + bytes_from(read_from_, batches)
                        / std::max<std::int64_t>(batches.back().end.value() - batches.front().first.value(), 1);
  deliver(batches, read.has_more || batches.back().end >= window_->limit(config_));
  if (!config_.dead_letter_topic.empty() && is_free(copy_))
    copy(batches);
}

/// Other records may still be readable, so only the fetches that have no others to acquire get the error.
void share_partition::on_unreadable(errc why) {
  window_->defer(reading_, read_delay::failed, context());
  if (reading_.state != record_state::available) // no fetch waits for a dead letter
    return;
  for (auto& one : waiters_)
    if (one.next && one.what.fetch && !window_->choose_next(known_log_end(), context(), one.what.fetch.get()))
      fail_fetch(one, why);
}

void share_partition::deliver(std::span<const data_batch> batches, bool has_more) {
  auto end = batches.back().end;
  for (auto& one : waiters_) {
    auto& fetch = one.what.fetch;
    if (!fetch || !one.next || one.write > stored_)
      continue;
    window_->resume(one.turn);
    auto next = window_->next_available(window_->start(), config_);
    if (!next || next->first >= end || next->first < batches.front().first)
      continue;
    if (fetch->min_bytes > 1 && !has_more && now_.ms < one.until_ms && next->first + fetch->records > end
        && bytes_from(next->first, batches) < fetch->min_bytes) {
      one.too_few_at = readable_end_;
      continue;
    }
    acquire_records(*window_, batches, one.what, context(), thinner_, one.reply);
    fetch = nullptr;
  }
  if (const auto next = window_->next_available(batches.front().first, config_); !next || next->first >= end)
    thinner_.clear();
}

void share_partition::copy(std::span<const data_batch> batches) {
  auto made = copy_dead_records(*window_, batches, origin_, copies_singly_ ? 0 : letters_max_bytes, now_.wall,
                                context(), errors_);
  letters_ = made.value_or(dead_letters{});
  out_.letters = std::exchange(letters_.batch, {});
  copy_.is_in_flight = true;
  if (out_.letters.empty())
    copied(made ? errc::none : made.error().code, now_);
}

bool share_partition::forget_errors_of_letters() {
  auto had_error = false;
  for (const auto& run : letters_.covered)
    had_error |= errors_.forget(run.first, run.end);
  return had_error;
}

void share_partition::copied(errc code, coordinator::moment now) {
  copy_ = {};
  if (code == errc::too_large && letters_.count > 1) {
    copies_singly_ = true;
  } else if (code == errc::too_large && forget_errors_of_letters()) {
    return; // the letter may fit without its error
  } else if (code != errc::none) {
    copy_.retry_ms = now.ms + letter_retry_delay_ms;
    out_.letter_error = code;
  } else {
    forget_errors_of_letters();
    out_.counts.dead_lettered += static_cast<std::uint64_t>(letters_.count);
    for (const auto& run : letters_.covered)
      window_->skip(run.first, std::min(run.end, window_->end()));
  }
}

// --- output ---

bool share_partition::is_free(const channel& one) {
  if (one.retry_ms > now_.ms)
    wake_at(one.retry_ms);
  return !one.is_in_flight && one.retry_ms <= now_.ms;
}

partition_output share_partition::poll(coordinator::moment now) {
  now_ = now;
  if (window_) {
    wake_at(window_->advance(context()));
    choose_turns();
  }
  for (auto at = waiters_.begin(); at != waiters_.end();)
    if (auto one = at++; is_done(*one)) {
      one->reply.lock_ms = config_.lock_ms;
      out_.replies.emplace_back(one->who, std::move(one->reply));
      waiters_.erase(one);
    }
  if (window_) {
    plan_read();
    plan_write();
  } else if (!waiters_.empty() || must_load_) {
    plan_start();
  }
  return std::exchange(out_, {});
}

/// Unless the log reports its growth, any record may exist.
offset share_partition::known_log_end() const { return is_watching_ ? readable_end_ : max_offset; }

void share_partition::choose_turns() {
  const auto usual = window_->choose_next(known_log_end(), context());
  const auto usual_turn = window_->turn();
  out_.is_drained = !usual;
  for (auto& one : waiters_) {
    const auto* fetch = one.what.fetch.get();
    one.next = usual;
    one.turn = usual_turn;
    if (usual && fetch && (fetch->order != retry_order::by_partition || fetch->skips_spent_since)) {
      one.next = window_->choose_next(known_log_end(), context(), fetch);
      one.turn = window_->turn();
    }
  }
}

bool share_partition::is_done(waiter& one) {
  auto awaits_write = one.needs_write && one.write > stored_;
  if (!awaits_write && (!one.what.fetch || one.what.fetch->records <= 0))
    return true;
  auto deadline_ms = one.until_ms;
  if (awaits_write)
    deadline_ms = one.arrived_ms + stall_max_ms;
  else if (one.next && now_.ms >= one.until_ms)
    deadline_ms += stall_max_ms;
  if (now_.ms < deadline_ms)
    wake_at(deadline_ms);
  else if (awaits_write && !one.what.acknowledgements.empty() && one.reply.acknowledged == errc::none)
    one.reply.acknowledged = {errc::timed_out, "the group coordinator has not stored the acknowledgements"};
  return now_.ms >= deadline_ms;
}

void share_partition::plan_start() {
  if (owner_ == 0 && is_free(update_)) {
    update_.is_in_flight = true;
    out_.update = {epoch_};
  } else if (owner_ != 0 && is_free(read_)) {
    read_.is_in_flight = true;
    // A fetch that arrived before the group's deletion was noticed has found the former window.
    starts_at_earliest_ = starts_at_earliest_ || std::ranges::any_of(waiters_, [this](const waiter& one) {
                            return one.what.fetch && asks_for_earliest(*one.what.fetch, config_);
                          });
    is_looking_up_age_ = config_.start_age_ms && !starts_at_earliest_;
    out_.lookup = config_.starts_at_earliest || starts_at_earliest_ ? list_offset::earliest : list_offset::latest;
    if (is_looking_up_age_ && latest_ != no_offset)
      out_.lookup = std::max<std::int64_t>(now_.wall.value() - *config_.start_age_ms, 0);
  }
}

/// How many bytes to read for the waiter now. One that is not yet confirmed gets its write instead.
std::int64_t share_partition::read_demand_of(const waiter& one) {
  const auto& fetch = one.what.fetch;
  if (!one.next || !fetch || (is_watching_ && one.too_few_at == readable_end_ && now_.ms < one.until_ms))
    return 0;
  if (one.write <= stored_) {
    const auto records = std::clamp<std::int64_t>(fetch->records, 1, config_.record_locks_max);
    return std::max(std::min<std::int64_t>(records * record_bytes_, fetch->size_bytes), fetch->min_bytes)
           + read_min_bytes;
  }
  if (one.next->first >= readable_end_)
    return 1; // only to learn where the log ends
  require_write(one.write);
  return 0;
}

/// Dead letters go first. Otherwise the read serves the oldest fetch, and those that want the same records.
void share_partition::plan_read() {
  std::optional<offset_run> next;
  std::int64_t demand_bytes = 0;
  for (const auto& one : waiters_) {
    const auto wanted_bytes = read_demand_of(one);
    if (wanted_bytes > 0 && (!next || next->first == one.next->first)) {
      next = one.next;
      demand_bytes += wanted_bytes;
    }
  }
  const auto dead = window_->choose_dead(context());
  const auto copies = dead && is_free(copy_);
  if ((!copies && !next) || !is_free(read_))
    return;
  read_.is_in_flight = true;
  reading_ = copies ? *dead : *next;
  read_from_ = !copies && short_log_end_ != no_offset ? short_log_end_ : reading_.first;
  out_.read = {read_from_,
               copies ? letters_max_bytes : static_cast<std::uint32_t>(std::min(demand_bytes, read_max_bytes)),
               config_.reads_committed || (window_->awaits_commit() && read_from_ == window_->end())};
}

void share_partition::plan_write() {
  if (window_->take_change())
    require_write(issued_ + 1);
  if (wanted_ <= issued_ || !is_free(update_))
    return;
  update_.is_in_flight = true;
  out_.update = {epoch_, owner_, ++issued_};
  if (auto snapshot = window_->take_snapshot())
    snapshot_ = std::move(snapshot);
  out_.update->snapshot = snapshot_;
  window_->store(*out_.update);
}

} // namespace troupe::share
