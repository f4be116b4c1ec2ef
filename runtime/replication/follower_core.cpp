#include "runtime/replication/follower_core.hpp"

#include "runtime/base/backoff.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <utility>

namespace troupe::replication {

using kind = follower_effect::kind;

follower_effects follower_core::begin(std::int64_t now_ms) {
  effects_.clear();
  go_on(now_ms);
  return effects_;
}

bool follower_core::awaits_disk() const {
  return (state_ == follower_state::storing || state_ == follower_state::waiting) && know_.durable_end < know_.log_end;
}

/// The next fetch, if it is time for one.
void follower_core::go_on(std::int64_t now_ms) {
  state_ = follower_state::waiting;
  // What a former life as a leader appended may be on its way to the disk.
  if (!know_.connected || know_.durable_end < know_.log_end)
    return;
  if (now_ms < held_until_ms_ || know_.discards_log) { // tick() discards: no other storage work follows it
    state_ = follower_state::resting;
    wake_at_ms_ = std::max(held_until_ms_, now_ms + 1);
    emit(kind::ask_again_at);
    return;
  }
  state_ = follower_state::fetching;
  is_reporting_ = false;
  ++round_;
  emit(kind::fetch);
  if (know_.repeat_ms > 0) {
    wake_at_ms_ = now_ms + know_.repeat_ms;
    emit(kind::ask_again_at);
  }
}

void follower_core::rest(std::int64_t now_ms) {
  state_ = follower_state::resting;
  pause_ms_ = next_backoff(pause_ms_, first_pause_ms, longest_pause_ms);
  // Up to a quarter more, so that not all partitions ask at the same time.
  wake_at_ms_ =
      now_ms + pause_ms_ + static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(pause_ms_) / 4));
  emit(kind::ask_again_at);
}

void follower_core::refuse(const char* complaint, std::int64_t now_ms) {
  complaint_ = complaint;
  emit(kind::refused_answer);
  rest(now_ms);
}

follower_effects follower_core::connected(bool is, std::int64_t now_ms) {
  effects_.clear();
  know_.connected = is;
  auto busy =
      state_ == follower_state::storing || state_ == follower_state::truncating || state_ == follower_state::stopped;
  if (!busy) {
    pause_ms_ = 0;
    go_on(now_ms);
  }
  return effects_;
}

follower_effects follower_core::durable(offset end, std::int64_t now_ms) {
  effects_.clear();
  auto before = know_.durable_end;
  know_.durable_end = std::max(know_.durable_end, std::min(end, know_.log_end));
  want_log_start();
  if (is_streaming() && know_.durable_end > before)
    emit(kind::fetch);
  auto waits = state_ == follower_state::storing || state_ == follower_state::waiting;
  if (waits && know_.durable_end == know_.log_end)
    go_on(now_ms);
  return effects_;
}

follower_effects follower_core::log_start_durable(offset at, std::int64_t now_ms) {
  effects_.clear();
  if (at <= know_.log_start || at > know_.log_end) // what it is of goes: the log begins anew elsewhere
    return effects_;
  know_.log_start = at;
  if (is_streaming())
    emit(kind::fetch);
  else if (state_ == follower_state::fetching)
    go_on(now_ms);
  else if (is_reporting_)
    report();
  return effects_;
}

void follower_core::report() {
  if (!awaits_disk() || !know_.connected || know_.discards_log)
    return;
  is_reporting_ = true;
  ++round_;
  emit(kind::fetch);
}

/// A diverged log cannot be truncated yet. What it has in common with the leader's can be deleted all the same.
void follower_core::take_report_answer(replica_records answer, epoch_end own) {
  using enum replica_code;
  if (answer.code == diverged) {
    auto common_end = own.epoch == answer.diverging.epoch ? std::min(own.end, answer.diverging.end) : offset{0};
    answer.high_watermark = std::min(answer.high_watermark, common_end);
  }
  if (answer.code == none || answer.code == marks || answer.code == diverged || answer.code == offset_out_of_range)
    take_marks(answer);
}

