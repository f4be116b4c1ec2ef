#include "actors/partition/follower/late_answer.hpp"

namespace troupe {

partition_client::behavior_type late_answer(partition_client::pointer self, const peer_gate_actor& gate, node_id to,
                                            replication::late_appended answer, const partition_internal& partition) {
  self->monitor(partition);
  self->set_down_handler([self](const caf::down_msg& down) { self->quit(down.reason); });
  return {
      [self, gate, to, answer, partition = partition.address()](const append_reply& reply) mutable {
        answer.code = reply.code == errc::none ? replication::replica_code::none : replication::replica_code::failed;
        answer.base_offset = reply.base_offset;
        answer.append_time = reply.log_append_time;
        answer.log_start = reply.log_start;
        self->send(gate, peer_send{to, peer_service::replication, replication::encode(answer), {}});
        self->demonitor(partition);
        self->quit();
      },
      [](const fetch_reply&) {},
      [](const fetch_wakeup&) {},
      [](const list_offset_reply&) {},
      [](const epoch_end_reply&) {},
  };
}

} // namespace troupe
