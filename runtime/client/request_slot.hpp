// One coordinator request at a time, with a back-off after a failure. Pure.
#pragma once

#include "runtime/client/retry_pause.hpp"

#include <algorithm>
#include <optional>

namespace troupe::client {

inline void keep_earliest(std::optional<std::int64_t>& due_ms, std::optional<std::int64_t> other_ms) {
  if (other_ms)
    due_ms = std::min(due_ms.value_or(*other_ms), *other_ms);
}

class request_slot {
public:
  explicit request_slot(std::int64_t backoff_max_ms) : pause_(backoff_max_ms, backoff_max_ms) {}

  bool is_in_flight() const { return id_ != 0; }
  bool is_free(std::int64_t now_ms) const { return !is_in_flight() && now_ms >= retry_at_ms_; }
  /// The last request failed, so the coordinator may have moved.
  bool is_retrying() const { return retry_at_ms_ != INT64_MIN; }
  std::optional<std::int64_t> due_at_ms(std::int64_t now_ms) const {
    return retry_at_ms_ > now_ms ? std::optional{retry_at_ms_} : std::nullopt;
  }

  void sent(std::uint64_t id) { id_ = id; }
  /// Frees the slot if it waits for this response.
  bool take(std::uint64_t id) {
    auto matches = id == id_;
    if (matches)
      id_ = 0;
    return matches;
  }
  /// The response will be ignored.
  void abandon() { id_ = 0; }
  /// A coordinator moves as quickly as a leader.
  void failed(std::int64_t now_ms) { retry_at_ms_ = now_ms + pause_.next_ms(errc::not_leader); }
  void succeeded() {
    pause_.reset();
    retry_at_ms_ = INT64_MIN;
  }

private:
  retry_pause pause_;
  std::uint64_t id_ = 0;
  std::int64_t retry_at_ms_ = INT64_MIN;
};

} // namespace troupe::client
