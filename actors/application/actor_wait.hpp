// Waits until actors have caught up.
#pragma once

#include <troupe/admin.hpp>

namespace troupe::command {

/// Returns once these actors, or all, have handled what had entered them and the actors before them. The result names
/// all of those, from the first stage to the last. Fails early if one cannot continue, and with busy after the timeout.
result<std::vector<std::string>> await_actors(admin_client& admin, std::vector<std::string> names,
                                              std::int64_t timeout_ms);

} // namespace troupe::command
