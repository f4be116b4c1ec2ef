// Decides which text of records and which secrets DescribeConfigs shows about an actor.
#pragma once

#include "actors/kafka/server/session.hpp"
#include "runtime/worker/placement/report.hpp"

namespace troupe::kafka {

/// The nodes' reports. They have an actor's quoted errors only if the client may read all of its inputs and tables. For
/// a source, its outputs count as its inputs.
std::vector<worker::node_report> disclosed_reports(const operation_context& context);

/// Whether the configuration keys of a request entitle its client to this value: see actor_secrets.hpp.
bool may_unmask(const operation_context& context, const std::vector<std::string>& requested_keys,
                const std::string& key, const std::string& value);

} // namespace troupe::kafka
