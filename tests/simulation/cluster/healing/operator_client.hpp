// Watches who votes in the metadata quorum, and changes drains and pins when told to.
#pragma once

#include "runtime/wire/partition_reassignments.hpp"
#include "tests/simulation/cluster/client.hpp"

#include <optional>
#include <set>

namespace troupe::simulation::cluster {

class operator_client final : public client {
public:
  operator_client(const world_parts& world, std::uint64_t seed) : client(world, "operator", seed) {}

  /// Repeats the request until it is accepted.
  void set_drained(node_id broker, bool is_drained);
  /// Adds this to the request that is about to be sent, or begins one.
  void unpin(const std::string& topic, std::int32_t partition);
  bool is_done() const override { return !placement_; }
  /// As last described.
  const std::set<node_id>& voters() const { return voters_; }

private:
  void on_answer(int node, const answer& from) override;
  void on_lost(int) override {}
  void act() override;

  std::optional<wire::alter_partition_reassignments_request> placement_;
  std::set<node_id> voters_;
};

} // namespace troupe::simulation::cluster
