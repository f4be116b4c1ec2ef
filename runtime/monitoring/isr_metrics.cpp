#include "runtime/monitoring/isr_metrics.hpp"

namespace troupe::monitoring {

void isr_metrics::count(node_id self, const metadata::metadata_image& before, const metadata::metadata_image& after,
                        const metadata::metadata_delta& delta) {
  for (const auto& topic : delta.topics)
    for (auto index : topic.partitions) {
      const auto* was = before.find_partition({topic.id, index});
      const auto* now = after.find_partition({topic.id, index});
      if (was && now && now->leader == self)
        count(*was, *now);
    }
}

void isr_metrics::count(const metadata::partition& before, const metadata::partition& after) {
  auto kept = static_cast<std::size_t>(
      std::ranges::count_if(before.isr, [&](node_id node) { return std::ranges::count(after.isr, node) > 0; }));
  shrinks_.add(before.isr.size() - kept);
  expands_.add(after.isr.size() - kept);
  if (before.leader != after.leader)
    leader_changes_.add();
}

void isr_metrics::collect(metrics::sink& to) const {
  to.counter("troupe_isr_shrinks_total", "Replicas that left the ISR of a partition led by this node.",
             static_cast<double>(shrinks_.value()));
  to.counter("troupe_isr_expands_total", "Replicas that joined the ISR of a partition led by this node.",
             static_cast<double>(expands_.value()));
  to.counter("troupe_leader_changes_total", "Partition leaderships that moved to this node.",
             static_cast<double>(leader_changes_.value()));
}

} // namespace troupe::monitoring