follower_effects follower_core::tick(std::int64_t now_ms) {
  effects_.clear();
  auto waits = state_ == follower_state::resting || (state_ == follower_state::fetching && know_.repeat_ms > 0);
  if (waits && now_ms >= wake_at_ms_ && know_.discards_log)
    discard_log();
  else if (waits && now_ms >= wake_at_ms_)
    go_on(now_ms);
  else if (waits)
    emit(kind::ask_again_at); // too early, by this clock
  return effects_;
}

follower_effects follower_core::release(std::int64_t until_ms, std::int64_t now_ms) {
  effects_.clear();
  auto was_held = held_until_ms_ > now_ms && state_ == follower_state::resting;
  held_until_ms_ = std::min(held_until_ms_, until_ms);
  if (was_held)
    go_on(now_ms);
  return effects_;
}

replica_fetch follower_core::fetch() const {
  auto mode = is_reporting_ ? fetch_mode::single : fetch_mode::stream;
  return {know_.partition,
          know_.epoch,
          round_,
          know_.self,
          know_.broker_epoch,
          know_.log_end,
          know_.last_epoch,
          know_.durable_end,
          know_.high_watermark,
          know_.log_start,
          is_streaming() ? fetch_mode::acknowledgement : mode};
}

bool follower_core::expects(const replica_records& answer) const {
  return state_ == follower_state::fetching && answer.epoch == know_.epoch && answer.round == round_;
}

follower_effects follower_core::unreadable(const replica_records& answer, std::int64_t now_ms) {
  effects_.clear();
  if (expects(answer))
    refuse("malformed batches", now_ms);
  return effects_;
}

follower_effects follower_core::answered(const replica_records& answer, std::span<const batch_extent> batches,
                                         epoch_end own, std::int64_t now_ms) {
  effects_.clear();
  if (answer.code == replica_code::ask_again) {
    auto waits = state_ == follower_state::fetching || state_ == follower_state::resting;
    if (waits && answer.epoch == know_.epoch)
      go_on(now_ms);
    if (answer.epoch == know_.epoch && answer.log_start > offset{0})
      report();
    return effects_;
  }
  if (is_reporting_ && awaits_disk() && answer.epoch == know_.epoch && answer.round == round_)
    take_report_answer(answer, own);
  if (!expects(answer))
    return effects_;
  switch (answer.code) {
  case replica_code::none:
    take_records(answer, batches, now_ms);
    break;
  case replica_code::marks:
    take_marks(answer);
    break;
  case replica_code::diverged:
    cut(answer, own, now_ms);
    break;
  case replica_code::offset_out_of_range:
    begin_anew(answer, now_ms);
    break;
  default:
    rest(now_ms);
  }
  return effects_;
}

void follower_core::take_records(const replica_records& answer, std::span<const batch_extent> batches,
                                 std::int64_t now_ms) {
  if (auto* fault = find_fault(batches)) {
    refuse(fault, now_ms);
    return;
  }
  pause_ms_ = 0;
  if (batches.empty()) {
    take_marks(answer);
    go_on(now_ms);
    return;
  }
  if (answer.continues)
    streamed_round_ = round_;
  else
    state_ = follower_state::storing;
  know_.log_end = batches.back().last + 1;
  know_.last_epoch = batches.back().epoch;
  emit(kind::append);
  take_marks(answer);
}

/// A sentence about the first batch that cannot follow; null: they all can. The first one of all may begin below the
/// start of the log, where that lies within it.
const char* follower_core::find_fault(std::span<const batch_extent> batches) const {
  auto end = know_.log_end;
  auto epoch = know_.last_epoch;
  if (end == know_.log_start && !batches.empty() && batches.front().last >= end)
    end = std::min(end, batches.front().base);
  for (auto& batch : batches) {
    if (batch.base < end || batch.last < batch.base)
      return "batches that start below the log end offset";
    if (batch.base > end)
      return "batches with an offset gap";
    if (batch.epoch < epoch || batch.epoch > know_.epoch)
      return "batches with a decreasing or future leader epoch";
    end = batch.last + 1;
    epoch = batch.epoch;
  }
  return nullptr;
}

