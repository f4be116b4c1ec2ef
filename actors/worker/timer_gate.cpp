#include "actors/worker/timer_gate.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/input_progress.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::int64_t own_look_up_interval_ms = 10;
constexpr std::int64_t shared_look_up_interval_ms = 100;

} // namespace

std::int64_t timer_gate::cleared_ms(bool exchanges_records) {
  if (is_looking_up_)
    return cleared_ms_;
  if (round_ms_)
    check_positions();
  if (round_ms_ && barrier_.is_passed()) {
    timer_.set(next_look_up_ms_); // for the timers that have come due during the round
    if (!std::exchange(awaits_others_, false))
      return cleared_ms_ = std::exchange(round_ms_, {}).value_or(cleared_ms_);
    barrier_.await({{instance_.actor->definition.inputs.back(), partition_id{instance_.number}}});
    look_up();
  } else if (timer_.now_ms() < next_look_up_ms_) {
    timer_.set(next_look_up_ms_);
  } else {
    // The first record to be forwarded may have been written while the instance was not running.
    const auto is_retry = round_ms_.has_value();
    if (!is_retry)
      begin_round(exchanges_records || cleared_ms_ == INT64_MIN || instance_.actor->repartitions());
    next_look_up_ms_ =
        timer_.now_ms() + (awaits_others_ || is_retry ? shared_look_up_interval_ms : own_look_up_interval_ms);
    look_up();
  }
  return cleared_ms_;
}

void timer_gate::begin_round(bool includes_others) {
  const auto& actor = *instance_.actor;
  const std::span topics{actor.definition.inputs};
  round_ms_ = actor.wall_ms();
  awaits_others_ = includes_others && actor.has_repartition_topic();
  barrier_.await(awaits_others_ ? all_partitions_of(*instance_.image(), topics.first(topics.size() - 1))
                                : instance_.partitions);
}

/// The ends include open transactions, because committed records may lie behind them.
void timer_gate::look_up() {
  is_looking_up_ = true;
  auto done = [this] {
    is_looking_up_ = false;
    supervision::run_after(self_, {}, owner_.wake);
  };
  auto on_ends = [this, done](const end_offsets& ends) {
    barrier_.note_ends(ends);
    if (!awaits_others_)
      return done();
    list_commits(self_, *instance_.actor, has_failed_, [this, done](const std::optional<client::offset_map>& found) {
      has_failed_ = !found;
      commits_ = found.value_or(commits_);
      done();
    });
  };
  list_ends(self_, *instance_.actor->cluster, *instance_.image(), {barrier_.without_end()}, on_ends);
}

/// A record that is forwarded, also by this instance, is in the repartition topic only after its commit.
void timer_gate::check_positions() {
  auto position_of = [this](const client::named_partition& input) {
    return awaits_others_ ? std::max(commits_[input].next, offset{0}) : owner_.position(input);
  };
  for (const auto& input : barrier_.check(position_of, timer_.now_ms()))
    spdlog::warn("actor {}: instance {}: {} has made no progress for {} ms: timers no longer wait for its records",
                 instance_.actor->definition.name, instance_.number, input.to_string(), barrier_patience_ms);
}

} // namespace troupe::worker
