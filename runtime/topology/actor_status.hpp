// A placed actor's state, as the command line and the console show it.
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/worker/placement/report.hpp"

#include <troupe/handler_traits.hpp>

#include <functional>
#include <optional>

#include <nlohmann/json_fwd.hpp>

namespace troupe::topology {

/// A queue's instances share one lag, which is under worker::no_instance.
using lag_by_instance = std::map<std::int32_t, std::int64_t>;
using trait_lookup = std::function<std::optional<handler_traits>(const metadata::actor_definition&)>;

/// One sentence for each actor that has failed or stalled, has lost state or input, or waits for a topic or node, and
/// for each of `actors` that is not paused and that no node can run. `traits_of` lets it say what such a node needs.
std::vector<std::string> actor_problems(const std::vector<worker::node_report>& workers,
                                        const std::map<std::string, metadata::actor_definition>& actors = {},
                                        const trait_lookup& traits_of = {});

/// Sentences about actors that run, but drop records, have calls or keys that get nowhere, or work off a rescale.
std::vector<std::string> actor_warnings(const std::vector<worker::node_report>& workers,
                                        const metadata::actor_definition& actor, std::int64_t wall_ms,
                                        const handler_traits& traits = {});

/// What the actor reads or writes outside the cluster, without secrets. Empty if its type names nothing.
std::string actor_endpoint(const metadata::actor_definition& actor, const handler_traits& traits);

nlohmann::ordered_json actor_status(const metadata::actor_definition& actor,
                                    const std::vector<worker::node_report>& workers,
                                    const result<lag_by_instance>& lags);

} // namespace troupe::topology