void follower_core::take_marks(const replica_records& answer) {
  auto high_watermark = std::min(answer.high_watermark, know_.log_end);
  if (high_watermark > know_.high_watermark) {
    know_.high_watermark = high_watermark;
    emit(kind::high_watermark, high_watermark);
  }
  log_start_wanted_ = std::max(log_start_wanted_, answer.log_start);
  want_log_start();
}

/// Again with every answer, until it is durable: whoever was asked may have forgotten it.
void follower_core::want_log_start() {
  auto at = std::min(log_start_wanted_, know_.durable_end);
  if (at > know_.log_start)
    emit(kind::log_start, at);
}

/// Where the two logs part. The leader said up to where it has the newest epoch that both may have; below that, and
/// below the end of that epoch here, they are the same.
void follower_core::cut(const replica_records& answer, epoch_end own, std::int64_t now_ms) {
  auto theirs = answer.diverging;
  if (theirs.epoch == no_leader_epoch || theirs.end == no_offset || theirs.epoch > know_.last_epoch
      || own.epoch > theirs.epoch || answer.log_start < offset{0}) {
    refuse("an invalid diverging epoch", now_ms);
    return;
  }
  auto at = std::min(know_.log_start, theirs.end); // nothing here is as old as that epoch: nothing is common
  if (own.epoch == theirs.epoch)
    at = std::min(own.end, theirs.end);
  else if (own.epoch != no_leader_epoch)
    at = own.end;
  if (at < know_.log_start) {
    // After an unclean election. What has expired here was written anew there: a log that starts behind it would have
    // the others delete it, should it lead one day.
    emit(kind::loses_committed, at);
    order_cut(kind::begin_at, answer.log_start);
    return;
  }
  if (at >= know_.log_end) {
    refuse("a diverging offset at or beyond the log end offset", now_ms);
    return;
  }
  order_cut(kind::truncate, at);
}

/// The leader's log begins behind the end of this one; or this one is empty, and at another place than the leader's.
void follower_core::begin_anew(const replica_records& answer, std::int64_t now_ms) {
  auto empty = know_.last_epoch == no_leader_epoch;
  if (answer.log_start < offset{0} || answer.log_start == know_.log_end
      || (!empty && answer.log_start < know_.log_end)) {
    refuse("an out-of-range error for a valid offset", now_ms);
    return;
  }
  order_cut(kind::begin_at, answer.log_start);
}

void follower_core::order_cut(kind what, offset at) {
  state_ = follower_state::truncating;
  if (at < know_.high_watermark) {
    if (what == kind::truncate)
      emit(kind::loses_committed, at);
    know_.high_watermark = at;
    emit(kind::high_watermark, at);
  }
  if (what == kind::begin_at) {
    know_.log_start = at;
    know_.log_end = at;
  }
  emit(what, at);
}

void follower_core::discard_log() {
  know_.discards_log = false;
  state_ = follower_state::truncating;
  know_.high_watermark = know_.log_start;
  emit(kind::high_watermark, know_.log_start);
  emit(kind::discard, know_.log_start);
}

follower_effects follower_core::truncated(offset end, leader_epoch last_epoch, std::int64_t now_ms) {
  effects_.clear();
  if (state_ != follower_state::truncating)
    return effects_;
  CHECK(end <= know_.log_end, "truncation does not lengthen a log");
  know_.log_end = know_.durable_end = end;
  know_.last_epoch = last_epoch;
  know_.high_watermark = std::min(know_.high_watermark, end);
  if (know_.high_watermark < know_.log_start) { // it began anew: what lies below was committed once
    know_.high_watermark = know_.log_start;
    emit(kind::high_watermark, know_.log_start);
  }
  pause_ms_ = 0;
  go_on(now_ms);
  return effects_;
}

} // namespace troupe::replication
