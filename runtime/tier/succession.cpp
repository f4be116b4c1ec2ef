#include "runtime/tier/succession.hpp"

#include "runtime/tier/history.hpp"
#include "runtime/tier/ownership_watch.hpp"

#include <algorithm>

namespace troupe::tier {

bool continues(const storage::partition_log& log, const metadata::tier_state& state) {
  auto own = log.epoch_at(state.end - 1);
  return log.log_end() >= state.end
         && (own == state.last_epoch || own == no_leader_epoch || state.last_epoch == no_leader_epoch);
}

std::optional<metadata::tier_state> succession::advance(const store_standing& cluster, bool is_leading) {
  auto was_reopened = std::exchange(was_settled_, is_settled()) && !state_->history.is_checked(); // by a repair
  if (std::exchange(cluster_, cluster).writer != cluster.writer || was_reopened) {
    has_listed_ = false;
    list_at_ms_ = 0;
  }
  if (!state_ || is_settled())
    return std::nullopt;
  if (ports_.now_ms() >= pacer_.earliest_ms(list_at_ms_))
    others_.refresh(pacer_.then<void>([this] {
      has_listed_ = true;
      list_at_ms_ = ports_.now_ms() + ports_.options.grace_ms();
      pacer_.clear();
    }));
  auto next = *state_;
  next.history = next_history();
  ++next.sequence;
  if (has_listed_ && (!others_.has_undecided(cluster.writer) || (may_skip_heads() && cluster.is_owner))) {
    next.history.unchecked_epoch = no_leader_epoch;
    next.history.checked_sequence = 0;
    next.sequence = std::max(next.sequence, others_.highest_sequence() + 1);
    return next;
  }
  auto needs_claim = !is_claimed() && (has_listed_ || (!is_leading && !may_lead() && !is_patient()));
  return needs_claim ? std::optional{next} : std::nullopt;
}

std::int64_t succession::due_ms() const {
  if (!state_ || is_settled())
    return INT64_MAX;
  return std::min(pacer_.earliest_ms(list_at_ms_), !may_lead() && is_patient() ? patient_until_ms_ : INT64_MAX);
}

bool succession::may_lead() const {
  return cluster_.writer == no_writer || state_->kind == metadata::tier_kind::none || is_claimed();
}

bool succession::may_skip_heads() const {
  auto is_abandoned = [this](auto writer) { return ports_.board.is_abandoned(writer.value()); };
  return is_new() && !cluster_.was_never_attached
         && std::ranges::all_of(others_.undecided_writers(cluster_.writer), is_abandoned);
}

bool succession::is_undecided() const {
  return has_listed_ && is_claimed() && others_.has_undecided(cluster_.writer)
         && (!may_skip_heads() || cluster_.is_detached);
}

bool succession::refuses_writes() const {
  return !state_->history.is_checked() && state_->kind != metadata::tier_kind::none
         && (has_listed_ ? is_undecided() : cluster_.is_detached && !is_new());
}

std::string succession::problem() const {
  if (!is_undecided())
    return pacer_.problem();
  return std::string{"it has another history"} + (refuses_writes() ? ", so writes are refused; " : "; ")
         + std::string{attach_advice};
}

metadata::tier_history succession::next_history() const {
  auto history = state_->history;
  if (has_listed_)
    merge_old_writers(history, others_.sequences());
  if (!is_claimed() && history.is_checked()) {
    history.unchecked_epoch = first_unchecked_epoch();
    history.checked_sequence = state_->sequence;
  }
  begin_writer(history, cluster_.writer, state_->sequence + 1);
  return history;
}

// Earlier leaders have waited for the store only if the partition used it under a token.
leader_epoch succession::first_unchecked_epoch() const {
  if (state_->kind != metadata::tier_kind::none && !state_->history.writers.empty())
    return epoch_;
  const auto& key = state_->manifest;
  auto id = id_of(folder_of_key(key), key);
  return id && id->epoch < epoch_ ? id->epoch + 1 : leader_epoch{0};
}

} // namespace troupe::tier
