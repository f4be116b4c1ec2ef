#include "runtime/storage/scan/log_verifier.hpp"

#include "runtime/base/backoff.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

constexpr std::size_t recheck_step_bytes = 1 * limits::mib;

} // namespace

void log_verifier::suspect(offset from, offset end) {
  for (auto& [first, range] : corrupt_)
    if (range.from < end && range.end > from) {
      range.backoff_ms = backoff_min_ms;
      return;
    }
  if (wanted_.size() < ranges_max)
    want(from, {end, true});
}

void log_verifier::recheck(offset from, offset end) { want(from, {end, false}); }

void log_verifier::want(offset from, wanted_check check) {
  auto& known = wanted_.try_emplace(from, check).first->second;
  known = {std::max(known.end, check.end), known.stops_at_damage && check.stops_at_damage};
}

void log_verifier::scan(const scan_range& step) {
  step_ = step;
  if (step.end == no_offset) // or a partition that grows faster than the scan would never end
    step_->end = log_.flushed_end();
  answers_step_ = false;
}

void log_verifier::retry_soon() {
  for (auto& [first, range] : corrupt_)
    range.backoff_ms = backoff_min_ms;
}

void log_verifier::invalidate() {
  is_stale_ = true;
  resume_.reset();
}

bool log_verifier::has_segment(segment_name name, offset at) const {
  auto segment = log_.segment_at(at);
  return segment && segment->name() == name;
}

bool log_verifier::holds(const segment_rot& range) const {
  return !log_.is_removing() && range.end > log_.log_start() && has_segment(range.segment, range.end - 1);
}

void log_verifier::forget_removed() {
  std::erase_if(corrupt_, [this](const auto& entry) {
    auto& range = entry.second;
    return range.end <= log_.log_start() || !has_segment(range.segment, range.end - 1);
  });
  if (index_ && !has_segment(index_->segment.name(), index_->segment.base))
    index_.reset();
}

std::optional<segment_check> log_verifier::next(std::int64_t now_ms) {
  if (in_flight_ || log_.is_removing())
    return std::nullopt;
  forget_removed();
  if (wanted_.empty())
    for (auto& [first, range] : corrupt_)
      if (now_ms >= range.checked_ms + range.backoff_ms)
        want(range.from, {range.end, true});
  is_stale_ = answers_step_ = false;
  auto chosen = choose();
  in_flight_ = chosen;
  return chosen;
}

/// A step goes first: it comes at the scan's pace, so it cannot starve the rest.
std::optional<segment_check> log_verifier::choose() {
  if (step_) {
    answers_step_ = true;
    if (step_->max_bytes == 0)
      return segment_check{log_.name(), segment_check::kind::files, log_.segments()};
    return check_from(step_->from, step_->max_bytes);
  }
  if (index_)
    return segment_check{log_.name(), segment_check::kind::index, {*log_.segment_at(index_->segment.base)}};
  while (!wanted_.empty()) {
    auto [from, check] = *wanted_.begin();
    wanted_.erase(wanted_.begin());
    if (std::max(from, log_.log_start()) < std::min(check.end, log_.flushed_end())) {
      running_ = check;
      return check_from(from, recheck_step_bytes);
    }
  }
  return std::nullopt;
}

segment_check log_verifier::check_from(offset from, std::size_t max_bytes) const {
  segment_check check{log_.name(), segment_check::kind::batches, {}, std::max(from, log_.log_start()), {}, max_bytes};
  check.from = std::max(check.from, log_.first_base());
  auto& segment = check.segments.emplace_back(
      log_.segment_at(check.from).value_or(segment_extent{log_.flushed_end(), log_.flushed_end()}));
  if (resume_ && resume_->segment == segment.name() && resume_->next == check.from)
    check.position = resume_->position;
  check.epochs = log_.epochs_from(segment.base);
  return check;
}

