// Who reads from a follower is given nothing that no leader has called committed, and is told of no more; and where he
// stopped is where he goes on.
#include "tests/simulation/cluster/checker.hpp"

#include <algorithm>
#include <iterator>
#include <map>

namespace troupe::simulation::cluster {

namespace {

class follower_checker final : public checker {
public:
  using checker::checker;

  void on(const metadata_seen& event) override {
    event.image->for_each_topic([&](const metadata::topic& topic) {
      for (std::size_t i = 0; i < topic.partitions.size(); ++i)
        if (auto& state = topic.partitions[i]; state.leader != metadata::no_leader)
          leaders_[place{topic.name, static_cast<std::int32_t>(i)}][state.leader_epoch] = state.leader;
    });
  }

  // Who led until now may know what it told nobody while it did.
  void on(const high_watermark_known& event) override {
    if (event.leads || led_before(event.node, event.where, event.epoch))
      raise(event.where, event.high_watermark);
  }

  void on(const records_read& event) override { raise(event.where, event.high_watermark); }

  void on(const follower_read& event) override {
    auto& what = event.what;
    // A follower may have sent the consumer to the leader, whom it did not know.
    const auto& leaders = leaders_[what.where];
    if (const auto leader = leaders.find(leader_epoch{what.by_epoch});
        leader != leaders.end() && leader->second == event.node)
      raise(what.where, what.high_watermark);
    auto name = "followers: node " + std::to_string(event.node.value()) + " as a follower ";
    auto most = committed_[what.where];
    if (what.high_watermark > most)
      wrong(name + "says that " + what.where.to_string() + " is committed up to " + std::to_string(what.high_watermark)
            + ", and its leaders only up to " + std::to_string(most));
    if (what.records.empty())
      return;
    if (what.records.back().offset >= most)
      wrong(name + "gives offset " + std::to_string(what.records.back().offset) + " of " + what.where.to_string()
            + ", which is committed up to " + std::to_string(most));
    if (!disks().are_compacted() && what.records.front().offset > std::max(what.from, what.log_start))
      wrong(name + "is asked for offset " + std::to_string(what.from) + " of " + what.where.to_string() + " and gives "
            + std::to_string(what.records.front().offset));
  }

private:
  void raise(const place& where, std::int64_t high_watermark) {
    auto& most = committed_[where];
    most = std::max(most, high_watermark);
  }

  bool led_before(node_id node, const place& where, leader_epoch epoch) {
    auto& leaders = leaders_[where];
    auto later = leaders.lower_bound(epoch);
    return later != leaders.begin() && std::prev(later)->second == node;
  }

  std::map<place, std::int64_t> committed_; ///< as any leader has said
  std::map<place, std::map<leader_epoch, node_id>> leaders_;
};

} // namespace

checker_ptr make_follower_checker(history& report, replica_disks& disks) {
  return std::make_unique<follower_checker>(report, disks);
}

} // namespace troupe::simulation::cluster
