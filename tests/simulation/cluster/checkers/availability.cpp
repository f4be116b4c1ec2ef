// While a fault lasts, and afterwards, no partition goes long without acknowledging a write, and no node keeps naming
// a leader that was replaced long ago.
#include "tests/simulation/cluster/checker.hpp"

#include <map>
#include <optional>

namespace troupe::simulation::cluster {

namespace {

class availability_checker final : public checker {
public:
  using checker::checker;

  void on(const fault_began& event) override { limits_ = event; }
  void on(const cluster_healed&) override { limits_.reset(); }

  void on(const write_wanted& event) override { waiting_since_ms_.emplace(event.where, event.at_ms); }
  void on(const write_done& event) override { waiting_since_ms_.erase(event.where); }

  void on(const time_passed& event) override {
    now_ms_ = event.at_ms;
    for (const auto& [where, since_ms] : waiting_since_ms_)
      if (limits_ && now_ms_ - since_ms > limits_->write_max_ms)
        too_late("availability: " + where.to_string() + " acknowledged no write for "
                 + std::to_string(now_ms_ - since_ms) + " ms; the limit is " + std::to_string(limits_->write_max_ms));
  }

  void on(const metadata_seen& event) override {
    newest_ = std::max(newest_, event.image->version());
    event.image->for_each_topic([&](const metadata::topic& topic) {
      if (event.image->version() == newest_)
        ids_[topic.name] = topic.id;
      for (std::size_t i = 0; i < topic.partitions.size(); ++i)
        epochs_[{topic.id, static_cast<std::int32_t>(i)}].emplace(topic.partitions[i].leader_epoch.value(),
                                                                  event.at_ms);
    });
  }

  void on(const leader_told& event) override {
    if (!limits_ || !limits_->stale_max_ms || event.leader < 0)
      return;
    const auto& epochs = epochs_[{ids_[event.where.topic], event.where.partition}];
    if (auto next = epochs.upper_bound(event.epoch);
        next != epochs.end() && now_ms_ - next->second > *limits_->stale_max_ms)
      too_late("availability: node " + std::to_string(event.node) + " of the plan names the leader of "
               + event.where.to_string() + " in epoch " + std::to_string(event.epoch) + ", which ended "
               + std::to_string(now_ms_ - next->second) + " ms ago");
  }

private:
  std::optional<fault_began> limits_;
  std::int64_t now_ms_ = 0;
  std::map<place, std::int64_t> waiting_since_ms_;
  metadata::metadata_version newest_;
  std::map<std::string, topic_id> ids_; ///< of the last topic of each name
  std::map<std::pair<topic_id, std::int32_t>, std::map<std::int32_t, std::int64_t>>
      epochs_; ///< when each leader epoch began
};

} // namespace

checker_ptr make_availability_checker(history& report, replica_disks& disks) {
  return std::make_unique<availability_checker>(report, disks);
}

} // namespace troupe::simulation::cluster
