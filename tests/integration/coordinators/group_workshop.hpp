// The nodes of a replica_workshop, each with its coordinators beside the partitions; their one topic keeps the groups.
#pragma once

#include "actors/coordinator/coordinator_host.hpp"
#include "tests/integration/replicas/replica_workshop.hpp"

#include <map>
#include <string>
#include <vector>

namespace troupe {

struct group_workshop : replica_workshop {
  explicit group_workshop(int nodes, std::uint64_t seed = 1);
  ~group_workshop();

  /// Makes the topic with a replica on each node, and waits until its coordinator serves.
  void make_groups();
  void restart(int id);

  /// The request's number; see answer().
  std::uint64_t ask(int id, coordinator::group_command what, const std::string& group = "g");
  /// Null: it waits.
  const group_reply* answer(std::uint64_t number) const;
  /// "none", "not_coordinator", "waits".
  std::string code(std::uint64_t number) const;
  /// Asks, and lets time pass until there is an answer.
  std::string ask_code(int id, coordinator::group_command what);

  /// Of the only topic that there is, if nothing else is said.
  static coordinator::commit_offsets commit_of(std::int64_t at, const std::string& topic = "__consumer_offsets");
  /// At whoever leads, again and again while nobody does: the offset, or -1 where none was committed; -2: no answer.
  std::int64_t committed(const std::string& topic = "__consumer_offsets");
  std::string commit(int id, std::int64_t at) { return ask_code(id, commit_of(at)); }
  /// The actor of the coordinator dies.
  void kill_coordinator(int id);
  bool serves(int id) { return ask_code(id, coordinator::heartbeat{{"m", {}}, 1}) == "unknown_member"; }

  std::vector<group_reply> replies;
  caf::strong_actor_ptr answered_by; ///< the last of them
  coordinator_metrics_ptr metrics = std::make_shared<coordinator_metrics>();

private:
  void host_groups(int id);

  std::map<int, coordinator_host_actor> hosts_;
  std::map<int, metadata_cache_actor> caches_;
  group_client client_;
  std::uint64_t next_ = 1;
};

} // namespace troupe
