#include "tests/simulation/queues/queue_checker.hpp"

#include "runtime/base/cursor.hpp"
#include "runtime/share/delivery_window.hpp"

namespace troupe::simulation::cluster {

void queue_checker::wrong(log_position where, const std::string& why) {
  report_.fail(outcome::correctness, "queue: offset " + std::to_string(where.at) + " of partition "
                                         + std::to_string(where.partition) + " " + why);
}

void queue_checker::produced(log_position where, const std::string& value) {
  auto& known = jobs_[where].value;
  if (!known.empty() && known != value)
    wrong(where, "has two values");
  known = value;
}

void queue_checker::delivered(log_position where, const std::string& value, std::int16_t count,
                              std::uint64_t requested_at) {
  produced(where, value);
  if (jobs_[where].confirmed_at <= requested_at)
    wrong(where, "was delivered after its acknowledgement was confirmed");
  if (count < 1 || count > simulated_delivery_limit)
    wrong(where, "has the delivery count " + std::to_string(count));
}

void queue_checker::confirmed(log_position where) {
  auto& at = jobs_[where].confirmed_at;
  at = std::min(at, ++confirmations_);
}

void queue_checker::drained() {
  for (const auto& [where, one] : jobs_)
    if (!one.is_processed && !dead_.contains(one.value))
      return wrong(where, "is lost: it was neither accepted nor dead-lettered");
}

void queue_checker::counted(std::int64_t failed, std::int64_t discarded) {
  // A producer that retries can store one value at two offsets, and both can fail.
  const auto letters = std::ranges::count_if(jobs_, [&](const auto& job) { return dead_.contains(job.second.value); });
  if (failed > letters || discarded > 0)
    report_.fail(outcome::correctness, "queue: " + std::to_string(failed) + " failed and " + std::to_string(discarded)
                                           + " discarded records, but " + std::to_string(letters) + " dead letters");
}

void queue_checker::stored(const coordinator::share_state& state) {
  constexpr std::int8_t same_as_snapshot = 4;
  constexpr std::int8_t history_follows = 8;
  std::int64_t finished = 0;
  std::int64_t unfinished = 0;
  std::int64_t in_snapshot = 0;
  std::int64_t histories = 0;
  std::int64_t totals_bytes = 0;
  for (read_cursor from{state.runs}; from.ok() && from.remaining() > 0;) {
    const auto length = from.varlong();
    if (length < -1) { // the lost and the spent records have two numbers each
      from.varlong();
      from.varlong();
      totals_bytes += 20;
      continue;
    }
    const auto code = length > 0 ? from.number<std::int8_t>() : history_follows; // totals have three numbers too
    if (length > 0) {
      const auto is_finished = share::record_state{code} == share::record_state::finished;
      (code == same_as_snapshot ? in_snapshot : is_finished ? finished : unfinished) += length;
      from.number<std::int8_t>();
    }
    histories += (code & history_follows) != 0 && length != 0 ? 1 : 0;
    for (int number = 0; number < 3 && (code & history_follows) != 0; ++number)
      from.varlong();
  }
  constexpr auto without_history_max = 5 * simulated_lock_limit; // a record that waits for a retry has a history
  const auto waiting_max = histories > 0 ? share::waiting_records_max : without_history_max;
  constexpr auto recent_changes_bytes = 400; // of finished runs between those that a snapshot has
  const auto bytes_max =
      16 + totals_bytes + 8 * unfinished + 12 * histories + (in_snapshot > 0 ? recent_changes_bytes : 0);
  if (state.finished < finished || state.finished > finished + in_snapshot
      || unfinished > waiting_max + simulated_lock_limit + simulated_batch_records_max
      || std::ssize(state.runs) > bytes_max)
    report_.fail(outcome::correctness, "queue: a stored state has " + std::to_string(state.runs.size()) + " bytes for "
                                           + std::to_string(unfinished) + " unfinished and " + std::to_string(finished)
                                           + " finished records, and counts " + std::to_string(state.finished));
}

} // namespace troupe::simulation::cluster
