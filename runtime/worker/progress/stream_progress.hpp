// Knows up to what time everything that has entered a topology has reached an instance. Pure.
//
// A survey reads commits, and then the ends of partitions. It starts a round, which passes through stages. A round
// notes the goals of a stage when it enters it, and leaves when they are reached:
//
//     the sources have reported its time -> it has passed each upstream actor; see actor_stages.hpp
//     -> all instances have forwarded their input -> this one has handled its partitions
//
// Event time always waits for the upstream. Wall-clock timers, idempotency keys and the rounds of the intake do so only
// with wait_for_upstream. The rounds of the intake end with the tables instead of the instance's own partitions.
#pragma once

#include "runtime/worker/intake/intake.hpp"
#include "runtime/worker/time/progress_times.hpp"

namespace troupe::worker {

/// Timers stop waiting for a partition that is unavailable or blocked for this long, because one may unblock it.
constexpr std::int64_t timer_patience_ms = 60'000;
/// A source that shows no progress for this long no longer holds the watermark, unless it is paused.
constexpr std::int64_t source_patience_ms = 60'000;
constexpr std::int64_t unknown_goal = INT64_MAX;

/// Mostly the end of a partition and a position in it.
struct progress_gauge {
  std::int64_t goal = unknown_goal;
  std::optional<std::int64_t> done{};      ///< empty: it could not be read
  std::int64_t activity = 0;               ///< changes with any other sign of progress
  std::int64_t stable_goal = unknown_goal; ///< where the first open transaction begins
  bool has_deadline = true;
  // Kept by stream_progress.
  std::optional<std::int64_t> still_since_ms{};
  bool is_given_up = false;

  bool awaits_transaction() const { return stable_goal <= done && done < goal; }
};

struct progress_stage {
  enum class kind : std::uint8_t { sources, upstream, calls, windows, peers, tables, own };

  kind what = kind::own;
  std::string actor{};                                        ///< of the upstream
  std::map<client::named_partition, progress_gauge> gauges{}; ///< a source has its name in place of a topic
  std::set<std::int64_t> open_ms{}; ///< the start and end of the window that each instance closes next
  bool is_in_cycle = false;         ///< its actor also reads what this one writes
};

/// The goals of a stage, as they were when a wait entered it.
class stage_goals {
public:
  /// A goal that was unknown, or whose partition was truncated, is replaced by a later one.
  bool is_reached(const client::named_partition& key, const progress_gauge& gauge) {
    auto& goal = goals_.try_emplace(key, gauge.goal).first->second;
    goal = std::min(goal, gauge.goal);
    return gauge.done >= goal;
  }
  void enter_next_stage() {
    std::erase_if(goals_, [](const auto& one) { return one.first.partition != lasting_gauge; });
  }

  /// The goal of a gauge with this partition in its key holds for all later stages.
  static constexpr partition_id lasting_gauge{-1};

private:
  std::map<client::named_partition, std::int64_t> goals_;
};

struct input_survey {
  progress_stage ends{};  ///< of the inputs and tables; `done` is how far an input is forwarded
  bool is_shared = false; ///< it has the partitions of all instances, and their commits
  std::map<client::named_partition, std::map<std::int32_t, std::int64_t>> cuts{}; ///< of each input, if shared
  shared_times times{};                                                           ///< as committed
  std::optional<std::vector<progress_stage>> upstream{};
  std::string hidden_actor{}; ///< an upstream actor that the ACLs hide
  bool lacks_commits = false;
};

/// What the instance has noted before a survey.
struct round_start {
  std::int64_t wall_ms = INT64_MIN;
  bool awaits_peers = false;
  std::optional<std::int64_t> event_ms{};      ///< starts a round of event time
  std::optional<intake_round> records{};       ///< starts one of the intake
  std::optional<std::int32_t> rescale_stage{}; ///< time stands still, and the inputs end at these cuts
  std::int64_t leap_ms = 0;                    ///< a lone one, with event_ms
  open_times open_ms{}; ///< kept by stream_progress: those of the stages that the round has passed
};

/// How far the instance is when a survey ends.
struct own_progress {
  partition_offsets tables{};
  std::int64_t activity = 0; ///< changes while it handles records, or while they await their turn
  std::int64_t peer_patience_ms = timer_patience_ms; ///< of the intake
};

class stream_progress {
public:
  struct obstacle {
    std::string name{}; ///< empty: there is none
    std::int64_t still_since_ms = 0;
  };

  stream_progress(const client::partition_set& own, std::string repartition_topic, bool waits_for_upstream = false);

  /// Returns the latest round of the intake that has ended.
  std::optional<intake_round> add(const round_start& start, const input_survey& survey, const own_progress& own,
                                  std::int64_t now_ms);
  /// The instance has handled its own partitions up to these offsets.
  void move_to(const client::offset_map& positions);
  void forget_intake_rounds() { records_.rounds.clear(); }
  /// No actor writes its inputs.
  void forget_upstream();

  const progress_times& reached() const noexcept { return reached_; }
  /// Of its own partitions that are available.
  partition_offsets ends() const;
  bool has_intake_round() const { return !records_.rounds.empty(); }
  bool has_event_round() const { return !events_.rounds.empty(); }
  bool is_behind() const { return !handled_.rounds.empty(); }
  /// Whether a round waits for something that has not moved for a while, which may be an open transaction.
  bool is_stuck() const noexcept { return is_stuck_; }
  bool needs_shared_survey() const;
  /// Whether the last round of the intake has ended without an instance or a partition.
  bool has_gap() const noexcept { return has_gap_; }
  /// What the intake, or else event time, waits for.
  const obstacle& waits_for() const { return has_intake_round() ? records_.waits_for : events_.waits_for; }
  /// For the log: what rounds have stopped waiting for.
  std::vector<std::string> take_warnings() { return std::exchange(warnings_, {}); }

private:
  struct round {
    round_start start;
    std::size_t stage = 0;
    stage_goals goals{};
  };
  struct series {
    std::deque<round> rounds;
    obstacle waits_for;

    void begin(round_start start);
  };

  void update(progress_stage& stage, progress_stage found) const;
  void update_stages(const round_start& start, const input_survey& survey, const own_progress& own);
  std::int64_t patience_ms(const series& of, const progress_stage& stage) const;
  bool has_passed(series& of, round& one, progress_stage& stage);
  /// Returns the latest round that has ended. Without a new survey, only the last stage can be passed.
  std::optional<round_start> advance(series& of, const std::vector<progress_stage*>& stages, bool is_surveyed);
  void advance_time(bool is_surveyed);
  /// The stages of the upstream that a series awaits, followed by the instances and `last`.
  std::vector<progress_stage*> stages_for(const series& of, progress_stage& last);
  void set_upstream_size(std::size_t size);

  const std::string repartition_topic_;
  const bool waits_for_upstream_;
  std::vector<progress_stage> upstream_;
  progress_stage peers_{progress_stage::kind::peers};
  progress_stage tables_{progress_stage::kind::tables}; ///< and whether the ends of its own partitions are known
  progress_stage own_;
  series records_;
  series timers_;
  series handled_;
  series events_;
  progress_times reached_;
  std::vector<std::string> warnings_;
  std::int64_t surveyed_ms_ = 0;
  std::int64_t peer_patience_ms_ = timer_patience_ms;
  bool has_gap_ = false;
  bool is_stuck_ = false;
  bool has_paused_ = false; ///< the previous survey is too old to say what has stood still
};

} // namespace troupe::worker
