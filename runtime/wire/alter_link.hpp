// AlterLink (key 16003), version 0, which only Troupe has: creates, changes, promotes and deletes cluster links.
#pragma once

#include "runtime/wire/describe_links.hpp"

namespace troupe::wire {

/// See metadata::alter_link. For create and alter, the broker that gets the request logs in to the source first.
struct alter_link_request {
  static constexpr auto api = api_key::alter_link;
  static constexpr std::string_view label = "alter_link_request";

  std::int8_t action = 0;
  std::string name{};
  link_settings_fields settings{};
  std::vector<std::string> topics{};
  std::vector<restart_offer> restarts{};
  bool deletes_mirrors = false;
  bool validate_only = false;
  std::int32_t timeout_ms = 0;

  bool operator==(const alter_link_request&) const = default;
};

template <class F>
void describe(F& f, alter_link_request& m) {
  f("action", m.action);
  f("name", m.name);
  f("settings", m.settings);
  f("topics", m.topics);
  f("restarts", m.restarts);
  f("deletes_mirrors", m.deletes_mirrors);
  f("validate_only", m.validate_only);
  f("timeout_ms", m.timeout_ms);
}

/// Needs Alter on the cluster.
struct alter_link_response {
  static constexpr auto api = api_key::alter_link;
  static constexpr std::string_view label = "alter_link_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message{};

  bool operator==(const alter_link_response&) const = default;
};

template <class F>
void describe(F& f, alter_link_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
}

} // namespace troupe::wire
