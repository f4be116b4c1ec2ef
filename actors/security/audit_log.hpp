// The audit log: one JSON object per line, each with the SHA-256 of the line before it. A thread of its own writes the
// file, so a slow disk delays no request.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/security/principal.hpp"
#include <troupe/error.hpp>

#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

namespace spdlog::sinks {
class sink;
}

namespace troupe::security {

class audit_log {
public:
  struct field {
    std::string_view key; ///< a literal
    std::string value;
    bool is_json = false;
  };

  /// Events beyond this backlog are counted, and the count is logged as an event.
  static constexpr std::size_t backlog_max_bytes = std::size_t{16} << 20;
  static constexpr std::size_t rotated_files = 9;
  /// Further denials of one principal and host, or failed logins of one host, are only counted. Otherwise a client
  /// without any permission could rotate the history away.
  static constexpr std::size_t refusals_per_minute_max = 1'000;

  /// Appends to the file, and rotates it at `file_max_bytes`.
  static result<std::unique_ptr<audit_log>> open(const std::string& path, std::size_t file_max_bytes,
                                                 const clock_port& clock);
  /// Writes the backlog first.
  ~audit_log();

  /// Thread-safe. `kind` is a literal.
  void record(std::string_view kind, const principal& client, std::vector<field> fields);
  /// Waits until the events so far are written, or the time is up.
  void flush(std::chrono::milliseconds timeout);

private:
  struct event {
    timestamp_ms time;
    std::string_view kind;
    std::vector<field> fields;
  };

  audit_log(std::shared_ptr<spdlog::sinks::sink> file, std::string last_line, const clock_port& clock);
  bool admits_refusal(std::string source);
  void run();
  bool write(const event& next);

  std::shared_ptr<spdlog::sinks::sink> file_;
  std::string last_line_;
  bool is_failing_ = false;
  const clock_port& clock_;
  std::mutex mutex_; ///< guards the members below
  std::condition_variable wakeup_;
  std::condition_variable written_;
  bool is_writing_ = false;
  std::vector<event> backlog_;
  std::size_t backlog_bytes_ = 0;
  std::size_t dropped_ = 0;
  std::map<std::string, std::size_t> refusals_; ///< by source, in the current minute
  std::int64_t refusals_until_ns_ = 0;
  timestamp_ms last_time_;
  bool stopping_ = false;
  std::thread writer_;
};

} // namespace troupe::security
