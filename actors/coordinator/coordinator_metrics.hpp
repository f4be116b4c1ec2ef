// What the coordinators of a node keep, all together.
#pragma once

#include "runtime/coordinator/group_shard.hpp"
#include "runtime/metrics/group_table.hpp"

#include <memory>

namespace troupe {

struct coordinator_metrics {
  metrics::gauge partitions; ///< that are loaded
  metrics::gauge loading;
  metrics::gauge groups;
  metrics::gauge offsets;
  metrics::group_table by_group{};

  /// For records that have just been committed.
  void count_rebalances(const std::string& group, std::span<const coordinator::group_record> records);
  void collect(metrics::sink& to) const;
};

using coordinator_metrics_ptr = std::shared_ptr<coordinator_metrics>;

/// What one coordinator adds to them, as long as it lives.
class coordinator_share {
public:
  explicit coordinator_share(coordinator_metrics_ptr all = std::make_shared<coordinator_metrics>())
      : all_(std::move(all)) {}
  ~coordinator_share() { show(false, false, {}); }
  coordinator_share(const coordinator_share&) = delete;
  coordinator_share& operator=(const coordinator_share&) = delete;

  void loads() { show(true, false, {}); }
  void serves(const coordinator::shard_counts& counts) { show(false, true, counts); }

private:
  void show(bool loads, bool serves, const coordinator::shard_counts& counts);

  coordinator_metrics_ptr all_;
  bool loads_ = false;
  bool serves_ = false;
  coordinator::shard_counts counts_;
};

} // namespace troupe
