// Compares a partition's state with the heads in the store before a new writer builds on it.
//
// After a start of all brokers the metadata may be an older copy. So a leader lists the heads first, and then commits
// its state under the new token. That state stays marked as unchecked while the store does not respond, or has another
// history. Only `troupe tier attach` chooses between two histories.
#pragma once

#include "runtime/storage/log/partition_log.hpp"
#include "runtime/tier/other_heads.hpp"
#include "runtime/tier/tier_ports.hpp"

namespace troupe::tier {

/// Whether the log reaches the end of `state`, with the same history as far as can be told.
bool continues(const storage::partition_log& log, const metadata::tier_state& state);

/// How the cluster stands to the store.
struct store_standing {
  metadata::writer_token writer = no_writer;
  bool is_owner = true;
  bool is_detached = false;
  bool was_never_attached = false; ///< so the operator has given up no history
};

class succession {
public:
  /// The references outlive it.
  succession(const tier_ports& ports, const metadata::shared_tier_state& state, other_heads& others, leader_epoch epoch)
      : ports_(ports), state_(state), others_(others), epoch_(epoch),
        patient_until_ms_(ports.now_ms() + store_patience_ms) {}

  /// Takes the next step, and returns the state to commit, if any. Not to be called while a commit is in flight.
  std::optional<metadata::tier_state> advance(const store_standing& cluster, bool is_leading);
  std::int64_t due_ms() const;

  /// Whether the state may be built on.
  bool is_settled() const { return has_listed_ && is_claimed() && state_->history.is_checked() && !is_undecided(); }
  bool may_lead() const;
  /// The store has another history, and an operator must choose.
  bool is_undecided() const;
  /// So it has been since the cluster started. A write would take offsets that the store may have.
  bool refuses_writes() const;
  bool is_patient() const { return ports_.now_ms() < patient_until_ms_ && pacer_.problem().empty(); }
  std::int64_t patient_until_ms() const { return patient_until_ms_; }
  std::string problem() const;

  /// The history for the next commit, if that does not depend on the heads.
  metadata::tier_history next_history() const;

private:
  bool is_claimed() const { return state_->history.writer() == cluster_.writer; }
  /// It has only begun to use the store, and no head in its folder continues it.
  bool is_new() const {
    return !state_->history.is_checked() && state_->history.checked_sequence == 0 && !others_.share_first_commit();
  }
  /// All heads in its folder are of histories that `tier attach` has given up.
  bool may_skip_heads() const;
  leader_epoch first_unchecked_epoch() const;

  const tier_ports& ports_;
  const metadata::shared_tier_state& state_;
  other_heads& others_;
  leader_epoch epoch_;
  std::int64_t patient_until_ms_;

  store_standing cluster_;
  bool has_listed_ = false;
  bool was_settled_ = false;
  std::int64_t list_at_ms_ = 0;
  step_pacer pacer_{ports_};
};

} // namespace troupe::tier
