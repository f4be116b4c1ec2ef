// Heartbeat (key 12), versions 0 to 4: a member of a group is alive, and hears whether it has to join again.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct heartbeat_request {
  static constexpr auto api = api_key::heartbeat;
  static constexpr std::string_view label = "heartbeat_request";

  std::string group_id;
  std::int32_t generation_id = 0;
  std::string member_id;
  std::optional<std::string> group_instance_id;
  /// Troupe's own: the coordinator may hold the response this long, but not once a rebalance begins.
  std::int32_t max_wait_ms = 0;

  bool operator==(const heartbeat_request&) const = default;
};

template <class F>
void describe(F& f, heartbeat_request& m) {
  f("group_id", m.group_id);
  f("generation_id", m.generation_id);
  f("member_id", m.member_id);
  f("group_instance_id", m.group_instance_id, since(3));
  f("max_wait_ms", m.max_wait_ms, since(4).tagged(1000));
}

struct heartbeat_response {
  static constexpr auto api = api_key::heartbeat;
  static constexpr std::string_view label = "heartbeat_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;

  bool operator==(const heartbeat_response&) const = default;
};

template <class F>
void describe(F& f, heartbeat_response& m) {
  f("throttle_time_ms", m.throttle_time_ms, since(1));
  f("error_code", m.error_code);
}

} // namespace troupe::wire
