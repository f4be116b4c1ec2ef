#include "runtime/tier/succession.hpp"

#include "runtime/metadata/metadata_version.hpp"
#include "runtime/tier/history.hpp"

#include <algorithm>

namespace troupe::tier {

namespace {

/// Whether another writer took over right after `state`, and used offsets at which the log has records. It may be a
/// clone that never had them, and then the log is their only copy.
bool displaces_records(const stored_head& head, const metadata::tier_state& state, const storage::partition_log& log) {
  auto base = state.history.is_checked() ? state.sequence : state.history.checked_sequence;
  if (!head.listed || writer_at(head.state.history, base + 1) == writer_at(head.state.history, base))
    return false;
  return std::ranges::any_of(head.listed->epochs, [&](const storage::epoch_start& one) {
    return one.start >= std::max(state.end, log.log_start()) && one.start < log.log_end()
           && log.epoch_at(one.start) != one.epoch;
  });
}

} // namespace

bool continues(const storage::partition_log& log, const metadata::tier_state& state) {
  auto own = log.epoch_at(state.end - 1);
  return log.log_end() >= state.end
         && (own == state.last_epoch || own == no_leader_epoch || state.last_epoch == no_leader_epoch);
}

std::optional<metadata::tier_state> succession::advance(metadata::writer_token writer, bool is_leading) {
  first_sequence_ = first_sequence_.value_or(state_->sequence);
  auto previous = std::exchange(writer_, writer);
  auto needs_commit = !is_claimed() || !state_->history.is_checked();
  if (std::exchange(was_settled_, is_settled()) && needs_commit) {
    has_listed_ = false;
    is_continuous_ = previous != no_writer && state_->history.is_checked();
  }
  if (!state_ || is_settled())
    return std::nullopt;
  if (has_listed_)
    return decide(is_leading);
  if (pacer_.may_begin())
    others_.refresh(pacer_.then<void>([this] {
      has_listed_ = true;
      pacer_.clear();
    }));
  if (is_leading || may_lead() || (is_patient() && (has_paused_ || state_->history.is_checked())))
    return std::nullopt;
  auto next = *state_;
  next.history = next_history();
  ++next.sequence;
  return next;
}

std::int64_t succession::due_ms() const {
  if (!state_ || has_listed_)
    return INT64_MAX;
  return std::min(pacer_.earliest_ms(0), !may_lead() && is_patient() ? patient_until_ms_ : INT64_MAX);
}

bool succession::may_lead() const {
  if (adopting_from_ == state_->sequence)
    return false;
  return writer_ == no_writer || state_->kind == metadata::tier_kind::none
         || (is_claimed() && (state_->history.is_checked() || state_->sequence != first_sequence_));
}

std::string succession::problem() const {
  if (!has_listed_ || !is_behind())
    return pacer_.problem();
  return "the object store has a newer head than the metadata, so nothing is uploaded or removed; using it needs "
         "metadata.version 10: "
         + std::string{metadata::finalize_upgrade_hint};
}

metadata::tier_history succession::next_history() const {
  auto history = state_->history;
  if (!is_claimed() && history.is_checked()) {
    history.unchecked_epoch = doubtful_epoch();
    history.checked_sequence = state_->sequence;
  }
  begin_writer(history, writer_, state_->sequence + 1);
  return history;
}

/// Records of this epoch and later may have been appended after the metadata went back in time.
leader_epoch succession::doubtful_epoch() const {
  const auto& history = state_->history;
  if (!history.is_checked())
    return history.unchecked_epoch;
  if (state_->kind != metadata::tier_kind::none && !history.writers.empty())
    return epoch_; // no leader has served under this token
  const auto& key = state_->manifest;
  auto id = id_of(key.substr(0, key.rfind('/') + 1), key);
  return id && id->epoch < epoch_ ? id->epoch + 1 : leader_epoch{0};
}

// Older records that the head contradicts were never committed, or were given up in an unclean election.
bool succession::may_adopt(const metadata::tier_state& head) const {
  // Such a head has no records, and its leader never waits for the store: it would pause and resume forever.
  if (head.kind == metadata::tier_kind::none && writer_ != no_writer)
    return false;
  // Records were appended unchecked and have been deleted. The start would then cut off the head's own records.
  if (auto since = state_->history.unchecked_epoch;
      since > leader_epoch{0} && !state_->has_records() && state_->last_epoch >= since)
    return false;
  if (continues(log_, head))
    return log_.epoch_at(head.end - 1) < doubtful_epoch() || head.end <= state_->end;
  return writer_ != no_writer && (log_.last_record_epoch() < doubtful_epoch() || log_.log_end() <= state_->end);
}

std::optional<metadata::tier_state> succession::decide(bool is_leading) {
  const auto* newer = is_continuous_ ? nullptr : others_.successor();
  auto adopts = newer != nullptr && may_adopt(newer->state) && !displaces_records(*newer, *state_, log_);
  wants_pause_ = adopts && is_leading && writer_ != no_writer;
  if (wants_pause_ || (!adopts && writer_ == no_writer))
    return std::nullopt;
  auto next = adopts ? newer->state : *state_;
  next.history.unchecked_epoch = no_leader_epoch;
  next.history.checked_sequence = 0;
  next.history.is_adopted |= adopts;
  begin_writer(next.history, writer_, next.sequence + 1);
  next.sequence = std::max(state_->sequence, others_.highest_sequence()) + 1;
  if (adopts) {
    adopting_from_ = state_->sequence;
    has_listed_ = false; // the heads are its own then
  }
  return next;
}

} // namespace troupe::tier
