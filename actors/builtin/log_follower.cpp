#include "actors/builtin/log_follower.hpp"

#include "actors/builtin/log_names.hpp"
#include "actors/builtin/log_renaming.hpp"

#include <algorithm>
#include <utility>

namespace troupe::builtin {

namespace {

constexpr std::int64_t log_check_min_ms = 100;
/// These two rates bound the CPU time for any number of files.
constexpr std::int64_t logs_checked_per_ms = 2;
constexpr std::int64_t files_listed_per_ms = 10;
constexpr std::int64_t checks_per_rotated_check = 8;
/// A directory's time is too coarse to show every change, so a listing is repeated soon and then rarely.
constexpr std::int64_t second_listing_ms = 1'000;
constexpr std::int64_t idle_listing_ms = 30'000;
constexpr std::int64_t outdated_wait_ms = 10;
constexpr std::size_t progress_max_bytes = 64 * 1024;
/// In a busy directory, no listing is ever current.
constexpr int failed_resumes_max = 10;
/// An open file can be read after its deletion, but descriptors are limited.
constexpr std::size_t open_logs_max = 32;

} // namespace

log_follower::log_follower(log_listing listing, const std::map<std::string, std::string>& positions)
    : listing_(std::move(listing)), stored_positions_(positions) {}

void log_follower::resume_logs(progress& made) {
  const auto former_names = match_stored_logs(listing_, stored_positions_);
  if (!stored_positions_.empty() && !listing_.is_current() && ++failed_resumes_ <= failed_resumes_max)
    throw outdated_listing{}; // a rename during the listing could hide a file
  for (const auto& [name, former_name] : former_names) {
    const auto& text = stored_positions_.at(former_name);
    const auto position = log_position::parse(text);
    logs_.emplace(name, entry{{listing_, name, position}, text});
    if (name != former_name) {
      made.positions[name] = text;
      made.positions.emplace(former_name, std::nullopt);
    }
    since_ns_ = std::max(since_ns_, position.since_ns);
    is_first_start_ = false;
  }
  stored_positions_.clear();
  if (const auto& name = listing_.pattern(); !has_wildcard(name))
    logs_.emplace(name, entry{{listing_, name, {}}});
}

void log_follower::attempt(entry& one, const std::function<void(followed_log&)>& step) try {
  if (!one.has_failed)
    step(one.log);
} catch (const std::runtime_error& problem) {
  if (!has_wildcard(listing_.pattern()))
    throw;
  listing_.report(problem.what());
  one.has_failed = true;
  for (const auto& file : one.log.position().files) // they must not be read again as new logs
    for (const auto& name : listing_.names_of(file.next.inode))
      listing_.claim(name);
}

void log_follower::store(const std::string& name, entry& one, progress& made) {
  if (auto text = one.log.position().to_string(); text != one.stored)
    made.positions[name] = one.stored = std::move(text);
}

void log_follower::find_new_files() {
  std::set<std::pair<std::size_t, std::string>> names; // app.log claims app.log.1 before that can become a log
  for (const auto& [file, log] : listing_.matches())
    names.emplace(log.size(), log);
  if (is_first_start_)
    for (const auto& [name, stamp] : listing_.files())
      since_ns_ = std::max(since_ns_, stamp.modified_ns + 1);
  if (names.empty() && listing_.problems().empty()
      && std::ranges::none_of(logs_, [](const auto& one) { return one.second.log.has_files(); }))
    listing_.report("no file matches " + listing_.path_of(listing_.pattern()) + "; waiting for one");
  for (const auto& [name, one] : logs_)
    names.emplace(name.size(), name);
  for (const auto& [size, name] : names) {
    if (listing_.is_unclaimed(listing_.file_of(name)))
      logs_.emplace(name, entry{{listing_, name, {{}, is_first_start_ ? 0 : since_ns_}}});
    if (!logs_.contains(name))
      continue;
    auto& one = logs_.at(name);
    attempt(one, [&](followed_log& log) { log.find_new_files(is_first_start_); });
    if (const auto time_ns = listing_.skip_before_ns(name); time_ns && !has_listed_ && one.stored.empty())
      attempt(one, [&](followed_log& log) { log.skip_new_files_before(*time_ns); });
  }
}

void log_follower::list(std::int64_t now_ms, progress& made) try {
  listed_at_ms_ = now_ms;
  list_after_ms_ = std::exchange(is_outdated_, false) ? second_listing_ms : idle_listing_ms;
  listing_.refresh();
  resume_logs(made);
  for (auto& [name, one] : logs_) {
    one.has_failed = false;
    attempt(one, &followed_log::find_by_inode);
  }
  for (auto& [name, one] : logs_)
    attempt(one, [&](followed_log& log) { log.find_copies(now_ms); });
  find_new_files();
  listing_.look_again();
  for (auto& [name, one] : logs_)
    attempt(one, &followed_log::confirm_new_files);
  for (auto at = logs_.begin(); at != logs_.end();) {
    auto& [name, one] = *at;
    attempt(one, &followed_log::accept_new_files);
    if (one.log.has_files() || one.has_failed || name == listing_.pattern()) {
      store(name, one, made);
      ++at;
    } else {
      made.positions[name] = std::nullopt;
      queue_.remove(name);
      open_logs_.remove(name);
      at = logs_.erase(at);
    }
  }
  is_first_start_ = false;
  has_listed_ = true;
  check(true);
  start_round(now_ms);
} catch (const outdated_listing&) {
  is_outdated_ = true;
}

void log_follower::check(bool includes_rotated) {
  for (auto& [name, one] : logs_) {
    auto has_work = false;
    try {
      attempt(one, [&](followed_log& log) { has_work = log.check(includes_rotated); });
    } catch (const outdated_listing&) {
      is_outdated_ = has_work = true;
    }
    if (has_work && !std::exchange(one.is_queued, true))
      queue_.push_back(name);
  }
}

/// Rounds make progress even if some file has new lines at every check.
void log_follower::start_round(std::int64_t now_ms) {
  if (round_started_ms_ || is_outdated_)
    return;
  round_started_ms_ = now_ms;
  for (auto& [name, one] : logs_)
    one.log.start_round();
}

void log_follower::take_turn(std::int64_t now_ms, progress& made) {
  const auto name = queue_.front();
  queue_.pop_front();
  open_logs_.remove(name);
  open_logs_.push_front(name);
  for (; open_logs_.size() > open_logs_max; open_logs_.pop_back())
    logs_.at(open_logs_.back()).log.close_files();
  auto& one = logs_.at(name);
  log_records records;
  try {
    attempt(one, [&](followed_log& log) { records = log.read(now_ms); });
  } catch (const outdated_listing&) {
    is_outdated_ = true;
  }
  store(name, one, made);
  for (const auto& record : records.values)
    made.size_bytes += record.size() + 1 + records.csv_header.size();
  one.is_queued = !records.values.empty();
  if (one.is_queued) {
    queue_.insert(one.log.is_unpacking() && queue_.size() >= open_logs_max ? queue_.begin() : queue_.end(), name);
    made.records.emplace_back(name, std::move(records));
  }
}

log_follower::progress log_follower::read(std::int64_t now_ms) {
  auto has_passed = [&](std::int64_t since_ms, std::int64_t time_ms) { return std::abs(now_ms - since_ms) >= time_ms; };
  const auto interval_ms = std::max(log_check_min_ms, std::ssize(logs_) / logs_checked_per_ms);
  progress made;
  if (has_passed(checked_at_ms_, interval_ms)) {
    checked_at_ms_ = now_ms;
    is_outdated_ = is_outdated_ || !listing_.is_current();
    check(++checks_ % checks_per_rotated_check == 0);
    start_round(now_ms);
  }
  if (has_passed(listed_at_ms_,
                 std::ssize(listing_.files()) / files_listed_per_ms + (is_outdated_ ? 0 : list_after_ms_)))
    list(now_ms, made);
  for (std::size_t turns = 0; turns < open_logs_max && !queue_.empty() && made.size_bytes < progress_max_bytes; ++turns)
    take_turn(now_ms, made);
  auto has_finished = [](const auto& one) { return one.second.has_failed || one.second.log.has_finished_round(); };
  if (round_started_ms_ && std::ranges::all_of(logs_, has_finished))
    reached_ms_ = *std::exchange(round_started_ms_, std::nullopt);
  made.wait_ms = !queue_.empty() ? 1 : is_outdated_ ? outdated_wait_ms : interval_ms;
  return made;
}

std::vector<std::string> log_follower::problems(std::int64_t now_ms) const {
  std::vector<std::string> found{listing_.problems().begin(), listing_.problems().end()};
  if (!listing_.last_gap().empty())
    found.insert(found.begin(), listing_.last_gap() + " (`troupe actor restart` clears this)");
  for (const auto& [name, one] : logs_)
    one.log.add_problems(found, now_ms);
  return found;
}

} // namespace troupe::builtin
