// Records what transactional producers did and what read_committed consumers saw, and fails the run on an anomaly.
//
// A record may be read only after its producer has requested the commit. That also excludes cycles of write-read
// dependencies (G1c): in a cycle, some transaction is read before it has ended.
#pragma once

#include "tests/simulation/history.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace troupe::simulation::cluster {

struct log_position {
  std::int32_t partition = 0;
  std::int64_t at = 0;

  auto operator<=>(const log_position&) const = default;
};

struct keyed_value {
  std::string key;
  std::optional<std::string> value;

  bool operator==(const keyed_value&) const = default;
};

using producer_session = std::pair<std::int64_t, std::int16_t>; ///< id and epoch

struct observed_transaction {
  enum class phase { open, aborted, commit_requested, committed };

  std::string name;
  phase now = phase::open;
  std::optional<std::pair<std::string, std::int64_t>> input = {}; ///< the group, and the input offset that it processes
  std::vector<log_position> writes = {};
  bool was_read = false;

  bool took_effect() const { return was_read || now == phase::committed; }
};

struct written_record {
  observed_transaction* in;
  keyed_value content;
};

/// One consumer, which reads every partition from its start.
struct observed_reader {
  std::string name;
  std::set<log_position> seen = {};
  std::map<std::int32_t, std::int64_t> positions = {};
  std::map<std::pair<std::int32_t, producer_session>, std::int32_t> next_sequences = {};
};

constexpr std::int32_t simulated_transaction_timeout_ms = 4'000;

class transaction_checker {
public:
  transaction_checker(history& report, bool is_compacted) : report_(report), is_compacted_(is_compacted) {}

  observed_transaction& begin(const std::string& producer);
  void initialized(producer_session session);
  /// Whether InitProducerId has already returned a later epoch.
  bool is_zombie(producer_session session) const;
  /// `by_zombie`: when the request was first sent.
  void acknowledged(observed_transaction& in, log_position where, keyed_value record, bool by_zombie);
  void committed(observed_transaction& transaction, bool by_zombie);

  observed_reader& add_reader(std::string name) { return readers_.emplace_back(observed_reader{std::move(name)}); }
  /// Every data batch, also an aborted one.
  void passed_batch(observed_reader& by, std::int32_t partition, producer_session session, std::int32_t sequence,
                    std::int32_t count);
  void read(observed_reader& by, log_position where, const keyed_value& record);
  /// In a healthy cluster without producers.
  void stalled(log_position last_stable, std::int64_t for_ms);

  /// For a reader that started after the last producer stopped, and has reached the ends.
  void drained(const observed_reader& by, const std::map<std::string, std::int64_t>& group_offsets);
  std::size_t record_count() const { return records_.size(); }
  const std::map<log_position, written_record>& records() const { return records_; }

private:
  void check_reads(const observed_reader& by, bool is_drained);
  void check_exactly_once(const std::string& group, std::int64_t committed_offset);
  std::size_t write_cycles() const;
  void wrong(const std::string& why) { report_.fail(outcome::correctness, why); }

  history& report_;
  bool is_compacted_;
  std::deque<observed_transaction> transactions_;
  std::deque<observed_reader> readers_;
  std::map<log_position, written_record> records_;
  std::map<std::int64_t, std::int16_t> epochs_;
};

} // namespace troupe::simulation::cluster
