// Turns the brokers' reports on the object store into messages.
#pragma once

#include "actors/admin_client/tier_admin.hpp"

namespace troupe::operations {

std::string without_trailing_slash(std::string url);
/// ", and holds topic a, topic b" for the entries of an unfinished restore; empty if it has no topic or actor.
std::string held_entries_text(const std::set<std::string>& entries);

/// One message for each broker with a problem, and one for each topic.
std::vector<std::string> tier_problems_of(const admin_requests::tier_overview& overview);

} // namespace troupe::operations
