#include "runtime/worker/failures/crash_tracker.hpp"

#include "runtime/base/text.hpp"

#include <algorithm>

namespace troupe::worker {

namespace {

/// Unfinished starts before each further one is a trial.
constexpr std::int64_t starts_before_trial = 2;
constexpr const char* skipped_text = "skipped by `troupe actor skip`";

std::string times_text(std::int64_t count) { return count == 1 ? "once" : std::to_string(count) + " times"; }

std::string crash_text(const input_mark& record) {
  if (record.crashes == 0)
    return "the handler has crashed the process before";
  if (record.signal == 0)
    return "the process ended " + times_text(record.crashes) + " while the handler had this record";
  return "the handler crashed the process " + times_text(record.crashes) + " (signal " + std::to_string(record.signal)
         + ")";
}

void count_crash(input_mark& record, std::int64_t record_offset, int signal) {
  record.crashes = record.suspect == record_offset ? record.crashes + 1 : 1;
  record.suspect = record_offset;
  record.signal = signal;
}

void clear_suspect(input_mark& record) {
  record.suspect.reset();
  record.crashes = record.signal = 0;
}

void forget_below(input_mark& record, offset next) {
  if (record.suspect < next.value())
    clear_suspect(record);
  if (record.trying < next.value())
    record.trying.reset();
  std::erase_if(record.former_names, [next](const auto& name) { return name.second <= next.value(); });
  record.skip.erase(record.skip.begin(), record.skip.lower_bound(next.value()));
}

} // namespace

std::int64_t crash_tracker::attempts_allowed(bool is_certain) const {
  return is_certain ? policy_.max_attempts : std::max<std::int64_t>(policy_.max_attempts, 2);
}

void crash_tracker::load(const client::named_partition& input, const client::group_offset& commit) {
  auto found = parse_input_mark(commit.metadata);
  found.changelog.reset();
  if (const auto tried = std::exchange(found.trying, {}))
    count_crash(found, *tried, 0);
  if (found.epoch != policy_.epoch) {
    found.starts = found.faults > 0 ? starts_before_trial : std::min(found.starts, starts_before_trial);
    found.faults = found.crashes = 0;
  }
  starts_ = found_starts_ = std::max(found_starts_, found.starts);
  faults_ = std::max(faults_, found.faults);
  for (const auto& [call, crashes] : found.calls)
    calls_[call] = found.epoch == policy_.epoch ? crashes : 0;
  crashed_timer_ = std::max(crashed_timer_, static_cast<std::uint64_t>(found.timer));
  skipped_timer_ = std::max(skipped_timer_, static_cast<std::uint64_t>(found.skip_timer));
  forget_below(found, commit.next);
  records_[input] = std::move(found);
}

input_mark crash_tracker::mark(const client::named_partition& input, offset next) const {
  auto found = records_.find(input);
  auto mark = found == records_.end() ? input_mark{} : found->second;
  forget_below(mark, next);
  mark.starts = is_trying() ? 0 : starts_; // if the process ends now, that record explains it
  mark.faults = faults_;
  mark.timer = static_cast<std::int64_t>(crashed_timer());
  mark.skip_timer = static_cast<std::int64_t>(skipped_timer_);
  mark.calls = calls_;
  mark.unread = false;
  mark.renamed = 0;
  auto has_counts = mark.starts > 0 || has_faults() || mark.suspect || mark.trying;
  mark.epoch = has_counts ? policy_.epoch : 0;
  return mark;
}

void crash_tracker::committed(const client::offset_map& offsets) {
  for (auto& [input, record] : records_)
    if (auto position = offsets.find(input); position != offsets.end())
      forget_below(record, position->second.next);
}

// --- starts ---

crash_verdict crash_tracker::judge_start() const {
  using enum crash_verdict::kind;
  if (has_begun_ && !is_on_probation_)
    return {};
  if (!exhausted_call_.empty())
    return {refuse, "the task of call " + exhausted_call_ + " crashed the process " + times_text(attempts_allowed(true))
                        + "; fix the task, set dead_letter_topic, or run `troupe actor cancel` with that --id"};
  if (faults_ > 0 && !dead_timers().contains(crashed_timer_))
    return {faults_ >= attempts_allowed(true) ? refuse : certain_trial,
            "the handler crashed the process " + times_text(faults_) + " in start(), flush() or a timer"};
  if (!calls_.empty())
    return {certain_trial, "the task of an open call has crashed the process"};
  if (found_starts_ < starts_before_trial)
    return {};
  return {found_starts_ >= starts_before_trial + attempts_allowed(false) ? refuse : presumed_trial,
          "the process ended " + times_text(found_starts_) + " in a row soon after this instance started"};
}

void crash_tracker::begin_probation(client::partition_set inputs) {
  if (std::exchange(has_begun_, true))
    return;
  behind_ = std::move(inputs);
  ++starts_;
  is_on_probation_ = has_changed_ = true;
}

void crash_tracker::running_for(std::int64_t time_ms) {
  if (time_ms >= probation_ms || (behind_.empty() && !has_faults()))
    end_probation();
  if (time_ms >= fault_memory_ms && std::exchange(faults_, 0) > 0)
    has_changed_ = true;
}

std::optional<std::int64_t> crash_tracker::next_review_ms() const {
  if (is_on_probation_)
    return probation_ms;
  return faults_ > 0 ? std::optional{fault_memory_ms} : std::nullopt;
}

void crash_tracker::end_probation() {
  if (!std::exchange(is_on_probation_, false))
    return;
  starts_ = found_starts_ = 0;
  has_changed_ = true;
}

// --- records ---

crash_verdict crash_tracker::judge(const client::named_partition& input, std::int64_t record_offset) const {
  using enum crash_verdict::kind;
  crash_verdict verdict;
  if (is_on_probation_ && found_starts_ > 0) {
    verdict.is_alone = handled_ < careful_records;
    verdict.records_max = verdict.is_alone ? 1 : careful_records;
  }
  auto found = records_.find(input);
  if (found == records_.end())
    return verdict;
  const auto& record = found->second;
  auto is_suspect = record.suspect == record_offset;
  if (record.skip.contains(record_offset) || (is_suspect && is_exhausted(record) && policy_.has_dead_letters))
    return {.records_max = 1};
  if (is_suspect)
    return {is_exhausted(record) ? refuse
            : record.signal != 0 ? certain_trial
                                 : presumed_trial,
            crash_text(record), true, 1};
  if (record.suspect > record_offset)
    verdict.end_offset = *record.suspect;
  return verdict;
}

failed_records crash_tracker::dead_letters(const client::named_partition& input) const {
  failed_records dead;
  auto found = records_.find(input);
  if (found == records_.end())
    return dead;
  const auto& record = found->second;
  for (auto skipped : record.skip)
    dead[skipped] = {skipped == record.suspect ? record.crashes : 0, skipped_text, true};
  if (record.suspect && is_exhausted(record) && policy_.has_dead_letters)
    dead[*record.suspect] = {record.crashes, crash_text(record), true};
  return dead;
}

void crash_tracker::try_alone(const client::named_partition& input, std::int64_t record_offset) {
  records_[input].trying = record_offset;
  has_changed_ = true;
}

void crash_tracker::cancel_try() {
  for (auto& [input, record] : records_)
    record.trying.reset();
}

bool crash_tracker::is_trying() const {
  return std::ranges::any_of(records_, [](const auto& one) { return one.second.trying.has_value(); });
}

void crash_tracker::survived(std::uint64_t handled) {
  handled_ += handled;
  if (handled > 0) // an instance that makes progress never fails for its starts
    starts_ = std::min(starts_, starts_before_trial);
  for (auto& [input, record] : records_)
    if (record.trying) {
      if (std::exchange(record.trying, {}) == record.suspect)
        clear_suspect(record);
      has_changed_ = true;
    }
}

void crash_tracker::crashed(const std::optional<client::named_partition>& input, std::int64_t record_offset,
                            int signal) {
  cancel_try();
  starts_ = 0;
  if (input)
    count_crash(records_[*input], record_offset, signal);
  else if (blamed_call_ && (calls_.size() < crashed_calls_max || calls_.contains(*blamed_call_)))
    ++calls_[*blamed_call_];
  else
    ++faults_;
}

void crash_tracker::forgive() {
  starts_ = faults_ = 0;
  calls_.clear();
  for (auto& [input, record] : records_)
    record.crashes = 0;
  has_changed_ = true;
}

// --- durable calls ---

std::vector<std::size_t> crash_tracker::judge_calls(const std::vector<std::string_view>& open_ids) {
  std::vector<std::size_t> given_up;
  auto known = std::exchange(calls_, {});
  for (std::size_t i = 0; i < open_ids.size() && !known.empty(); ++i) {
    const auto kept = calls_.insert(known.extract(name_hash(open_ids[i])));
    if (!kept.inserted || kept.position->second < attempts_allowed(true))
      continue;
    if (policy_.has_dead_letters)
      given_up.push_back(i);
    else
      exhausted_call_ = printable(open_ids[i]);
  }
  return given_up;
}

// --- stored timers, windows and results ---

/// If the crashes go on before a dead letter is committed, the timer was not to blame, and the instance fails.
failed_timers crash_tracker::dead_timers() const {
  failed_timers dead;
  if (skipped_timer_ != 0)
    dead[skipped_timer_] = {0, skipped_text, true};
  if (crashed_timer_ != 0 && policy_.has_dead_letters && faults_ == attempts_allowed(true))
    dead[crashed_timer_] = {faults_, "the handler crashed the process " + times_text(faults_), true};
  return dead;
}

void crash_tracker::gave_up(std::uint64_t timer) {
  if (timer == skipped_timer_)
    skipped_timer_ = 0;
  if (timer == crashed_timer_)
    faults_ = 0;
}

} // namespace troupe::worker
