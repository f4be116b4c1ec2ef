#include "actors/storage/log_cleaner.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

void log_cleaner_state::start(storage::file_system& files, storage::compaction_options options,
                              storage_metrics_ptr metrics) {
  files_ = &files;
  options_ = std::move(options);
  metrics_ = std::move(metrics);
}

void log_cleaner_state::add(compaction_wanted& order) {
  orders_.push_back(std::move(order));
  if (orders_.size() == 1)
    self_->send(self_, compact_on{});
}

void log_cleaner_state::go_on() {
  auto begin = self_->clock().now();
  auto& order = orders_.front();
  if (!run_) {
    ++options_.seed;
    run_.emplace(*files_, options_, std::move(order.order));
  }
  auto made = run_->step();
  if (!made)
    give_up(made.error());
  else if (*made)
    self_->send(order.reply_to, segment_compacted{run_->order().round, std::move(**made)});
  if (!made || run_->done()) {
    count(*run_);
    run_.reset();
    orders_.pop_front();
  }
  if (!orders_.empty())
    self_->delayed_send(self_, self_->clock().now() - begin, compact_on{});
}

void log_cleaner_state::count(const storage::compaction_run& run) {
  metrics_->compactions.add_alone();
  metrics_->compaction_read_bytes.add_alone(run.read_bytes());
  metrics_->compaction_written_bytes.add_alone(run.written_bytes());
  metrics_->compacted_records.add_alone(run.removed_records());
}

// The log stays as it is, and the partition will ask again.
void log_cleaner_state::give_up(const error& why) {
  auto& reply_to = orders_.front().reply_to;
  if (why != errc::not_found) // retention was quicker, or the topic is deleted
    spdlog::warn("log_cleaner: failed to compact partition {}: {}", run_->order().partition.to_string(), why.message());
  if (run_->rot())
    self_->send(reply_to, rot_found{*run_->rot()});
  self_->send(reply_to, segment_compacted{run_->order().round, tl::unexpected<error>(why)});
}

log_cleaner_actor::behavior_type log_cleaner(log_cleaner_actor::stateful_pointer<log_cleaner_state> self,
                                             caf::actor_addr owner, storage::file_system* files,
                                             storage::compaction_options options, storage_metrics_ptr metrics) {
  auto* state = &self->state;
  self->monitor(owner);
  self->set_down_handler([self](const caf::down_msg& down) { self->quit(down.reason); });
  state->start(*files, std::move(options), std::move(metrics));
  return {
      [state](compaction_wanted& m) { state->add(m); },
      [state](compact_on) { state->go_on(); },
  };
}

} // namespace troupe
