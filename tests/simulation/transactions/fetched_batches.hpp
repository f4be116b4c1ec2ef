// Finds the aborted batches in a response to Fetch, as Kafka's consumer does.
#pragma once

#include "runtime/record/batch_view.hpp"
#include "runtime/record/transaction_marker.hpp"
#include "runtime/wire/fetch.hpp"

#include <set>

namespace troupe::simulation::cluster {

/// Calls `take(batch, is_aborted)`. Only a read_committed response marks batches as aborted, and never a marker.
void for_each_batch(const wire::fetch_response::partition_data& data, auto take) {
  auto aborted = data.aborted_transactions.value_or(std::vector<wire::fetch_response::aborted_transaction>{});
  auto upcoming = aborted.begin();
  std::set<std::int64_t> aborting;
  for (const auto& slice : data.records.value().slices)
    for (record::batch_cursor batches{slice.view()}; auto batch = batches.next();) {
      for (; upcoming != aborted.end() && upcoming->first_offset <= batch->last_offset().value(); ++upcoming)
        aborting.insert(upcoming->producer_id);
      if (auto marker = record::marker_of(*batch); marker && !marker->commits)
        aborting.erase(marker->producer.value());
      take(*batch, !batch->is_control() && aborting.contains(batch->producer_id().value()));
    }
}

} // namespace troupe::simulation::cluster
