// Config changes as a user types them into the console.
#pragma once

#include "actors/admin/console/arguments.hpp"

#include <troupe/admin.hpp>

namespace troupe::admin {

/// Names and values as the command line takes them: "retention_ms=3d" becomes "retention.ms=259200000".
admin_client::config_changes plain_changes(text_pairs written);

/// One message for each change that makes a topic discard records which it keeps with the configs `before`.
std::vector<std::string> discard_warnings(const admin_client::config_changes& changes,
                                          const std::vector<admin_client::config_entry>& before);

/// The same for a new topic, whose retention is so short that a unit was probably left out.
std::vector<std::string> new_topic_warnings(const admin_client::config_changes& configs);

} // namespace troupe::admin
