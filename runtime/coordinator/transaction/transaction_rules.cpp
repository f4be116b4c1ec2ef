#include "runtime/coordinator/transaction/transaction_rules.hpp"

#include <algorithm>

namespace troupe::coordinator {

namespace {

void prepare(transaction_state& state, bool commits, bool bumps_epoch) {
  state.status = commits ? transaction_status::prepare_commit : transaction_status::prepare_abort;
  state.bumped_epoch = bumps_epoch;
  if (!bumps_epoch)
    return;
  state.previous = state.producer;
  state.producer.epoch = std::min(state.producer.epoch, last_producer_epoch) + 1;
}

/// The coordinator ends the transaction itself, and the new epoch fences its producer.
void abort_and_fence(transaction_state& state) { prepare(state, /*commits=*/false, /*bumps_epoch=*/true); }

bool is_previous(const transaction_state& state, producer_identity producer) {
  return producer.id != no_producer_id && producer == state.previous;
}

errc check_identity(const transaction_state& state, producer_identity producer) {
  if (producer == state.producer && producer.epoch <= last_producer_epoch)
    return errc::none;
  return producer.id == state.producer.id || is_previous(state, producer) ? errc::producer_fenced
                                                                          : errc::invalid_producer_id_mapping;
}

transition apply_init(std::optional<transaction_state>& known, const init_producer& command) {
  auto takes_over = command.producer.id == no_producer_id;
  if (known && !takes_over && command.producer != known->producer && command.producer != known->previous)
    return {errc::producer_fenced};
  auto& state = known ? *known : known.emplace();
  if (state.status == transaction_status::empty && is_previous(state, command.producer))
    return {.writes = true}; // a retry
  if (state.status == transaction_status::ongoing) {
    abort_and_fence(state);
    state.previous = command.producer;
    return {.writes = true, .repeats = true};
  }
  if (state.producer.id == no_producer_id || state.producer.epoch >= last_producer_epoch)
    state.producer = {command.unused_id, producer_epoch{0}};
  else
    state.producer.epoch = state.producer.epoch + 1;
  state.previous = command.producer;
  state.status = transaction_status::empty;
  state.timeout_ms = command.timeout_ms;
  state.started_at = no_timestamp;
  return {.writes = true};
}

transition apply_add(transaction_state& state, const add_to_transaction& command, timestamp_ms now) {
  if (auto code = outcome_without_change(state, command))
    return {*code};
  auto& all = state.partitions;
  auto added = all.insert(all.end(), command.partitions.begin(), command.partitions.end());
  std::sort(added, all.end());
  std::inplace_merge(all.begin(), added, all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  if (state.status != transaction_status::ongoing)
    state.started_at = now;
  state.status = transaction_status::ongoing;
  state.previous = {};
  return {.writes = true};
}

// A retry is written too: that proves that no other coordinator has started the next transaction meanwhile.
transition apply_end(transaction_state& state, const end_transaction& command, timestamp_ms now) {
  auto has_outcome =
      state.status == (command.commits ? transaction_status::complete_commit : transaction_status::complete_abort);
  if (command.bumps_epoch && is_previous(state, command.producer)) {
    if (!has_outcome)
      return {state.status == transaction_status::empty ? errc::producer_fenced : errc::invalid_txn_state};
    if (state.producer.epoch > last_producer_epoch) // a timeout took the last epoch
      state.producer = {command.unused_id, producer_epoch{0}};
    return {.writes = true};
  }
  if (auto code = check_identity(state, command.producer); code != errc::none)
    return {code};
  if (state.status != transaction_status::ongoing) {
    if (!command.bumps_epoch && has_outcome)
      return {.writes = true};
    if (!command.bumps_epoch || command.commits)
      return {errc::invalid_txn_state};
    state.started_at = now;
  }
  prepare(state, command.commits, command.bumps_epoch);
  if (state.producer.epoch > last_producer_epoch)
    state.next_id = command.unused_id;
  return {.writes = true};
}

} // namespace

std::optional<errc> outcome_without_change(const transaction_state& state, const add_to_transaction& command) {
  if (auto code = check_identity(state, command.producer); code != errc::none)
    return code;
  const auto& all = state.partitions;
  if (std::ranges::all_of(command.partitions, [&](auto& one) { return std::ranges::binary_search(all, one); }))
    return errc::none;
  if (command.verify_only)
    return errc::transaction_abortable;
  return std::nullopt;
}

transition apply_command(std::optional<transaction_state>& state, const transaction_command& command,
                         timestamp_ms now) {
  if (auto* init = std::get_if<init_producer>(&command))
    return apply_init(state, *init);
  if (!state)
    return {errc::invalid_producer_id_mapping};
  if (auto* add = std::get_if<add_to_transaction>(&command))
    return apply_add(*state, *add, now);
  return apply_end(*state, std::get<end_transaction>(command), now);
}

void time_out(transaction_state& state) { abort_and_fence(state); }

void retire_producer(transaction_state& state) {
  state.producer.epoch = last_producer_epoch + 1;
  state.previous = {};
  state.next_id = no_producer_id;
}

void revoke_ambiguous_commit(transaction_state& state) {
  if (state.status == transaction_status::prepare_commit && !state.bumped_epoch)
    state.status = transaction_status::prepare_abort;
}

void complete(transaction_state& state) {
  state.status = state.status == transaction_status::prepare_commit ? transaction_status::complete_commit
                                                                    : transaction_status::complete_abort;
  state.producer = next_identity(state);
  state.next_id = no_producer_id;
  state.partitions = std::vector<transaction_partition>{}; // frees the memory
}

producer_identity next_identity(const transaction_state& state) {
  return state.next_id == no_producer_id ? state.producer : producer_identity{state.next_id, producer_epoch{0}};
}

} // namespace troupe::coordinator
