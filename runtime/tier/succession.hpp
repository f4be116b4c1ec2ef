// Settles a partition's state with the heads in the store before a new writer builds on it.
//
// After a start of all brokers the metadata may be an older copy. So a leader lists the heads first, and then commits:
//
//   a newer head, if there is one and nothing has been appended in its place        (adopted)
//   its own state under the new token, above all other heads                        (claimed)
//   the same, marked as unchecked, if the store does not respond                    (checked later)
//
// Each of these replaces one sequence, so a leader that has seen its own commit knows that no adoption is in flight.
#pragma once

#include "runtime/storage/log/partition_log.hpp"
#include "runtime/tier/other_heads.hpp"
#include "runtime/tier/tier_ports.hpp"

namespace troupe::tier {

/// Whether the log reaches the end of `state`, with the same history as far as can be told.
bool continues(const storage::partition_log& log, const metadata::tier_state& state);

class succession {
public:
  /// The references outlive it. `has_paused`: it waits for the store although the state is unchecked already.
  succession(const tier_ports& ports, const storage::partition_log& log, const metadata::shared_tier_state& state,
             other_heads& others, leader_epoch epoch, bool has_paused)
      : ports_(ports), log_(log), state_(state), others_(others), epoch_(epoch), has_paused_(has_paused),
        patient_until_ms_(ports.now_ms() + store_patience_ms) {}

  /// Takes the next step, and returns the state to commit, if any. Not to be called while a commit is in flight.
  std::optional<metadata::tier_state> advance(metadata::writer_token writer, bool is_leading);
  std::int64_t due_ms() const;

  /// Whether the state may be built on.
  bool is_settled() const { return has_listed_ && is_claimed() && state_->history.is_checked() && !is_behind(); }
  bool may_lead() const;
  bool wants_pause() const { return wants_pause_; }
  bool is_patient() const { return ports_.now_ms() < patient_until_ms_ && pacer_.problem().empty(); }
  std::int64_t patient_until_ms() const { return patient_until_ms_; }
  std::string problem() const;

  /// The history for the next commit, if that does not depend on the heads.
  metadata::tier_history next_history() const;

private:
  bool is_claimed() const { return state_->history.writer() == writer_; }
  /// Below metadata.version 10, two histories cannot share a folder.
  bool is_behind() const { return writer_ == no_writer && !others_.empty(); }
  leader_epoch doubtful_epoch() const;
  bool may_adopt(const metadata::tier_state& head) const;
  std::optional<metadata::tier_state> decide(bool is_leading);

  const tier_ports& ports_;
  const storage::partition_log& log_;
  const metadata::shared_tier_state& state_;
  other_heads& others_;
  leader_epoch epoch_;
  bool has_paused_;
  std::int64_t patient_until_ms_;

  metadata::writer_token writer_ = no_writer;
  std::optional<std::uint64_t> first_sequence_; ///< of the state that this leadership has found
  bool has_listed_ = false;
  bool was_settled_ = false;
  bool is_continuous_ = false; ///< it has been leading while the token changed, so these metadata are no copy
  std::optional<std::uint64_t> adopting_from_; ///< the sequence that an adoption in flight replaces
  bool wants_pause_ = false;
  step_pacer pacer_{ports_};
};

} // namespace troupe::tier
