// Holds the batch that would open a transaction on this partition until the coordinator confirms that the partition
// belongs to it (KIP-890). Otherwise a batch that arrives after its marker would open a transaction that never ends.
//
// The producer's later batches queue behind it. The sessions' request budget bounds their memory.
#pragma once

#include "actors/partition/leader/leader_appends.hpp"

#include <functional>
#include <map>

namespace troupe {

class transaction_verifier {
public:
  transaction_verifier(const partition_context& context, const local_replica& replica, leader_appends& appends)
      : context_(context), replica_(replica), appends_(appends) {}

  /// For every request, directly before it is appended. False: it is held, or was refused.
  bool admit(append_request& request);
  /// Refuses the held requests, or hands them to `append`, which calls admit() again.
  void on_reply(const transaction_reply& reply, const std::function<void(append_request&)>& append);
  /// Refuses what has waited too long.
  void expire();
  /// Moves all held requests to `out`.
  void resign(std::vector<append_request>& out);

private:
  struct verification {
    std::uint32_t round = 0;
    coordinator::producer_identity producer;
    std::int64_t deadline_ms = 0;
    bool saw_marker = false; ///< so the response may be about a transaction that has ended
    std::vector<append_request> held = {};
  };

  bool needs_verification(const storage::batch_facts& batch) const;
  void start(append_request& request, coordinator::producer_identity producer);

  const partition_context& context_;
  const local_replica& replica_;
  leader_appends& appends_;
  std::map<producer_id, verification> pending_;
  coordinator::producer_identity verified_; ///< only during on_reply()
  /// Differs from the rounds of earlier leaderships, whose responses may still arrive.
  std::uint32_t round_ = static_cast<std::uint32_t>(context_.role.state.leader_epoch.value()) << 24;
};

} // namespace troupe
