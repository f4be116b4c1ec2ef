// A lasting fault causes little churn: healthy brokers are not fenced, the others only a few times, and leaders change
// only a few times. Once the cluster has settled, no broker is fenced and no partition changes.
#include "tests/simulation/cluster/checker.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace troupe::simulation::cluster {

namespace {

class stability_checker final : public checker {
public:
  using checker::checker;

  void on(const fault_began& event) override { limits_ = event; }
  void on(const cluster_settled&) override { is_settled_ = true; }
  void on(const cluster_healed&) override { limits_.reset(); }

  void on(const metadata_seen& event) override {
    if (event.image->version() <= newest_->version())
      return;
    auto before = std::exchange(newest_, event.image);
    if (!limits_)
      return;
    newest_->for_each_broker([&](const metadata::broker& now) {
      if (const auto* was = before->find_broker(now.node); was && !was->fenced && now.fenced)
        count_fencing(*limits_, now.node);
    });
    newest_->for_each_topic([&](const metadata::topic& topic) {
      for (std::int32_t i = 0; i < std::ssize(topic.partitions); ++i)
        if (const auto* was = before->find_partition({topic.id, partition_id{i}}))
          compare(*limits_, {topic.name, i}, *was, *topic.find_partition(partition_id{i}));
    });
  }

private:
  void count_fencing(const fault_began& limits, node_id node) {
    auto name = "stability: broker " + std::to_string(node.value());
    if (is_settled_ || std::ranges::count(limits.affected, node) == 0)
      too_late(name + " is healthy and was fenced");
    else if (++fencings_[node] > limits.fencings_max)
      too_late(name + " was fenced " + std::to_string(fencings_[node]) + " times");
  }

  void compare(const fault_began& limits, const place& where, const metadata::partition& was,
               const metadata::partition& now) {
    auto name = "stability: " + where.to_string();
    if (is_settled_ && was.partition_epoch != now.partition_epoch)
      too_late(name + " changed its leader, ISR or replicas after the cluster had settled");
    else if (was.leader != now.leader && ++elections_[where] > limits.elections_max)
      too_late(name + " changed its leader " + std::to_string(elections_[where]) + " times");
  }

  metadata::image_ptr newest_ = metadata::metadata_image::empty();
  std::optional<fault_began> limits_;
  bool is_settled_ = false;
  std::map<node_id, int> fencings_;
  std::map<place, int> elections_;
};

} // namespace

checker_ptr make_stability_checker(history& report, replica_disks& disks) {
  return std::make_unique<stability_checker>(report, disks);
}

} // namespace troupe::simulation::cluster