verifier_report log_verifier::on_checked(const result<segment_findings>& outcome, std::int64_t now_ms) {
  verifier_report out;
  auto check = std::exchange(in_flight_, std::nullopt);
  if (!check)
    return out;
  auto is_current = !is_stale_ && !log_.is_removing();
  if (check->what != segment_check::kind::files && check->segments.front().size_bytes > 0)
    is_current = is_current && has_segment(check->segments.front().name(), check->segments.front().base);
  if (!is_current) { // it is ordered again
    if (auto again = std::exchange(running_, std::nullopt))
      want(check->from, *again);
    return out;
  }
  if (!outcome)
    out.failure = outcome.error();
  if (check->what == segment_check::kind::index) {
    out.rebuilt_index = outcome ? index_->cause : std::string{};
    index_.reset();
  } else if (check->what == segment_check::kind::files) {
    auto found = outcome.value_or(segment_findings{});
    for (auto& segment : found.incomplete)
      suspect(segment.base, segment.end);
    move_on(*check, found, out);
  } else if (outcome) {
    take_batches(*check, *outcome, now_ms, out);
    move_on(*check, *outcome, out);
  } else {
    for (auto& [first, range] : corrupt_)
      range.checked_ms = now_ms;
    move_on(*check, {.next = check->segments.front().end}, out);
  }
  return out;
}

void log_verifier::take_batches(const segment_check& check, const segment_findings& found, std::int64_t now_ms,
                                verifier_report& out) {
  auto& segment = check.segments.front();
  resume_ = {segment.name(), found.next, found.position};
  forget_removed();
  mark_intact(check.from, found.rot ? found.rot->from : found.next, out);
  if (found.rot && holds(*found.rot))
    mark_corrupt(found, now_ms, out);
  auto is_in_segment = [&](const auto& entry) { return entry.second.segment == segment.name(); };
  if (!found.rot && !found.damage.empty() && std::ranges::none_of(corrupt_, is_in_segment))
    index_ = {segment, found.damage};
}

void log_verifier::mark_intact(offset from, offset end, verifier_report& out) {
  for (auto& [first, range] : std::exchange(corrupt_, {})) {
    if (auto start = std::max(range.from, log_.log_start()); start >= from && start < end) {
      range.from = std::min(end, range.end);
      range.backoff_ms = 0; // progress
    }
    if (range.from < range.end)
      corrupt_.emplace(range.from, std::move(range));
    else
      out.repaired.emplace_back(std::move(range)).from = first;
  }
}

void log_verifier::mark_corrupt(const segment_findings& found, std::int64_t now_ms, verifier_report& out) {
  auto& rot = *found.rot;
  corrupt_range range{rot.segment, rot.from, rot.end, found.damage, now_ms};
  auto is_known = false;
  std::erase_if(corrupt_, [&](const auto& entry) {
    auto& known = entry.second;
    if (known.from >= rot.end || known.end <= rot.from)
      return false;
    is_known = true;
    range.from = std::min(range.from, known.from);
    range.end = std::max(range.end, known.end);
    range.checked_ms = known.checked_ms;
    range.backoff_ms = known.backoff_ms;
    return true;
  });
  if (!is_known)
    out.found = range;
  if (now_ms >= range.checked_ms + range.backoff_ms) {
    range.checked_ms = now_ms;
    range.backoff_ms = next_backoff(range.backoff_ms, backoff_min_ms, backoff_max_ms);
    out.to_repair = rot;
  }
  if (corrupt_.size() < ranges_max)
    corrupt_.emplace(range.from, std::move(range));
}

void log_verifier::move_on(const segment_check& check, const segment_findings& found, verifier_report& out) {
  if (auto run = std::exchange(running_, std::nullopt); run && !(found.rot && run->stops_at_damage))
    if (found.next > check.from)
      want(found.next, *run);
  if (!answers_step_)
    return;
  auto end = std::min(step_->end, log_.flushed_end());
  out.scanned = {found.next > check.from ? found.next : end, end, found.read_bytes, found.checked_bytes};
  step_.reset();
}

} // namespace troupe::storage
