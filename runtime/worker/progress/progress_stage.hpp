// A stage that records pass on their way to an instance, and how far they are in it. Pure.
#pragma once

#include "runtime/worker/time/clocks.hpp"

#include <troupe/group_types.hpp>

#include <map>
#include <set>

namespace troupe::worker {

/// A goal, and how much of it is done. Both are offsets of one partition, or milliseconds of one clock.
struct progress_gauge {
  /// As `done`, it reaches even a goal that is unknown: there is nothing to wait for.
  static constexpr std::int64_t beyond_every_goal = INT64_MAX;

  std::optional<std::int64_t> goal{};        ///< empty: it could not be read
  std::optional<std::int64_t> done{};        ///< likewise
  std::int64_t activity = 0;                 ///< changes with any other sign of progress
  std::optional<std::int64_t> stable_goal{}; ///< where the first open transaction begins, if that was read

  // Kept by stream_progress while the goal is not reached.
  std::optional<steady_instant> still_since{};
  bool is_given_up = false; ///< it has stood still for too long, and a warning has said so

  bool has_reached(std::optional<std::int64_t> some_goal) const {
    return done == beyond_every_goal || is_reached(some_goal, done);
  }
  bool awaits_transaction() const { return is_reached(stable_goal, done) && !has_reached(goal); }
};

struct progress_stage {
  /// In the order in which records pass them.
  enum class kind : std::uint8_t {
    sources,  ///< all sources of the upstream have sent what existed
    upstream, ///< an earlier actor has handled its inputs, or its repartition topic
    calls,    ///< its calls and due timers have ended
    windows,  ///< its due windows have closed
    peers,    ///< the instances of this actor have forwarded their input
    tables,   ///< this node has loaded the actor's tables
    own,      ///< this instance has handled its partitions
  };

  kind what = kind::own;
  std::string actor{};                                        ///< of the upstream
  std::map<client::named_partition, progress_gauge> gauges{}; ///< a source has its name in place of a topic
  std::set<event_instant> open{}; ///< the start and end of the window that each instance closes next
  bool is_in_cycle = false;       ///< its actor also reads what this one writes
  bool is_delay = false;          ///< its work is the records that a `delay` holds back

  bool is_of_earlier_actor() const { return what < kind::peers; }
};

/// The goals of a stage, as they were when a wait entered it.
class stage_goals {
public:
  /// The goal of a gauge with this partition in its key holds for all later stages.
  static constexpr partition_id lasting_gauge{-1};

  /// A goal that was unknown, or whose partition was truncated, is replaced by a later one.
  bool is_reached(const client::named_partition& key, const progress_gauge& gauge) {
    auto& goal = goals_[key];
    goal = earlier_of(goal, gauge.goal);
    return gauge.has_reached(goal);
  }
  void enter_next_stage() {
    std::erase_if(goals_, [](const auto& one) { return one.first.partition != lasting_gauge; });
  }

private:
  std::map<client::named_partition, std::optional<std::int64_t>> goals_;
};

} // namespace troupe::worker
