// Knows up to what time everything that has entered a topology has reached an instance. Pure.
//
// A survey reads commits, and then the ends of partitions. It starts a round, which passes through stages. A round
// notes the goals of a stage when it enters it, and leaves when they are reached:
//
//     the sources have reported its time -> it has passed each upstream actor; see actor_stages.hpp
//     -> all instances have forwarded their input -> this one has handled its partitions
//
// There are three series of rounds, each with its own round_policy:
//
// clang-format off
//     series    what waits for it                                awaits the upstream
//     intake    the next record; it ends with the tables         with wait_for_upstream
//     handled   wall-clock timers, idleness, idempotency keys    with wait_for_upstream
//     events    the watermark                                    always
// clang-format on
//
// A round waits without limit, unless max_wait_ms is set or an ask waits for it. Queues and the actors that the ACLs
// hide are not awaited. Only the watermark waits for the records in a `delay`, because they get a new timestamp.
#pragma once

#include "runtime/worker/intake/intake.hpp"
#include "runtime/worker/progress/cycle_turns.hpp"
#include "runtime/worker/progress/progress_stage.hpp"
#include "runtime/worker/time/progress_times.hpp"

#include <deque>

namespace troupe::worker {

struct input_survey {
  progress_stage ends{};  ///< of the inputs and tables; `done` is how far an input is forwarded
  bool is_shared = false; ///< it has the partitions of all instances, and their commits
  std::map<client::named_partition, cuts_by_stage> cuts{}; ///< of each input, if shared
  shared_times times{};                                    ///< as committed
  std::optional<std::vector<progress_stage>> upstream{};   ///< empty: the survey did not read it
  std::string skipped_actor{};                             ///< an upstream actor that lacks an input topic
  bool lacks_commits = false;
  turn_marks turns{}; ///< of the upstream
};

/// What the instance has noted before a survey.
struct round_start {
  wall_instant began{};
  bool awaits_peers = false;
  std::optional<shared_times> times{};         ///< starts a round of event time
  std::optional<intake_round> records{};       ///< starts one of the intake
  std::optional<std::int32_t> rescale_stage{}; ///< time stands still, and the inputs end at these cuts
};

/// How far the instance is when a survey ends.
struct own_progress {
  partition_offsets tables{};
  std::int64_t activity = 0;      ///< changes while it handles records, or while they await their turn
  bool has_ask = false;           ///< in the intake
  bool exchanges_records = false; ///< with the other instances
};

/// Of the instance's definition.
struct progress_settings {
  client::partition_set own;
  std::string repartition_topic;
  bool waits_for_upstream = false;
  std::optional<std::int64_t> max_wait_ms{}; ///< what stands still for this long is left out
  std::int64_t commit_interval_ms = 0;
};

/// Invariants: surveys are added in the order of their steady times. Rounds end in order: one that ends also ends the
/// earlier ones of its series. The latest event time that is reached never goes back.
class stream_progress {
public:
  struct obstacle {
    std::string name; ///< as WAITS-FOR shows it
    steady_instant still_since;
    bool is_input_transaction = false; ///< that another instance, or this one, waits for before it forwards
  };

  explicit stream_progress(progress_settings settings);

  /// Returns the latest round of the intake that has ended.
  std::optional<intake_round> add(const round_start& start, const input_survey& survey, const own_progress& own,
                                  steady_instant now);
  /// The instance has handled its own partitions up to these offsets.
  void move_to(const client::offset_map& positions);
  void forget_intake_rounds() { intake_.rounds.clear(); }
  /// No actor writes its inputs.
  void forget_upstream();

  const progress_settings& settings() const noexcept { return settings_; }
  const progress_times& reached() const noexcept { return reached_; }
  /// Of its own partitions that are available.
  partition_offsets ends() const;
  bool has_intake_round() const { return !intake_.rounds.empty(); }
  bool has_event_round() const { return !events_.rounds.empty(); }
  bool is_behind() const { return !handled_.rounds.empty(); }
  /// Whether a round waits for something that has not moved for a while, which may be an open transaction.
  bool is_stuck() const noexcept { return is_stuck_; }
  bool needs_shared_survey() const;
  /// Whether the last round of the intake has ended without an instance or a partition.
  bool has_gap() const noexcept { return has_gap_; }
  /// What the oldest round of each series waits for.
  const std::optional<obstacle>& intake_obstacle() const { return intake_.waits_for; }
  const std::optional<obstacle>& timer_obstacle() const { return handled_.waits_for; }
  const std::optional<obstacle>& event_obstacle() const { return events_.waits_for; }
  /// For the log: what rounds have stopped waiting for.
  std::vector<std::string> take_warnings() { return std::exchange(warnings_, {}); }

private:
  /// How the rounds of one series wait.
  struct round_policy {
    const char* waiters;           ///< for a warning
    bool awaits_upstream = false;  ///< the earlier actors
    bool awaits_cycles = false;    ///< also those that this one's outputs reach
    bool awaits_delays = false;    ///< also the records that a `delay` holds back
    bool ends_with_tables = false; ///< instead of the instance's own partitions
  };
  struct round {
    round_start start;
    std::size_t stage = 0; ///< the index in stages_for() of the one that it is in
    stage_goals goals{};
    open_times open{}; ///< of the stages that it has passed

    void start_again() { *this = {std::move(start)}; }
  };
  struct series {
    round_policy policy;
    std::deque<round> rounds{};          ///< the oldest first
    std::optional<obstacle> waits_for{}; ///< of the oldest one that waits
    bool has_left_out = false;           ///< a gauge, during the last advance()

    void begin(round_start start);
  };
  /// What makes advance() look at the rounds again.
  enum class occasion : std::uint8_t { survey, own_move };

  void update_stages(const round_start& start, const input_survey& survey, const own_progress& own);
  void update_peers(const round_start& start, const input_survey& survey);
  void update(progress_stage& stage, progress_stage found) const;
  bool has_stood_still(const progress_gauge& before, const progress_gauge& gauge) const;
  void set_upstream_size(std::size_t size);
  void follow_turns(const input_survey& survey, wall_instant now);

  void advance_time(occasion cause);
  /// Returns the latest round that has ended.
  std::optional<round> advance(series& of, occasion cause);
  std::vector<progress_stage*> stages_for(const round_policy& policy);
  bool has_passed(series& of, round& one, progress_stage& stage);
  std::optional<std::int64_t> patience_ms(const series& of, const progress_stage& stage,
                                          const progress_gauge& gauge) const;

  const progress_settings settings_;

  // The stages, as of the last survey.
  std::vector<progress_stage> upstream_;
  progress_stage peers_{progress_stage::kind::peers};
  progress_stage tables_{progress_stage::kind::tables}; ///< and whether the ends of its own partitions are known
  progress_stage own_;                                  ///< move_to() keeps it current between surveys

  // The series of the table above.
  series intake_;
  series handled_;
  series events_;

  turn_watch turns_;
  progress_times reached_;
  std::vector<std::string> warnings_;
  std::optional<steady_instant> surveyed_;           ///< when the last survey was added
  std::optional<std::int64_t> ask_peer_patience_ms_; ///< empty unless the intake has an ask
  bool has_gap_ = false;
  bool is_stuck_ = false;
  bool has_paused_ = false; ///< the previous survey is too old to say what has stood still
};

} // namespace troupe::worker
