// The produce path of one leadership: validates a batch, detects duplicates and sequence gaps, assigns offsets, appends
// it, and keeps the reply until the leader core releases it.
#pragma once

#include "actors/partition/log/local_replica.hpp"
#include "runtime/replication/leader_core.hpp"
#include "runtime/replication/refused_producers.hpp"

#include <optional>
#include <vector>

namespace troupe {

inline replication::required_acks acks_of(const append_request& request) {
  return static_cast<replication::required_acks>(request.acks);
}

/// Nothing unless the request is a coordinator's marker.
inline std::optional<record::transaction_marker> marker_in(const append_request& request) {
  if (!request.from_coordinator)
    return std::nullopt;
  auto view = record::batch_view::parse(request.batch.view());
  return view ? record::marker_of(*view) : std::nullopt;
}

class leader_appends {
public:
  /// What is left to do for the leader role.
  struct outcome {
    bool appended = false;             ///< the log has a new batch to write out
    replication::effects effects = {}; ///< of a duplicate
  };

  leader_appends(const partition_context& context, local_replica& replica, replication::leader_core& core);

  /// May move from `request`. It gets exactly one reply, now or from complete().
  [[nodiscard]] outcome append(append_request& request);
  void refuse_unverified(append_request& request, const error& why, std::vector<refused_record> records = {});
  /// Carries out a produce_done effect.
  void complete(replication::token who, errc code);

private:
  struct parked_append {
    partition_client reply_to;
    append_reply reply;
  };

  errc validate(append_request& request, append_reply& reply);
  void refuse(append_request& request, append_reply reply);
  void note_refused(const append_request& request, errc why);
  using producer_verdict = result<std::optional<storage::remembered_batch>>;
  bool may_be_deposed() const;
  bool skips_some(const storage::batch_facts& batch) const;
  errc reason_to_wait(const storage::batch_facts& batch, const producer_verdict& verdict) const;
  bool admit(const append_request& request, const storage::batch_facts& batch, append_reply& reply);
  outcome append_valid(append_request& request, append_reply reply);
  replication::effects acknowledge_duplicate(append_request& request, append_reply reply,
                                             const storage::remembered_batch& original);
  replication::token park(append_request& request, append_reply reply);
  const storage::partition_log& log() const { return replica_.log(); }

  const partition_context& context_;
  local_replica& replica_;
  replication::leader_core& core_;
  std::int64_t young_until_ms_; ///< what was sent to the leader of before may still come
  bool began_empty_;
  replication::refused_producers refused_;
  replication::producer_admission admission_;
  std::vector<parked_append> parked_; ///< by token; free places are in free_parked_
  std::vector<replication::token> free_parked_;
};

} // namespace troupe
