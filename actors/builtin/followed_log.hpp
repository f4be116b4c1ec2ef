// One log: the files that have had one name, whatever they are called now.
//
// A file is known by its inode and content, or else by its content alone, which finds a copy or a compressed file.
// Names only decide which unknown files belong to the log. Any call may throw outdated_listing.
#pragma once

#include "actors/builtin/log_listing.hpp"
#include "actors/builtin/log_position.hpp"

namespace troupe::builtin {

class followed_log {
public:
  followed_log(log_listing& listing, std::string name, const log_position& position);

  // After a new listing, every log takes each of these steps before any takes the next.
  void find_by_inode();
  void find_copies(std::int64_t now_ms);
  /// With `skips_rotated`, rotated files that the pattern does not match are read from their end.
  void find_new_files(bool skips_rotated);
  /// The new files that were last written before this time are read from their end.
  void skip_new_files_before(std::int64_t time_ns);
  void confirm_new_files();
  void accept_new_files();

  /// Looks for changes, and returns whether read() has work.
  bool check(bool includes_rotated);
  /// The next records of the oldest file that has any.
  log_records read(std::int64_t now_ms);
  void close_files();

  /// A round ends when all that the files had at the last check() has been read.
  void start_round();
  bool has_finished_round() const;
  /// Adds what keeps the end of a file from being sent.
  void add_problems(std::vector<std::string>& problems, std::int64_t now_ms) const;

  log_position position() const;
  bool has_files() const { return !files_.empty() || !undecided_.empty(); }
  /// Closing the file now would mean decompressing it again.
  bool is_unpacking() const;

private:
  struct log_file : file_position {
    std::string name{}; ///< empty if it is not in the listing
    file_stamp seen{};
    std::optional<user_file> handle{};
    std::int64_t changed_at_ms = 0;
    std::string copy_name{};                 ///< of a deleted file, which is faster to finish than a compressed copy
    std::optional<std::int64_t> round_end{}; ///< its size at the first read of the round
    bool lacks_line_end = false;
    bool awaits_rest = false; ///< as in log_records, at the last read
    bool is_damaged = false;
  };

  void require_same_relatives();
  void move_to(log_file& file, const std::string& name);
  bool find_copy(log_file& file);
  bool keeps_missing(log_file& file, std::int64_t now_ms);
  bool is_neighbour(const log_file& file) const;
  bool is_rotated(const std::string& name) const;
  bool was_rotated_unseen(const std::string& dated) const;
  void report_skipped_rotations();
  void return_to_known_file();
  bool is_copy(std::string_view sample, bool is_compressed) const;
  void examine(const std::string& name, bool belongs);
  void skip(const std::string& name);
  file_end end_of(const log_file& file, std::int64_t now_ms) const;
  log_records read_file(log_file& file, bool is_complete, std::int64_t now_ms);

  log_listing& listing_;
  std::string log_name_;
  std::string name_; ///< of the file to which log_name_ leads
  std::int64_t since_ns_;
  bool predates_gzip_;
  bool is_first_listing_ = true;
  int changed_listings_ = 0;     ///< in a row
  bool had_latest_file_ = false; ///< in the stored position
  std::vector<log_file> files_;  ///< oldest first
  std::vector<log_file> new_files_;
  std::map<std::string, file_stamp> undecided_; ///< empty files, and copies of files that still exist
};

} // namespace troupe::builtin
