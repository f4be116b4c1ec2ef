#include "actors/worker/instance/rescale_gate.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/input_progress.hpp"
#include "runtime/worker/commit/input_mark.hpp"

namespace troupe::worker {

namespace {

constexpr std::chrono::milliseconds cut_poll_interval{250};

} // namespace

void rescale_gate::load(const client::offset_map& commits) {
  if (!instance_.actor->has_repartition_topic())
    return;
  for (const auto& [input, position] : commits)
    for (auto limit = position.next; const auto& [stage, cut] : parse_input_mark(position.metadata).cuts) {
      limit = std::max(limit, offset{cut});
      stages_[stage][input] = limit;
    }
  // An input that was added since the rescale waits for all stages, as one without a backlog does.
  for (auto& [stage, cuts] : stages_)
    for (const auto& [input, position] : commits)
      cuts.try_emplace(input, position.next);
  if (!stages_.empty())
    begin_stage();
}

cuts_by_stage rescale_gate::cuts_of(const client::named_partition& input) const {
  cuts_by_stage found;
  for (const auto& [stage, cuts] : stages_)
    if (cuts.contains(input))
      found[stage] = cuts.at(input).value();
  return found;
}

void rescale_gate::begin_stage() {
  const auto stage = stages_.empty() ? std::nullopt : std::optional{stages_.begin()->first};
  for (const auto& input : instance_.partitions) {
    if (input.topic == instance_.actor->definition.inputs.back())
      continue;
    const auto cuts = cuts_of(input);
    auto& divided = lanes_->partition(input);
    divided.set_limit(cuts.empty() ? std::nullopt : std::optional{offset{cuts.begin()->second}},
                      stage == forwarded_stage);
    if (const auto homes = former_homes_of(cuts); homes && instance_.actor->has_lanes()) {
      divided.lanes().back().id = forwarding_lane_of(*instance_.actor, *homes);
      divided.lanes().front().id = divided.lanes().back().id - 1;
    }
  }
  forwarded_ends_.reset();
  poll_later();
  on_stage_(stage);
}

void rescale_gate::poll_later() {
  if (!stages_.empty())
    supervision::run_after(self_, cut_poll_interval, [this] { poll(); });
}

/// The ends are listed after the commits, so they include everything that those commits have forwarded.
void rescale_gate::poll() {
  list_commits(self_, *instance_.actor->cluster, instance_.actor->definition.name, has_failed_,
               [this](const result<client::offset_map>& commits) {
                 has_failed_ = !commits;
                 if (has_failed_)
                   return poll_later();
                 const auto image = instance_.image();
                 const end_query query{all_partitions_of(*image, instance_.actor->definition.inputs)};
                 auto on_ends = [this, found = *commits,
                                 count = query.partitions.size()](const partition_offsets& ends) {
                   if (ends.size() < count || !has_passed(found, ends))
                     return poll_later();
                   stages_.erase(stages_.begin());
                   begin_stage();
                 };
                 list_ends(self_, *instance_.actor->cluster, *image, query, on_ends);
               });
}

bool rescale_gate::has_passed(client::offset_map commits, const partition_offsets& ends) {
  const auto backlog = backlog_of_stage(commits, stages_.begin()->first, ends);
  instance_.history->status->update([backlog](instance_status& status) { status.rescale_backlog = backlog; });
  if (backlog > 0)
    return false;
  const auto has_lanes = instance_.actor->has_lanes();
  if (!forwarded_ends_ || has_lanes) // a record may pass through several former homes
    forwarded_ends_ = ends;
  return may_pass_stage({.stage = stages_.begin()->first,
                         .repartition_topic = instance_.actor->definition.inputs.back(),
                         .instance = instance_.number,
                         .homes = instance_.homes,
                         .has_lanes = has_lanes},
                        std::move(commits), *forwarded_ends_);
}

} // namespace troupe::worker
