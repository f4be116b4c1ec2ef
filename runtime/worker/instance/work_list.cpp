#include "runtime/worker/instance/work_list.hpp"

#include "runtime/worker/time/invariants.hpp"

#include <algorithm>

namespace troupe::worker {

using client::acknowledge_type;

void work_list::add(std::vector<client::acquired_record> records) {
  std::ranges::move(records, std::back_inserter(waiting_));
}

const client::acquired_record& work_list::begin(steady_instant now) {
  CHECK_INSTANCE(!current_ && has_waiting(), "a queue handles one acquired record at a time");
  began_ = now;
  current_ = std::move(waiting_.front());
  waiting_.pop_front();
  return *current_;
}

std::uint64_t work_list::end(acknowledge_type type, steady_instant now) {
  CHECK_INSTANCE(current_.has_value(), "only a record that has begun ends");
  ++calls_;
  busy_ms_ += now - began_;
  auto id = current_->id;
  handled_.emplace(id, verdict{*std::exchange(current_, {}), type});
  return id;
}

void work_list::failed(std::optional<acknowledge_type> type, std::string error) {
  has_failed_ = true;
  if (current_ && type)
    verdicts_.push_back({.input = std::move(*current_), .type = *type, .error = std::move(error)});
  else if (current_)
    waiting_.push_front(std::move(*current_));
  current_.reset();
}

void work_list::crashed() {
  const auto has_record = current_.has_value();
  failed(acknowledge_type::release);
  if (has_record)
    verdicts_.back().is_failed_run = false;
}

void work_list::output_failed(std::uint64_t id, bool is_blameless, const std::string& error) {
  for (auto& [key, one] : handled_) {
    if (key != id && id != all_handled)
      continue;
    if (is_blameless) {
      one.must_repeat = true;
    } else {
      one.type = acknowledge_type::release;
      one.error = error;
    }
  }
}

void work_list::repeat_handled() {
  for (auto& [id, one] : handled_)
    one.must_repeat = true;
  settle();
}

void work_list::release_surplus() {
  for (auto& one : std::exchange(waiting_, {}))
    if (batch_size_ > 1 && one.attempt() == 1)
      verdicts_.push_back({.input = std::move(one), .type = acknowledge_type::release, .is_failed_run = false});
    else
      waiting_.push_back(std::move(one));
}

bool work_list::drop_lost() {
  auto dropped = false;
  for (; has_waiting() && next_waiting().has_lost_lock(); dropped = true)
    waiting_.pop_front();
  return dropped;
}

void work_list::settle() {
  for (auto& [id, one] : std::exchange(handled_, {}))
    if (one.must_repeat && one.type != acknowledge_type::release)
      waiting_.push_back(std::move(one.input));
    else
      verdicts_.push_back(std::move(one));
}

std::int32_t work_list::next_batch_size() {
  auto fitting = calls_ * batch_ms_ / std::max<std::int64_t>(busy_ms_, 1);
  batch_size_ = has_failed_ ? 1 : std::clamp<std::int64_t>(std::min(fitting, 2 * calls_), 1, batch_max);
  calls_ = busy_ms_ = 0;
  has_failed_ = false;
  return static_cast<std::int32_t>(batch_size_);
}

} // namespace troupe::worker
