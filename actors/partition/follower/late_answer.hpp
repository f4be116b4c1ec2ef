// Waits for what becomes of a batch that another node has passed on, and tells that node. An actor of its own, for one
// answer: the partition takes it for any client.
#pragma once

#include "actors/partition/partition_context.hpp"

namespace troupe {

/// `answer`: all but for the outcome. Ends with `partition`, too, as nothing comes from it then.
partition_client::behavior_type late_answer(partition_client::pointer self, const peer_gate_actor& gate, node_id to,
                                            replication::late_appended answer, const partition_internal& partition);

} // namespace troupe
