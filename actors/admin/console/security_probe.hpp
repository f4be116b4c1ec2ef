// Asks brokers what they require of their clients.
#pragma once

#include "actors/admin/cluster_security.hpp"

#include <nlohmann/json_fwd.hpp>

namespace troupe::admin {

/// The member `client_rules` of a node's statistics page.
nlohmann::json client_rules_json(const config::client_rules& rules);

/// Leaves out the brokers that do not respond. Blocks for a few seconds at most.
security_reports probe_brokers(const console_backend& backend, const broker_epochs& brokers);

} // namespace troupe::admin
