#include "tests/simulation/transactions/transaction_checker.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

namespace {

using transaction_phase = observed_transaction::phase;

std::string position_text(log_position where) {
  return "partition " + std::to_string(where.partition) + " offset " + std::to_string(where.at);
}

bool writes_before(const observed_transaction& a, const observed_transaction& b) {
  return std::ranges::any_of(a.writes, [&](log_position x) {
    return std::ranges::any_of(b.writes, [&](log_position y) { return x.partition == y.partition && x.at < y.at; });
  });
}

} // namespace

observed_transaction& transaction_checker::begin(const std::string& producer) {
  return transactions_.emplace_back(observed_transaction{producer + "/" + std::to_string(transactions_.size())});
}

void transaction_checker::initialized(producer_session session) {
  auto& newest = epochs_[session.first];
  newest = std::max(newest, session.second);
}

bool transaction_checker::is_zombie(producer_session session) const {
  auto newest = epochs_.find(session.first);
  return newest != epochs_.end() && newest->second > session.second;
}

void transaction_checker::acknowledged(observed_transaction& in, log_position where, keyed_value record,
                                       bool by_zombie) {
  if (by_zombie)
    wrong("zombie write: " + in.name + " at " + position_text(where));
  if (!records_.emplace(where, written_record{&in, std::move(record)}).second)
    wrong("offset reused: " + position_text(where));
  in.writes.push_back(where);
}

void transaction_checker::committed(observed_transaction& transaction, bool by_zombie) {
  if (by_zombie)
    wrong("zombie commit: " + transaction.name);
  transaction.now = transaction_phase::committed;
}

void transaction_checker::passed_batch(observed_reader& by, std::int32_t partition, producer_session session,
                                       std::int32_t sequence, std::int32_t count) {
  auto& next = by.next_sequences[{partition, session}];
  if (sequence < next || (sequence > next && !is_compacted_))
    wrong("sequence: producer " + std::to_string(session.first) + " has " + std::to_string(sequence) + " instead of "
          + std::to_string(next) + " in partition " + std::to_string(partition));
  next = sequence + count;
}

void transaction_checker::read(observed_reader& by, log_position where, const keyed_value& record) {
  auto known = records_.find(where);
  auto what = by.name + " got " + record.value.value_or("a tombstone") + " at " + position_text(where);
  if (known == records_.end() || known->second.in->now == transaction_phase::aborted)
    return wrong("aborted read: " + what);
  if (known->second.in->now == transaction_phase::open)
    return wrong("precommitted read: " + what);
  if (known->second.content != record)
    return wrong("offset reused: " + what);
  known->second.in->was_read = true;
  by.seen.insert(where);
}

void transaction_checker::stalled(log_position last_stable, std::int64_t for_ms) {
  if (for_ms > simulated_transaction_timeout_ms + 10'000)
    report_.fail(outcome::liveness, "hanging transaction: " + position_text(last_stable));
}

void transaction_checker::drained(const observed_reader& by, const std::map<std::string, std::int64_t>& group_offsets) {
  check_reads(by, true);
  for (auto& other : readers_)
    check_reads(other, false);
  for (auto& [group, committed_offset] : group_offsets)
    check_exactly_once(group, committed_offset);
  report_.note(std::to_string(std::ranges::count_if(transactions_, &observed_transaction::took_effect)) + " of "
               + std::to_string(transactions_.size()) + " transactions committed; " + std::to_string(write_cycles())
               + " write cycles (G0), which Kafka allows");
}

/// A reader has seen every committed record that it has passed, unless a later committed one has the same key.
void transaction_checker::check_reads(const observed_reader& by, bool is_drained) {
  std::set<std::pair<std::int32_t, std::string>> later_keys;
  for (auto i = records_.rbegin(); i != records_.rend(); ++i) {
    auto& [where, record] = *i;
    if (!record.in->took_effect() || (!later_keys.emplace(where.partition, record.content.key).second && is_compacted_))
      continue;
    auto position = by.positions.find(where.partition);
    if (by.seen.contains(where) || (!is_drained && (position == by.positions.end() || position->second <= where.at)))
      continue;
    std::string anomaly = !is_drained           ? "fractured read"
                          : is_compacted_       ? "latest value lost"
                          : record.in->was_read ? "torn transaction"
                                                : "lost transaction";
    wrong(anomaly + ": " + by.name + " missed " + position_text(where) + " of " + record.in->name);
  }
}

void transaction_checker::check_exactly_once(const std::string& group, std::int64_t committed_offset) {
  std::map<std::int64_t, int> outputs;
  for (std::int64_t input = 0; input < committed_offset; ++input)
    outputs[input] = 0;
  for (auto& one : transactions_)
    if (one.input && one.input->first == group && one.took_effect())
      ++outputs[one.input->second];
  for (auto [input, count] : outputs)
    if (count != 1 || input >= committed_offset)
      wrong("exactly once: input " + std::to_string(input) + " of " + group + " has " + std::to_string(count)
            + " outputs, and the committed offset is " + std::to_string(committed_offset));
}

/// Between transactions that began one after the other.
std::size_t transaction_checker::write_cycles() const {
  std::size_t count = 0;
  for (std::size_t i = 1; i < transactions_.size(); ++i) {
    auto& a = transactions_[i - 1];
    auto& b = transactions_[i];
    count += a.took_effect() && b.took_effect() && writes_before(a, b) && writes_before(b, a);
  }
  return count;
}

} // namespace troupe::simulation::cluster
