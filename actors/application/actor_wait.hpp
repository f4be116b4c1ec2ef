// Waits until actors have caught up.
#pragma once

#include "actors/admin_client/actor_admin.hpp"

namespace troupe::application_support {

/// These actors and those whose records can reach them, from the first stage to the last.
std::vector<std::string> with_upstream(const admin_requests::actors_by_name& actors,
                                       const std::vector<std::string>& names);

struct wait_observer {
  /// Called often while the wait is for that actor.
  std::function<void(const metadata::actor_definition&)> is_waiting{};
  /// The actor has caught up, and has open windows to which the default `idle` does not apply.
  std::function<void(const std::string& actor)> awaits_newer_record{};
};

/// Returns once these actors, or all, have handled what had entered them and the actors before them. The result names
/// all of those, from the first stage to the last. Fails early if one cannot continue, and with busy after the timeout.
result<std::vector<std::string>> await_actors(admin_client& admin, std::vector<std::string> names,
                                              std::int64_t timeout_ms, const wait_observer& observe = {});

} // namespace troupe::application_support
