// For a handler with key_of(): each record of an input is written to the repartition topic under its new key, and
// handled when it comes back from there, on that key's instance.
#pragma once

#include "actors/worker/call_state.hpp"

#include <troupe/cluster_access.hpp>

namespace troupe::worker {

/// Whether the record is yet to be repartitioned. An ask names its key, so it is on its instance already.
bool must_repartition(const call_settings& settings, const message& input);
void repartition(call_state& state, const message& input, std::string_view key);
/// A record of the repartition topic, with the name of the input that it came from.
message as_input(const call_settings& settings, const message& input);

/// Deletes the records of the repartition topic that are handled. A failure is only logged.
void purge_repartitioned(caf::scheduled_actor* self, const cluster_access& cluster, const std::string& topic,
                         const client::offset_map& committed);

} // namespace troupe::worker
