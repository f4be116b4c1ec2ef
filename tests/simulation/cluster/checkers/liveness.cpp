// Every partition takes writes again soon after nothing goes wrong any more, and at once when all is whole; who waits
// for them then has them at once, too.
#include "tests/simulation/cluster/checker.hpp"

#include <algorithm>
#include <map>

namespace troupe::simulation::cluster {

namespace {

/// On virtual time. Sessions run out, the quorum elects, replicas come back, and a client gives up on a silent
/// connection.
constexpr std::int64_t recovery_max_ms = 30'000;
constexpr std::int64_t answer_max_ms = 3'000;
constexpr std::int64_t lag_max_ms = 3'000;

class liveness_checker final : public checker {
public:
  using checker::checker;

  void on(const cluster_healed&) override { limit_ms_ = recovery_max_ms; }
  void on(const cluster_whole&) override {
    limit_ms_ = answer_max_ms;
    is_whole_ = true;
  }

  void on(const write_wanted& event) override { wanted_[event.where] = {event.at_ms, limit_ms_}; }

  void on(const write_done& event) override {
    if (is_whole_ && event.end > read_up_to_[event.where]) // a consumer may be quicker than the answer
      unread_[event.where].emplace(event.end, event.at_ms);
    auto wanted = wanted_.extract(event.where);
    if (wanted.empty())
      return;
    auto took_ms = event.at_ms - wanted.mapped().since_ms;
    if (took_ms > wanted.mapped().limit_ms)
      too_late("liveness: a write to " + event.where.to_string() + " took " + std::to_string(took_ms)
               + " ms, and may take " + std::to_string(wanted.mapped().limit_ms));
  }

  void on(const tail_read& event) override {
    auto& unread = unread_[event.where];
    if (!unread.empty() && event.at_ms - unread.begin()->second > lag_max_ms)
      too_late("liveness: " + event.where.to_string() + " up to " + std::to_string(unread.begin()->first)
               + " was acknowledged, and " + std::to_string(event.at_ms - unread.begin()->second)
               + " ms later its consumer was not past it, which may take " + std::to_string(lag_max_ms));
    unread.erase(unread.begin(), unread.upper_bound(event.end));
    auto& end = read_up_to_[event.where];
    end = std::max(end, event.end);
  }

private:
  struct wish {
    std::int64_t since_ms = 0;
    std::int64_t limit_ms = 0;
  };

  std::int64_t limit_ms_ = recovery_max_ms;
  bool is_whole_ = false;
  std::map<place, wish> wanted_;
  std::map<place, std::int64_t> read_up_to_;
  std::map<place, std::map<std::int64_t, std::int64_t>> unread_; ///< when it was acknowledged, by its end
};

} // namespace

checker_ptr make_liveness_checker(history& report, replica_disks& disks) {
  return std::make_unique<liveness_checker>(report, disks);
}

} // namespace troupe::simulation::cluster
