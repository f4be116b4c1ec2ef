#include "actors/worker/rescale_gate.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/input_progress.hpp"
#include "runtime/client/batch_prefix.hpp"
#include "runtime/worker/crash_mark.hpp"

namespace troupe::worker {

namespace {

constexpr std::chrono::milliseconds cut_poll_interval{250};

} // namespace

void rescale_gate::load(const client::offset_map& commits) {
  if (!instance_.actor->has_repartition_topic())
    return;
  for (const auto& [input, position] : commits)
    for (auto limit = position.next; const auto& [stage, cut] : parse_crash_mark(position.metadata).cuts)
      stages_[stage][input] = limit = std::max(limit, offset{cut});
  poll_later();
}

rescale_gate::cuts_by_stage rescale_gate::cuts_of(const client::named_partition& input) const {
  cuts_by_stage found;
  for (const auto& [stage, cuts] : stages_)
    if (cuts.contains(input))
      found[stage] = cuts.at(input).value();
  return found;
}

std::optional<offset> rescale_gate::limit_of(const client::named_partition& input) const {
  for (const auto& [stage, cuts] : stages_)
    if (cuts.contains(input) && input.topic != instance_.actor->definition.inputs.back())
      return cuts.at(input);
  return std::nullopt;
}

void rescale_gate::on_batch(client::handed_batch& batch) {
  if (is_frozen_)
    return;
  if (!is_closed())
    return owner_.on_batch(batch);
  const client::named_partition input{batch.records.topic(), batch.records.partition()};
  const auto limit = limit_of(input);
  if (!limit || batch.records.next_offset() <= *limit)
    return owner_.on_batch(batch);
  reader_ = batch.from;
  held_[input] = *limit;
  self_->send(reader_, client::pause_partition{input.topic, input.partition});
  batch.records = client::batch_prefix(batch.records, *limit);
  if (batch.records.empty())
    self_->send(reader_, client::batch_done{batch.id});
  else
    owner_.on_batch(batch);
  owner_.on_notice({.topic = input.topic, .partition = input.partition, .next = *limit});
}

void rescale_gate::on_notice(client::partition_notice notice) {
  if (is_frozen_)
    return;
  if (is_closed() && notice.what == client::partition_notice::kind::end_of_partition)
    if (const auto held = held_.find({notice.topic, notice.partition}); held != held_.end())
      notice.next = std::min(notice.next, held->second);
  owner_.on_notice(notice);
}

void rescale_gate::poll_later() {
  if (is_closed())
    supervision::run_after(self_, cut_poll_interval, [this] { poll(); });
}

/// The ends are listed after the commits, so they include everything that those commits have forwarded.
void rescale_gate::poll() {
  list_commits(self_, *instance_.actor, has_failed_, [this](const std::optional<client::offset_map>& commits) {
    if (has_failed_ = !commits; has_failed_)
      return poll_later();
    const auto image = instance_.image();
    const end_query query{all_partitions_of(*image, instance_.actor->definition.inputs)};
    auto on_ends = [this, found = *commits, count = query.partitions.size()](const partition_offsets& ends) {
      if (ends.size() < count || !has_passed(found, ends))
        return poll_later();
      if (held_.empty())
        return end_stage();
      // The response follows all batches that the reader has sent before the pause.
      self_->request(reader_, caf::infinite, client::get_position{})
          .then([this, held = held_](const client::partition_position&) { held == held_ ? end_stage() : poll_later(); },
                [](const caf::error&) {});
    };
    list_ends(self_, *instance_.actor->cluster, *image, query, on_ends);
  });
}

bool rescale_gate::has_passed(client::offset_map commits, const partition_offsets& ends) {
  const auto backlog = backlog_of_stage(commits, stages_.begin()->first, ends);
  instance_.history->status->update([backlog](instance_status& status) { status.rescale_backlog = backlog; });
  const client::named_partition forwarded{instance_.actor->definition.inputs.back(), partition_id{instance_.number}};
  if (backlog > 0 || !ends.contains(forwarded))
    return false;
  forwarded_end_ = forwarded_end_.value_or(ends.at(forwarded));
  return std::max(commits[forwarded].next, offset{0}) >= *forwarded_end_;
}

void rescale_gate::end_stage() {
  stages_.erase(stages_.begin());
  forwarded_end_.reset();
  for (const auto& [input, next] : std::exchange(held_, {})) {
    self_->send(reader_, client::seek_partition{input.topic, input.partition, client::start_point::at(next)});
    self_->send(reader_, client::resume_partition{input.topic, input.partition});
  }
  poll_later();
  owner_.wake();
}

} // namespace troupe::worker
