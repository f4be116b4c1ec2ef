#include "actors/controller/balancer_metrics.hpp"

#include "runtime/metadata/partition_queries.hpp"
#include "runtime/metadata/records.hpp"

namespace troupe {

void balancer_metrics::update(metadata::move_status status, const metadata::metadata_image& image,
                              std::span<const metadata::record> decided) {
  std::lock_guard lock{mutex_};
  status_ = std::move(status);
  drained_ = image.broker_count() - metadata::undrained_broker_count(image);
  for (const auto& one : decided)
    if (const auto* move = std::get_if<metadata::partition_placement_record>(&one))
      ++started_[move->cause];
}

void balancer_metrics::resign() {
  std::lock_guard lock{mutex_};
  status_.reset();
}

void balancer_metrics::collect(metrics::sink& to) const {
  using metadata::balancer_state;
  using enum metadata::move_cause;
  std::lock_guard lock{mutex_};
  if (!status_)
    return;
  if (to.family("troupe_balancer_state", metrics::family_kind::gauge,
                "On the active controller: 1 for the balancer's current state."))
    for (auto state : {balancer_state::off, balancer_state::balanced, balancer_state::moving, balancer_state::waiting,
                       balancer_state::paused, balancer_state::blocked})
      to.sample({{"state", state_name(state)}}, state == status_->state ? 1 : 0);
  if (to.family("troupe_balancer_moves_total", metrics::family_kind::counter,
                "Replica moves that this node started as the active controller."))
    for (auto cause : {drain, lost_broker, disk, rack, replicas, metadata::move_cause::bytes})
      to.sample({{"cause", cause_name(cause)}}, started_.contains(cause) ? static_cast<double>(started_.at(cause)) : 0);
  to.gauge("troupe_balancer_moving_partitions", "Partitions that are being reassigned, automatically or by hand.",
           static_cast<double>(status_->moving));
  to.gauge("troupe_balancer_queued_moves", "An estimate of the automatic moves that have not started.",
           static_cast<double>(status_->queued));
  to.gauge("troupe_balancer_remaining_bytes", "An estimate of what running and queued moves have left to copy.",
           static_cast<double>(status_->bytes_left));
  to.gauge("troupe_balancer_drained_brokers", "Registered brokers that are drained.", static_cast<double>(drained_));
}

} // namespace troupe
