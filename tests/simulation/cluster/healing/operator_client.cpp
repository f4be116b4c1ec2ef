#include "tests/simulation/cluster/healing/operator_client.hpp"

#include "runtime/wire/describe_quorum.hpp"

namespace troupe::simulation::cluster {

void operator_client::set_drained(node_id broker, bool is_drained) {
  auto& request = placement_.emplace();
  request.timeout_ms = 5'000;
  (is_drained ? request.drain : request.undrain).push_back(broker.value());
}

void operator_client::unpin(const std::string& topic, std::int32_t partition) {
  auto& request = placement_ ? *placement_ : placement_.emplace();
  request.timeout_ms = 5'000;
  request.pins.push_back({topic, partition, false});
}

void operator_client::act() {
  auto node = waits_for_answers() ? -1 : any_node();
  if (node >= 0 && placement_)
    link_to(node)->send(*placement_);
  else if (node >= 0 && !finishing_)
    link_to(node)->send(wire::describe_quorum_request{{{"__cluster_metadata", {{0}}}}});
}

void operator_client::on_answer(int node, const answer& from) {
  if (from.key == wire::api_key::alter_partition_reassignments) {
    auto said = link_to(node)->open<wire::alter_partition_reassignments_response>(from);
    note("placement: " + error_name(said ? said->error_code : std::int16_t{-1}));
    if (said && said->placement_altered)
      placement_.reset();
    return;
  }
  auto said = link_to(node)->open<wire::describe_quorum_response>(from);
  if (!said || said->topics.empty() || said->topics[0].partitions.at(0).error_code != 0)
    return;
  voters_.clear();
  for (const auto& voter : said->topics[0].partitions[0].current_voters)
    voters_.emplace(voter.replica_id);
}

} // namespace troupe::simulation::cluster
