// Tells the user when a name creates something, because the name may be a typo.
#pragma once

#include "cli/common/outcome.hpp"
#include "cli/common/session.hpp"

namespace troupe::command {

/// The time limit of a request that only serves a hint.
constexpr std::int64_t hint_timeout_ms = 2'000;

/// "; did you mean 'orders'?", or nothing if no other name is near.
std::string did_you_mean(std::string_view name, std::vector<std::string_view> known);

/// Waits for the topic's leaders. Lets the broker create a missing topic, and reports that.
/// With `only`, the result has that partition alone, and the other leaders do not matter.
result<topic_info> await_or_create_topic(const streams& to, admin_client& admin, const std::string& name,
                                         std::optional<std::int32_t> only);

/// If the group does not exist, reports that together with `effect`. Says nothing if the groups cannot be listed.
void report_new_group(const streams& to, const admin_client& admin, const std::string& name, const std::string& effect);

} // namespace troupe::command
