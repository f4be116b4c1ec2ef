#include "runtime/client/partition_reader.hpp"

#include "runtime/base/aligned_delay.hpp"
#include "runtime/base/list_offset.hpp"
#include "runtime/client/open_batches.hpp"
#include "runtime/record/batch_view.hpp"

#include <algorithm>
#include <utility>

namespace troupe::client {

namespace {

/// What does not pass by waiting.
bool is_final(errc code) {
  switch (code) {
  case errc::corrupt:
  case errc::checksum_mismatch:
  case errc::malformed:
  case errc::end_of_input:
  case errc::invalid_record:
  case errc::unsupported_compression:
  case errc::unsupported_version:
  case errc::too_large:
  case errc::wrong_format:
  case errc::permission_denied:
  case errc::invalid_request:
    return true;
  default:
    return false;
  }
}

offset first_of(const reader_item& item) {
  auto* batch = std::get_if<record_batch>(&item);
  return batch ? batch->first_offset() : std::get<partition_notice>(item).from;
}

/// Only the maximum kept it from being more.
bool ends_before(const partition_reader::fetch_answer& answer, offset end) {
  auto last = record::batch_view::parse(answer.batches.back().view());
  return last && last->next_offset() < end;
}

offset next_of(const reader_item& item) {
  auto* batch = std::get_if<record_batch>(&item);
  return batch ? batch->next_offset() : std::get<partition_notice>(item).next;
}

} // namespace

partition_reader::partition_reader(std::string topic, partition_id partition, start_point from,
                                   const consumer_options& options)
    : options_(&options), topic_(std::move(topic)), partition_(partition),
      pause_(options.retry_backoff_ms, options.retry_backoff_max_ms) {
  begin(from);
}

void partition_reader::begin(start_point from) {
  is_reset_ = false;
  told_end_ = false;
  handed_ = position_ = no_offset;
  last_epoch_ = no_leader_epoch;
  if (from.number < 0)
    return stop({errc::invalid_argument, "an offset or a time must not be negative"});
  switch (from.where) {
  case start_point::kind::beginning:
    return locate(list_offset::earliest);
  case start_point::kind::end:
    return locate(list_offset::latest);
  case start_point::kind::at_time:
    return locate(from.number);
  case start_point::kind::at_offset:
    handed_ = position_ = offset{from.number};
    last_epoch_ = from.last_epoch;
    state_ = state::reading;
  }
}

void partition_reader::locate(std::int64_t timestamp) {
  state_ = state::locating;
  wanted_timestamp_ = timestamp;
  end_before_search_.reset();
}

/// A search by time falls back on the end of the log. An end that was looked up after the search would skip the records
/// that were written in between.
bool partition_reader::needs_end_before_search() const noexcept {
  return wanted_timestamp_ >= 0 && !end_before_search_;
}

void partition_reader::seek(start_point to) {
  items_.clear();
  queued_bytes_ = 0;
  asked_ = question::none;
  patient_until_ms_.reset();
  calm();
  begin(to);
}

/// Whatever failed is over.
void partition_reader::calm() noexcept {
  retry_at_ms_.reset();
  damaged_at_ms_.reset();
  refusal_ = errc::none;
  pause_.reset();
}

void partition_reader::topic_changed() noexcept {
  asked_ = question::none;
  leader_epoch_ = last_epoch_ = no_leader_epoch;
  end_before_search_.reset();
  if (state_ == state::locating || state_ == state::stopped)
    return;
  is_reset_ = true;
  locate(list_offset::earliest);
}

void partition_reader::leader_changed(bool is_reachable, leader_epoch epoch) noexcept {
  is_reachable_ = is_reachable;
  leader_epoch_ = std::max(leader_epoch_, epoch); // who tells the metadata may be behind whoever told them before
  asked_ = question::none;
  place_.reset();
  calm();
  if (state_ == state::waiting)
    state_ = state::reading;
}

void partition_reader::replica_lost(std::int64_t now_ms) noexcept {
  if (!place_.leave(now_ms))
    return;
  if (asked_ == question::records)
    asked_ = question::none;
  if (state_ == state::waiting)
    state_ = state::reading;
}

// --- questions ---

partition_reader::question partition_reader::next_question(std::int64_t now_ms) const noexcept {
  if (!is_reachable_ || is_paused() || asked_ != question::none || (retry_at_ms_ && now_ms < *retry_at_ms_))
    return question::none;
  if (state_ == state::locating)
    return question::offset;
  auto enough = queued_bytes_ >= options_->max_partition_fetch_bytes;
  return state_ == state::reading && !enough ? question::records : question::none;
}

std::int64_t partition_reader::ask_offset(std::uint64_t number, std::int64_t now_ms) {
  asked_ = question::offset;
  number_ = number;
  asked_at_ms_ = now_ms;
  return needs_end_before_search() ? list_offset::latest : wanted_timestamp_;
}

partition_reader::fetch_plan partition_reader::ask_records(std::uint64_t number, std::int64_t now_ms) {
  asked_ = question::records;
  number_ = number;
  asked_at_ms_ = now_ms;
  if (!patient_until_ms_)
    patient_until_ms_ = now_ms + options_->fetch_max_wait_ms;
  auto wake_below = is_late(now_ms) ? 1 : options_->fetch_min_bytes;
  place_.expire(now_ms);
  // What a follower lacks as yet is no other history: only leaders are asked for that.
  return {position_,
          place_.replica() ? no_leader_epoch : last_epoch_,
          static_cast<std::uint32_t>(options_->max_partition_fetch_bytes),
          static_cast<std::uint32_t>(wake_below),
          place_.replica(),
          place_.says_rack()};
}

void partition_reader::woken(std::uint64_t number) noexcept {
  if (number != number_)
    return;
  if (state_ == state::waiting)
    state_ = state::reading;
  else if (refusal_ == errc::none) // the pause after an empty response: its records have come from the object store
    retry_at_ms_.reset();
}

std::optional<std::int64_t> partition_reader::due_at_ms() const noexcept {
  if (!is_reachable_ || is_paused())
    return std::nullopt;
  if (asked_ != question::none)
    return asked_at_ms_ + options_->request_timeout_ms;
  if (state_ == state::waiting)
    return has_a_little_ ? patient_until_ms_
                         : asked_at_ms_ + aligned_delay_ms(asked_at_ms_, options_->request_timeout_ms);
  return retry_at_ms_;
}

void partition_reader::expire(std::int64_t now_ms) {
  auto due = due_at_ms();
  if (!due || *due > now_ms)
    return;
  if (asked_ != question::none) {
    auto is_left = asked_ == question::records && place_.leave(now_ms);
    asked_ = question::none;
    if (!is_left)
      back_off(errc::timed_out, now_ms);
  } else if (state_ == state::waiting) {
    state_ = state::reading;
  } else {
    retry_at_ms_.reset();
  }
}

void partition_reader::back_off(errc why, std::int64_t now_ms) {
  retry_at_ms_ = now_ms + pause_.next_ms(why);
  refusal_ = why;
}

std::string_view partition_reader::hindrance() const noexcept {
  if (is_paused() || state_ == state::stopped)
    return {};
  if (!is_reachable_)
    return "its leader is not reachable";
  return refusal_ == errc::none ? std::string_view{} : sentence(refusal_);
}

// --- answers ---

void partition_reader::take(offset_answer answer, std::int64_t now_ms) {
  if (asked_ != question::offset || answer.number != number_)
    return;
  asked_ = question::none;
  if (answer.what.code != errc::none) {
    if (is_final(answer.what.code) && !may_be_repaired(answer.what.code, now_ms))
      stop(std::move(answer.what));
    else
      back_off(answer.what.code, now_ms);
    return;
  }
  if (answer.found == no_offset) {
    if (!end_before_search_)
      return back_off(errc::offset_not_available, now_ms);
    answer = *end_before_search_;
  } else if (needs_end_before_search()) {
    end_before_search_ = std::move(answer);
    return;
  }
  calm();
  last_epoch_ = answer.epoch;
  if (std::exchange(is_reset_, false)) {
    notice(partition_notice::kind::reset, position_, answer.found);
    told_end_ = false;
  } else {
    handed_ = answer.found;
  }
  position_ = answer.found;
  state_ = state::reading;
}

void partition_reader::take(fetch_answer answer, std::int64_t now_ms) {
  if (asked_ != question::records || answer.number != number_)
    return;
  asked_ = question::none;
  if (answer.what.code != errc::none && place_.leave(now_ms))
    return; // whatever it is, the leader knows better
  if (answer.what.code == errc::offset_out_of_range)
    return out_of_range(answer.what);
  if (is_final(answer.what.code) && !may_be_repaired(answer.what.code, now_ms))
    return stop(std::move(answer.what));
  if (!is_final(answer.what.code))
    damaged_at_ms_.reset();
  if (answer.what.code != errc::none)
    return back_off(answer.what.code, now_ms);
  calm();
  high_watermark_ = answer.high_watermark;
  if (answer.diverging_end != no_offset)
    return truncated(answer, now_ms);
  if (answer.nearest)
    return place_.move_to(*answer.nearest, now_ms);
  if (!answer.batches.empty()
      && (answer.size_bytes >= options_->fetch_min_bytes || is_late(now_ms) || ends_before(answer, high_watermark_)))
    return accept(std::move(answer), now_ms);
  if (answer.batches.empty() && position_ < high_watermark_)
    return back_off(errc::none, now_ms);
  state_ = state::waiting;
  has_a_little_ = !answer.batches.empty();
  if (!has_a_little_)
    tell_end();
}

void partition_reader::accept(fetch_answer answer, std::int64_t now_ms) {
  patient_until_ms_.reset();
  auto opened = open_batches(topic_, partition_, position_, std::move(answer.batches), options_->check_crcs,
                             std::move(answer.aborted));
  auto before = position_;
  for (auto& batch : opened.batches) {
    last_epoch_ = batch.last_epoch();
    if (batch.first_offset() > position_)
      notice(partition_notice::kind::gap, position_, batch.first_offset());
    position_ = batch.next_offset();
    told_end_ = false;
    if (batch.empty())
      continue;
    queued_bytes_ += batch.size_bytes();
    items_.emplace_back(std::move(batch));
  }
  if (opened.why.code != errc::none && !place_.leave(now_ms))
    return stop(std::move(opened.why), opened.behind_it);
  if (position_ == before)
    back_off(errc::none, now_ms); // nothing of what was asked for
}

/// Another history begins in the log before the offset that was asked for. What was not handed out yet of the old one
/// is dropped in silence: nobody has seen it.
void partition_reader::truncated(const fetch_answer& answer, std::int64_t now_ms) {
  auto is_older = answer.diverging_epoch < last_epoch_;
  last_epoch_ = answer.diverging_epoch;
  if (answer.diverging_end >= position_) {
    // An epoch that got no records is not remembered. What is there lies before it.
    if (!is_older)
      back_off(errc::invalid_request, now_ms);
    return;
  }
  position_ = answer.diverging_end;
  drop_items_from(position_);
  auto lost_end = handed_;
  if (!items_.empty())
    lost_end = next_of(items_.back());
  if (lost_end <= position_)
    return;
  notice(partition_notice::kind::truncated, lost_end, position_);
  if (options_->auto_offset_reset == offset_reset::none)
    stop({errc::offset_out_of_range, "records that were read have been lost: the log was truncated"});
}

void partition_reader::drop_items_from(offset end) {
  told_end_ = false;
  while (!items_.empty() && first_of(items_.back()) >= end) {
    if (auto* batch = std::get_if<record_batch>(&items_.back()))
      queued_bytes_ -= batch->size_bytes();
    items_.pop_back();
  }
}

bool partition_reader::drop_ahead() {
  auto is_notice = [](auto& item) { return std::holds_alternative<partition_notice>(item); };
  if (items_.empty() || state_ == state::locating || std::any_of(items_.begin(), items_.end(), is_notice))
    return false;
  position_ = handed_;
  last_epoch_ = std::get<record_batch>(items_.front()).last_epoch(); // or an earlier one, which ends no later
  drop_items_from(position_);
  asked_ = question::none;
  state_ = state::reading;
  return true;
}

void partition_reader::out_of_range(const error& why) {
  if (options_->auto_offset_reset == offset_reset::none)
    return stop(why);
  is_reset_ = true;
  locate(options_->auto_offset_reset == offset_reset::earliest ? list_offset::earliest : list_offset::latest);
}

void partition_reader::stop(error why, offset behind_it) {
  state_ = state::stopped;
  notice(partition_notice::kind::stopped, position_, behind_it, std::move(why));
}

/// A log that has rotted takes what it lacks from another replica, within seconds.
bool partition_reader::may_be_repaired(errc code, std::int64_t now_ms) noexcept {
  if (code != errc::corrupt)
    return false;
  if (!damaged_at_ms_)
    damaged_at_ms_ = now_ms;
  return now_ms < *damaged_at_ms_ + options_->request_timeout_ms;
}

void partition_reader::tell_end() {
  if (std::exchange(told_end_, true))
    return;
  auto* last = items_.empty() ? nullptr : std::get_if<partition_notice>(&items_.back());
  if (last && last->what == partition_notice::kind::end_of_partition) // only markers or aborted records came since
    items_.pop_back();
  notice(partition_notice::kind::end_of_partition, position_, position_);
}

void partition_reader::notice(partition_notice::kind what, offset from, offset next, error why) {
  items_.emplace_back(partition_notice{what, topic_, partition_, from, next, std::move(why), last_epoch_});
}

reader_item partition_reader::take_item() {
  auto item = std::move(items_.front());
  items_.pop_front();
  if (auto* batch = std::get_if<record_batch>(&item)) {
    queued_bytes_ -= batch->size_bytes();
    handed_ = batch->next_offset();
  } else if (auto& said = std::get<partition_notice>(item);
             said.next != no_offset && said.what != partition_notice::kind::stopped) {
    handed_ = said.next;
  }
  return item;
}

} // namespace troupe::client
