#include "actors/coordinator/transaction/transaction_metrics.hpp"

namespace troupe {

std::shared_ptr<transaction_metrics::shard_gauges> transaction_metrics::add_shard() {
  auto gauges = std::make_shared<shard_gauges>();
  const std::lock_guard lock{mutex_};
  std::erase_if(shards_, [](auto& one) { return one.expired(); });
  shards_.push_back(gauges);
  return gauges;
}

void transaction_metrics::collect(metrics::sink& to, timestamp_ms now) const {
  auto of = [](auto& instrument) { return static_cast<double>(instrument.value()); };
  double ids = 0;
  double open = 0;
  double oldest_age_ms = 0;
  const std::lock_guard lock{mutex_};
  for (auto& one : shards_)
    if (auto shard = one.lock()) {
      ids += of(shard->ids);
      open += of(shard->open);
      if (auto start = shard->oldest_start_ms.value(); start > 0)
        oldest_age_ms = std::max(oldest_age_ms, static_cast<double>(now.value() - start));
    }
  to.gauge("troupe_transactional_ids", "Transactional ids that this node coordinates.", ids);
  to.gauge("troupe_open_transactions",
           "Transactions that this node coordinates and that are ongoing or waiting for markers.", open);
  to.gauge("troupe_oldest_open_transaction_age_seconds",
           "Age of the oldest open transaction that this node coordinates; 0 if there is none.", oldest_age_ms / 1000);
  to.counter("troupe_transactions_committed_total", "Transactions that were committed.", of(committed));
  to.counter("troupe_transactions_aborted_total", "Transactions that were aborted, for any reason.", of(aborted));
  to.counter("troupe_transactions_timed_out_total", "Transactions that exceeded their timeout.", of(timed_out));
}

} // namespace troupe
