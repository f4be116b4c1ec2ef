// A replica that has lost committed records with its machine's cache is neither in sync nor eligible once its broker
// has registered again. Its log must first be compared with the others.
#include "tests/simulation/cluster/checker.hpp"

#include <map>
#include <utility>

namespace troupe::simulation::cluster {

namespace {

class eligibility_checker final : public checker {
public:
  using checker::checker;

  void on(const high_watermark_known& event) override { committed_[event.node][event.where] = event.high_watermark; }
  void on(const log_cut& event) override { committed_[event.node].erase(event.where); }

  void on(const node_failed& event) override {
    for (const auto& [where, end] : std::exchange(committed_[event.node], {}))
      if (event.loses_cache && end > 0 && newest_->find_topic(where.topic)
          && !disks().holds(event.node, where, end - 1))
        incomplete_[event.node].push_back(where);
  }

  void on(const metadata_seen& event) override {
    if (event.image->version() <= newest_->version())
      return;
    auto before = std::exchange(newest_, event.image);
    // A failback creates a topic again under its name, and the new one owes nothing to the old one.
    auto is_deleted = [&](const place& where) {
      const auto* topic = before->find_topic(where.topic);
      return topic != nullptr && newest_->find_topic(topic->id) == nullptr;
    };
    for (auto& [node, ends] : committed_)
      std::erase_if(ends, [&](const auto& one) { return is_deleted(one.first); });
    for (auto& [node, places] : incomplete_) {
      std::erase_if(places, is_deleted);
      const auto* was = before->find_broker(node);
      const auto* is = newest_->find_broker(node);
      if (was && is && was->incarnation == is->incarnation)
        continue;
      for (const auto& where : std::exchange(places, {}))
        check(node, where, partition_in(*before, where), partition_in(*newest_, where));
    }
  }

private:
  static const metadata::partition* partition_in(const metadata::metadata_image& image, const place& where) {
    const auto* topic = image.find_topic(where.topic);
    return topic ? topic->find_partition(partition_id{where.partition}) : nullptr;
  }

  void check(node_id node, const place& where, const metadata::partition* was, const metadata::partition* is) {
    // After further changes, or as the only candidate, it may have won that comparison.
    if (!was || !is || is->partition_epoch.value() > was->partition_epoch.value() + 1 || is->leader == node)
      return;
    if (std::ranges::count(is->isr, node) + std::ranges::count(is->elr, node) > 0)
      wrong("eligibility: node " + std::to_string(node.value()) + " has lost committed records of " + where.to_string()
            + ", and may lead it");
  }

  metadata::image_ptr newest_ = metadata::metadata_image::empty();
  std::map<node_id, std::map<place, std::int64_t>> committed_; ///< as each running process has said
  std::map<node_id, std::vector<place>> incomplete_;
};

} // namespace

checker_ptr make_eligibility_checker(history& report, replica_disks& disks) {
  return std::make_unique<eligibility_checker>(report, disks);
}

} // namespace troupe::simulation::cluster
