// Follows all logs that match a pattern: decides when to list and check their files, and lets them take turns.
//
// It polls, because inotify misses the writes of other machines and has a limit for each user.
#pragma once

#include "actors/builtin/followed_log.hpp"

#include <list>

namespace troupe::builtin {

class log_follower {
public:
  struct progress {
    std::vector<std::pair<std::string, log_records>> records{};    ///< with the name of their log
    std::map<std::string, std::optional<std::string>> positions{}; ///< that have changed; nothing: erase it
    std::size_t size_bytes = 0;                                    ///< of the records and their line ends
    std::int64_t wait_ms = 0;                                      ///< until the next call
  };

  /// `positions` are those that read() has returned, by log. Without any, the files rotated earlier are skipped.
  log_follower(log_listing listing, const std::map<std::string, std::string>& positions);
  log_follower(const log_follower&) = delete;
  log_follower& operator=(const log_follower&) = delete;

  /// With wildcards, a log that cannot be read is reported and tried again. Without, the error is thrown.
  progress read(std::int64_t now_ms);
  /// read() has returned every record that the readable files had at this time. 0 at first.
  std::int64_t reached_ms() const { return reached_ms_; }
  /// Whether read() has returned the positions of a first complete listing.
  bool has_listed() const { return has_listed_; }
  /// The last gap, and what currently keeps lines from being sent.
  std::vector<std::string> problems(std::int64_t now_ms) const;

private:
  struct entry {
    followed_log log;
    std::string stored{};
    bool has_failed = false; ///< until the next listing
    bool is_queued = false;
  };

  void attempt(entry& one, const std::function<void(followed_log&)>& step);
  void resume_logs(progress& made);
  void start_round(std::int64_t now_ms);
  void list(std::int64_t now_ms, progress& made);
  void find_new_files();
  void check(bool includes_rotated);
  void take_turn(std::int64_t now_ms, progress& made);
  static void store(const std::string& name, entry& one, progress& made);

  log_listing listing_;
  std::map<std::string, std::string> stored_positions_; ///< until the first listing
  std::map<std::string, entry> logs_;
  std::list<std::string> queue_;     ///< the logs that have work
  std::list<std::string> open_logs_; ///< most recently read first
  std::int64_t since_ns_ = 0;        ///< for the position of a new log
  int failed_resumes_ = 0;
  bool is_first_start_ = true;
  bool has_listed_ = false;
  bool is_outdated_ = true;
  std::int64_t listed_at_ms_ = 0;
  std::int64_t list_after_ms_ = 0;
  std::int64_t checked_at_ms_ = 0;
  std::int64_t checks_ = 0;
  std::optional<std::int64_t> round_started_ms_;
  std::int64_t reached_ms_ = 0;
};

} // namespace troupe::builtin
