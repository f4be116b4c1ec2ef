// Takes the surveys for an instance's stream_progress, and hands the results to its intake and its watermark. It also
// reports the instance's own progress. Part of the instance's state.
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/worker/any_thread/placed_settings.hpp"
#include "actors/worker/any_thread/surveys.hpp"
#include "actors/worker/handler/instance_time.hpp"
#include "actors/worker/instance/input_scan.hpp"
#include "actors/worker/instance/obstacle_display.hpp"
#include "runtime/worker/progress/stream_progress.hpp"

namespace troupe::worker {

class progress_tracker {
public:
  struct owner {
    /// Of the inputs that have moved since start().
    const client::offset_map& positions;
    /// update() or the intake may have a new result.
    std::function<void()> wake;
    /// marks() has news for other instances or actors.
    std::function<void()> publish;
  };

  enum class urgency : std::uint8_t { soon, eventually };

  /// `lanes` may be null.
  progress_tracker(caf::event_based_actor* self, const instance_settings& instance, intake* lanes, owner events);

  /// Before the handler starts.
  void start(const client::offset_map& committed, call_state& state);
  /// The response to its survey_query.
  void add(const input_survey& survey);
  void add(input_scanned result);
  /// Nothing: the backlog of all rescales is handled.
  void enter_rescale_stage(std::optional<std::int32_t> stage);
  /// The times of other instances may move for a while. An idle instance otherwise reads them only rarely.
  void follow_others();
  /// No further survey counts.
  void freeze() { is_frozen_ = true; }

  /// Only between steps.
  void update(call_state& state);
  /// For the commit that begins.
  time_mark marks(call_state& state);
  /// For a read, so all is committed. The instance must be advanced afterwards.
  pending_work report(call_state& state);
  /// Call it after each event while something is due by the clock, but not by the progress.
  void request_survey(urgency need);
  /// Call it after each event. It starts a survey if one is needed.
  void poll();

private:
  steady_instant now() const { return steady_instant{timer_.now_ms()}; }
  void follow_graph();
  bool is_input_in_order(const call_state& state);
  wall_bound cleared_timers(call_state& state);
  void follow_scan(instance_time& time);
  bool scan_awaits_peers(instance_time& time) const;
  void start_scan(instance_time& time);
  /// For time_mark::held_since.
  std::optional<wall_instant> held_since(call_state& state) const;
  bool has_source_news(const call_state& state) const;
  bool has_news(call_state& state);
  std::optional<std::int64_t> event_pause_ms() const;
  std::optional<std::int64_t> intake_pause_ms() const;
  void start_survey();
  own_progress own_progress_in(const input_survey& survey);
  void warn(const std::string& text) const;
  void warn_of_hidden_actor(const std::string& name);
  void forget_hidden_actor();
  obstacle_display::waiters waiters() const { return {lanes_, core_, wanted_, intake_moved_}; }
  void show_obstacle();

  caf::event_based_actor* self_;
  const instance_settings& instance_;
  intake* lanes_;
  owner owner_;
  deadline_timer timer_; ///< for the next survey
  stream_progress core_;

  // What it exchanges with the watermark.
  watermark_surroundings surroundings_;
  round_request wanted_;
  time_mark committed_; ///< by start() or marks()
  bool is_shared_ = false;
  bool exchanges_records_ = false;

  // The topology.
  std::weak_ptr<const actor_graph> graph_; ///< weak, or each idle instance would keep the graph of its start
  bool has_downstream_ = false;
  std::weak_ptr<const topic_catalog> topics_; ///< for `reads_in_order_`
  bool reads_in_order_ = false;               ///< by the graph
  std::string hidden_actor_;                  ///< the last one that it has warned of

  // Surveys. At most one is in flight.
  std::optional<round_start> survey_;              ///< what was noted before that one
  std::optional<steady_instant> surveyed_;         ///< when the last one has ended
  std::optional<std::int64_t> requested_pause_ms_; ///< by request_survey(), since then
  std::optional<std::int32_t> rescale_stage_;
  steady_instant others_active_ = now(); ///< when any instance has last handled something
  steady_instant intake_moved_;          ///< when its last round has ended, or its only one has begun
  std::int64_t waiting_surveys_ = 0;     ///< during which its records have awaited their turn
  bool is_frozen_ = false;
  bool has_seen_timers_ = false; ///< the handler has started, and has expired()

  // Backlogs. At most one scan runs.
  client::offset_map first_positions_;
  bool is_scanning_ = false;
  std::shared_ptr<input_order> scanned_;      ///< until the next update()
  std::optional<steady_instant> scan_failed_; ///< when the last one has
  std::optional<wall_instant> import_found_;  ///< timers wait for a later round, which awaits the other instances
  std::optional<steady_instant> import_round_ended_; ///< empty unless `import_found_` is set

  obstacle_display obstacles_{instance_.history->status};
  deadline_timer status_timer_{self_, [this] { show_obstacle(); }};
};

} // namespace troupe::worker
