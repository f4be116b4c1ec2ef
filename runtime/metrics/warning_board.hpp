// Conditions on this node that need an operator, for `troupe status`, /health and the console.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace troupe::metrics {

/// A warning expires unless it is posted again, so an actor that stops need not withdraw it. Safe from any thread.
class warning_board {
public:
  static constexpr std::int64_t lifetime_ms = 5'000;
  static constexpr std::size_t shown_max = 5;

  /// Replaces the subject's previous warning. Times are monotonic. Returns whether the text is new.
  bool post(const std::string& subject, std::string text, std::int64_t now_ms);
  /// The first few warnings, and a count of the others.
  std::vector<std::string> messages(std::int64_t now_ms);

private:
  struct warning {
    std::string text;
    std::int64_t expires_ms = 0;
  };

  void expire(std::int64_t now_ms);

  std::mutex mutex_;
  std::map<std::string, warning> warnings_;
};

} // namespace troupe::metrics
