// FindSchemaRegistry (key 16005), version 0, which only Troupe has: where the responding broker's schema registry is.
// It needs no ACL.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct find_schema_registry_request {
  static constexpr auto api = api_key::find_schema_registry;
  static constexpr std::string_view label = "find_schema_registry_request";

  bool operator==(const find_schema_registry_request&) const = default;
};

template <class F>
void describe(F&, find_schema_registry_request&) {}

struct find_schema_registry_response {
  static constexpr auto api = api_key::find_schema_registry;
  static constexpr std::string_view label = "find_schema_registry_response";

  std::int32_t throttle_time_ms = 0;
  std::string urls{};       ///< separated by commas, without credentials; empty: there is no registry
  bool is_built_in = false; ///< it takes the cluster's logins, and every broker has a URL of its own

  bool operator==(const find_schema_registry_response&) const = default;
};

template <class F>
void describe(F& f, find_schema_registry_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("urls", m.urls);
  f("is_built_in", m.is_built_in);
}

} // namespace troupe::wire
