// Holds back one kind of request while the store denies it, since S3 bills denied requests too. Pure.
#pragma once

#include "runtime/base/backoff.hpp"
#include <troupe/error.hpp>

#include <optional>
#include <set>

namespace troupe::objects {

/// A scope is a folder or an object. Those that were denied share one probe, with growing pauses. Others pass, so that
/// a policy for one prefix, or one object's lost KMS key, does not stop the rest.
class denial_gate {
public:
  /// The last denial, if the request is not to be sent.
  std::optional<error> hold(const std::string& scope, std::int64_t now_ms) {
    if (denials_ < denials_tolerated || !is_denied(scope))
      return std::nullopt;
    if (now_ms < probe_at_ms_)
      return last_;
    pause_ms_ = next_backoff(pause_ms_, pause_min_ms, pause_max_ms);
    probe_at_ms_ = now_ms + pause_ms_;
    return std::nullopt;
  }

  void note_denied(const std::string& scope, error why) {
    if (!is_denied(scope))
      denied_.insert(scope);
    ++denials_;
    last_ = std::move(why);
  }

  void note_allowed(const std::string& scope) {
    if (is_denied(scope))
      *this = {};
  }

private:
  static constexpr std::int64_t denials_tolerated = 8;
  static constexpr std::int64_t pause_min_ms = 500;
  static constexpr std::int64_t pause_max_ms = 30'000;
  static constexpr std::size_t scopes_max = 16'384;

  bool is_denied(const std::string& scope) const { return denied_.size() == scopes_max || denied_.contains(scope); }

  std::set<std::string> denied_;
  std::int64_t denials_ = 0;
  std::int64_t pause_ms_ = 0;
  std::int64_t probe_at_ms_ = 0;
  std::optional<error> last_;
};

} // namespace troupe::objects
