// What write caching promises when any number of replicas fail. The death of processes loses nothing, and that of
// machines at most one window of acknowledged records. An offset that a consumer has seen gets another record only in
// another leader epoch.
#pragma once

#include "tests/simulation/history.hpp"
#include "tests/simulation/ledger.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <vector>

namespace troupe::simulation::cluster {

struct window_promise {
  std::int64_t flush_ms = 0;
  std::int64_t flush_bytes = 0;
  bool is_timely = false;   ///< nothing delays a sync, so older records than the window are never lost
  std::string synced_topic; ///< it may lose nothing
};

class window_checker {
public:
  struct write {
    std::int64_t offset = 0;
    std::string value;
    std::int64_t sent_ms = 0;
    std::int64_t acknowledged_ms = 0;
  };

  window_checker(history& report, window_promise promise) : report_(report), promise_(std::move(promise)) {}

  /// `loses_cache`: its machine has failed, not only its process.
  void node_failed(std::int64_t at_ms, bool loses_cache = true) {
    failures_ms_.push_back(at_ms);
    last_cache_lost_ms_ = loses_cache ? at_ms : last_cache_lost_ms_;
  }
  void acknowledged(const place& where, write what) { writes_[where].push_back(std::move(what)); }
  /// Checks that a failure of all machines right now would take at most one window.
  void check_unsynced(const place& where, const std::function<bool(std::int64_t offset)>& is_synced);
  void read(const place& where, std::int64_t offset, std::int32_t epoch, const std::string& value);
  /// `log`: all that the partition holds in the end, by offset.
  void drained(const place& where, const std::map<std::int64_t, std::string>& log);
  std::uint64_t record_count() const { return seen_.size(); }

private:
  /// How many failures there were before that time.
  std::size_t failures_before(std::int64_t at_ms) const;
  void check_cause(const place& where, const write& lost);
  bool exceeds_window(std::int64_t span_ms, std::int64_t size_bytes) const;
  /// Records that one failure has taken.
  void check_window(const place& where, const std::vector<const write*>& lost);

  history& report_;
  window_promise promise_;
  std::vector<std::int64_t> failures_ms_;
  std::int64_t last_cache_lost_ms_ = -1;
  std::map<place, std::vector<write>> writes_;
  std::map<std::tuple<place, std::int64_t, std::int32_t>, std::string> seen_; ///< by offset and leader epoch
};

} // namespace troupe::simulation::cluster
