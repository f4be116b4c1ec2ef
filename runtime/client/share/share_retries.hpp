// The back-off of a share consumer's requests to one broker, with one warning if they keep failing. Pure.
#pragma once

#include "runtime/client/request_slot.hpp"
#include "runtime/client/share/share_member.hpp"

namespace troupe::client {

class share_retries {
public:
  explicit share_retries(share_member& member) : member_(member), slot_(member.options.retry_backoff_ms) {}

  const request_slot* operator->() const { return &slot_; }

  void sent() { slot_.sent(1); }
  /// Ends the request in flight; errc::none is success.
  void completed(const error& what, std::int64_t now_ms) {
    slot_.abandon();
    if (what == errc::none)
      return slot_.succeeded();
    if (!slot_.is_retrying())
      warn_at_ms_ = now_ms + warn_after_ms;
    slot_.failed(now_ms);
    if (warn_at_ms_ <= now_ms) {
      member_.out.warnings.push_back("still retrying: " + what.message());
      warn_at_ms_ = INT64_MAX;
    }
  }

private:
  static constexpr std::int64_t warn_after_ms = 10'000;

  share_member& member_;
  request_slot slot_;
  std::int64_t warn_at_ms_ = 0;
};

} // namespace troupe::client
