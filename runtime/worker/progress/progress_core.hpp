// Decides when an instance takes a survey and what that reads, and hands the results to its intake, its timers and its
// watermark. Pure: the progress_tracker takes the surveys, runs the scans and reads the clocks.
//
//     between steps:     update() -> [a scan -> add_scan()]
//     after each event:  survey_due() -> begin_survey() -> end_survey()
#pragma once

#include "runtime/worker/progress/backlog_timers.hpp"
#include "runtime/worker/progress/obstacle_display.hpp"

namespace troupe::worker {

/// Of the actor's definition and its place in the topology.
struct instance_role {
  bool has_repartition_topic = false;
  bool has_lanes = false;
  bool repartitions = false;
  bool is_on_node = false; ///< only then do the instances announce their activity
};

/// What an instance holds between two steps.
struct instance_snapshot {
  steady_instant now;
  wall_instant wall_now;
  const client::offset_map& positions;
  time_tables& tables;
  watermark& event_time;
  timer_limits& limits;
  bool takes_timers = false;
  bool takes_windows = false;
  bool is_input_in_order = false; ///< by its type and the topology
};

/// Invariant: at most one survey is in flight.
class progress_core {
public:
  enum class urgency : std::uint8_t { soon, eventually };

  struct effects {
    std::shared_ptr<input_order> scan{}; ///< if not null, start a scan that extends it
    bool scan_includes_peers = false;
    bool has_news = false; ///< commit, because others wait for the watermark's marks
  };
  struct survey_plan {
    bool is_shared = false; ///< it reads commits, so it is the same for all instances
    bool has_upstream = false;
    bool finds_transactions = false;
  };
  /// How far the instance is when a survey ends.
  struct survey_end {
    steady_instant now;
    partition_offsets tables{};
    std::int64_t handled = 0; ///< records
    bool is_blocked = false;  ///< by a record that fails
  };

  /// `lanes` may be null.
  progress_core(progress_settings settings, instance_role role, intake* lanes, steady_instant now);

  void move_to(const client::offset_map& positions) { rounds_.move_to(positions); }
  void follow_upstream(const upstream_kinds& upstream) { surroundings_.upstream = upstream; }
  /// Nothing: the backlog of all rescales is handled.
  void enter_rescale_stage(std::optional<std::int32_t> stage);
  /// Another instance has handled something. True if that can make a survey due.
  bool note_others_active(steady_instant now);
  /// Something is due by the clock, but not by the progress.
  void request_survey(urgency need);

  effects update(const instance_snapshot& instance);
  void add_scan(input_scanned result, steady_instant now) { backlog_.add(std::move(result), now); }

  /// Empty if no survey is needed, or if one is in flight.
  std::optional<steady_instant> survey_due(steady_instant now) const;
  survey_plan begin_survey(steady_instant now, wall_instant wall_now);
  /// Returns warnings for the log.
  std::vector<std::string> end_survey(const input_survey& survey, const survey_end& instance);

  obstacle_display::waiters waiters() const {
    return {lanes_, rounds_, wanted_, intake_moved_, requested_pause_ms_.has_value()};
  }

private:
  bool exchanges_records() const { return is_shared_ || role_.repartitions; }
  bool scan_includes_peers(std::optional<wall_instant> first_timer) const;
  std::optional<std::int64_t> event_pause_ms() const;
  std::optional<std::int64_t> intake_pause_ms() const;
  void note_peers(const shared_times& committed, round_start& start);

  const instance_role role_;
  intake* lanes_;
  stream_progress rounds_;
  backlog_timers backlog_;

  // What it exchanges with the watermark.
  watermark_surroundings surroundings_;
  round_request wanted_;
  bool is_shared_ = false;

  std::optional<round_start> survey_;              ///< what was noted before the one in flight
  std::optional<steady_instant> surveyed_;         ///< when the last one has ended
  std::optional<std::int64_t> requested_pause_ms_; ///< by request_survey(), since then
  std::optional<std::int32_t> rescale_stage_;
  steady_instant others_active_;     ///< when any instance has last handled something
  steady_instant intake_moved_;      ///< when its last round has ended, or its only one has begun
  std::int64_t waiting_surveys_ = 0; ///< during which its records have awaited their turn
  bool has_seen_timers_ = false;     ///< the handler has started, and has expired()
};

} // namespace troupe::worker
