// Gathers what this node's leaders ask the controller, so that many partitions share one question, and finds out who an
// answer is for.
//
// One request is in flight at a time. Each becomes an entry of the metadata log and a new image on every node, so a
// slow cluster gets fewer and larger ones. Only the newest proposal of a partition waits.
#pragma once

#include "actors/storage/disk_messages.hpp"
#include "runtime/metadata/commands.hpp"

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace troupe {

class proposal_desk {
public:
  /// Of one request, so that the controller soon gets to the next heartbeat.
  static constexpr std::size_t partitions_max = 4'096;

  /// Whether it is the first one since the last question.
  bool add(const isr_proposed& message);
  /// What has gathered as one question, and the number that its answer must have. Nothing if nothing has, or if the
  /// last one is not answered yet.
  std::optional<std::pair<std::uint64_t, metadata::alter_partition>> next(node_id self, metadata::broker_epoch epoch);
  /// What to tell whom.
  std::vector<std::pair<topic_partition, isr_answered>> answered(const controller_reply& reply);

private:
  std::map<topic_partition, isr_proposed> waiting_;
  std::vector<isr_proposed> asked_;
  topic_partition last_asked_; ///< the next request goes on from there, so that every partition gets its turn
  std::uint64_t number_ = 0;   ///< of the last request
};

} // namespace troupe
