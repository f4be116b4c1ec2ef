#include "actors/partition/features/fencing/fencing_feature.hpp"

#include "actors/partition/leader/leader_role.hpp"
#include "runtime/metadata/id_gaps.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

bool fencing_feature::is_wanted(const partition_context& context) {
  const auto& state = context.role.state;
  return state.unclean_epoch != no_leader_epoch || metadata::skipped_epochs(leader_epoch{0}, state.leader_epoch) > 0;
}

fencing_feature::interruption fencing_feature::interruption_of(const storage::open_transaction& open) const {
  const auto& state = parts_.context.role.state;
  const auto& log = parts_.replica.log();
  // Retention may have deleted the first record, and with it the entry of its epoch.
  auto began = log.epoch_at(std::max(open.first, log.log_start() - 1));
  if (began == no_leader_epoch)
    return interruption::none;
  if (metadata::precedes_unclean_election(began, state.unclean_epoch))
    return interruption::unclean_election;
  return metadata::skipped_epochs(began, state.leader_epoch) > 0 ? interruption::older_metadata : interruption::none;
}

void fencing_feature::review(bool leads) {
  const auto& log = parts_.replica.log();
  // A mirror gets its markers from the source. An index with a gap may lack markers that the log has.
  if (!leads || !parts_.context.options.mirror_link.empty() || log.transactions().gap())
    return;
  for (const auto& [producer, open] : std::map{log.transactions().open()}) {
    if (interruption_of(open) != interruption::unclean_election)
      continue;
    const auto* known = log.producers().find(producer);
    marker_request abort;
    abort.marker = {producer, std::min(open.epoch, coordinator::last_producer_epoch) + 1, false,
                    known ? std::max(known->coordinator_epoch, 0) : 0};
    auto request = marker_append(abort, parts_.context.wall());
    request.acks = 1; // a later leader that lacks the marker writes it again
    if (!parts_.features.any(&partition_feature::refuses_append, request))
      parts_.leader->admit(request, admission_stage::transaction);
    if (!log.transactions().find_open(producer))
      log_abort(producer, open.first);
  }
}

bool fencing_feature::takes_append(append_request& request) {
  auto batch = record::batch_view::parse(request.batch.view());
  const auto* open = batch ? parts_.replica.log().transactions().find_open(batch->producer_id()) : nullptr;
  auto cause = open ? interruption_of(*open) : interruption::none;
  if (cause == interruption::none)
    return false;
  auto marker = marker_in(request);
  if (!marker) {
    parts_.leader->appends().refuse_unverified(
        request, {errc::invalid_producer_epoch, "a recovery or an unclean election has interrupted the transaction"});
    return true;
  }
  auto own_epoch = open->epoch.value() + (request.transaction_v2 ? 1 : 0);
  if (marker->commits && (cause == interruption::unclean_election || marker->epoch.value() > own_epoch)) {
    marker->commits = false;
    request.batch = record::build_marker(*marker, parts_.context.wall());
    log_abort(marker->producer, open->first);
  }
  return false;
}

void fencing_feature::log_abort(producer_id producer, offset first) const {
  spdlog::warn("partition {}: aborting the transaction of producer {} from offset {}: its outcome may have been lost",
               parts_.context.label(), producer.value(), first.value());
}

} // namespace troupe
