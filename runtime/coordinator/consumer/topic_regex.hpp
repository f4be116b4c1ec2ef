// Subscriptions by regular expression, in RE2 syntax. The whole topic name must match.
#pragma once

#include "runtime/coordinator/cluster_catalog.hpp"
#include <troupe/error.hpp>

namespace troupe::coordinator {

/// Error invalid_regular_expression, with RE2's reason.
result<void> check_topic_regex(const std::string& regex);
/// Sorted. An invalid regex matches nothing.
std::vector<std::string> matching_topics(const std::string& regex, const cluster_catalog& cluster);

} // namespace troupe::coordinator
