#include "actors/partition/repair/transaction_rescan.hpp"

#include <limits>

#include <spdlog/spdlog.h>

namespace troupe {

void transaction_rescan::advance() {
  auto& log = replica_.log();
  auto gap = log.transactions().gap();
  if (!gap || (scan_ && scan_->read_end != no_offset))
    return;
  if (!scan_) {
    spdlog::warn("partition {}: transactions from offset {} on are unknown because of corrupt batches; read_committed "
                 "consumers wait until those are repaired or deleted",
                 context_.label(), gap->value());
    scan_ = std::make_unique<scan>(scan{log.transactions().as_of(*gap), *gap});
  }
  if (scan_->next < log.log_start())
    *scan_ = {{}, log.log_start()};
  auto plan = log.read(scan_->next, log.log_end(), std::numeric_limits<std::size_t>::max(), true);
  if (!plan)
    return;
  if (auto& read = plan->segment) {
    read->max_bytes = limits::mib;
    scan_->read_end = read->segments.back().end;
    fetch_reply reply;
    reply.tag.request = ++round_;
    context_.self->send(context_.environment.reader,
                        read_order{std::move(*read), std::move(reply), caf::actor_cast<partition_client>(context_.self),
                                   nullptr, context_.self});
    return;
  }
  take(plan->batches);
  replica_.restore_transactions(std::move(std::exchange(scan_, nullptr)->index));
  spdlog::info("partition {}: rebuilt the transaction index", context_.label());
}

void transaction_rescan::start_after_cut() {
  if (auto gap = replica_.log().transactions().gap()) {
    scan_ = std::make_unique<scan>(scan{replica_.log().transactions().as_of(*gap), *gap});
    advance();
  }
}

void transaction_rescan::on_read(const fetch_reply& reply) {
  if (!scan_ || reply.tag.request != round_)
    return;
  auto read_end = std::exchange(scan_->read_end, no_offset);
  if (reply.code != errc::none)
    return;
  if (reply.batches.empty())
    scan_->next = read_end;
  take(reply.batches);
  advance();
}

void transaction_rescan::take(const std::vector<bytes>& slices) {
  for (auto& slice : slices)
    for (record::batch_cursor batches{slice.view()}; auto batch = batches.next();) {
      scan_->index.append(storage::facts_of(*batch));
      scan_->next = batch->next_offset();
    }
}

} // namespace troupe
