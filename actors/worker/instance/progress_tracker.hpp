// Takes the surveys and starts the scans that an instance's progress_core asks for, and reports the instance's own
// progress. Part of the instance's state.
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/worker/any_thread/placed_settings.hpp"
#include "actors/worker/any_thread/surveys.hpp"
#include "actors/worker/handler/instance_time.hpp"
#include "actors/worker/instance/input_scan.hpp"
#include "runtime/worker/progress/progress_core.hpp"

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

  using urgency = progress_core::urgency;

  /// `lanes` may be null.
  progress_tracker(caf::event_based_actor* self, const instance_settings& instance, intake* lanes, owner events);

  /// Before the handler starts.
  void start(const client::offset_map& committed, call_state& state);
  /// The response to its survey_query.
  void add(const input_survey& survey);
  void add(input_scanned result);
  /// Nothing: the backlog of all rescales is handled.
  void enter_rescale_stage(std::optional<std::int32_t> stage) { core_.enter_rescale_stage(stage); }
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
  void request_survey(urgency need) { core_.request_survey(need); }
  /// Call it after each event. It starts a survey if one is needed.
  void poll();

private:
  steady_instant now() const { return steady_instant{timer_.now_ms()}; }
  void follow_graph();
  bool is_input_in_order(const call_state& state);
  void start_scan(std::shared_ptr<input_order> order, bool includes_peers);
  /// For time_mark::held_since.
  std::optional<wall_instant> held_since(call_state& state) const;
  void start_survey();
  void warn(const std::string& text) const;
  void warn_of_skipped_actor(const std::string& name);
  void forget_skipped_actor();
  void show_obstacle();

  caf::event_based_actor* self_;
  const instance_settings& instance_;
  intake* lanes_;
  owner owner_;
  deadline_timer timer_; ///< for the next survey
  progress_core core_;
  time_mark committed_;                ///< by start() or marks()
  client::offset_map first_positions_; ///< by start()
  bool is_frozen_ = false;

  // The topology.
  std::weak_ptr<const actor_graph> graph_;    ///< weak, or each idle instance would keep the graph of its start
  std::weak_ptr<const topic_catalog> topics_; ///< for `reads_in_order_`
  bool reads_in_order_ = false;               ///< by the graph
  std::string skipped_actor_;                 ///< the last one that it has warned of

  obstacle_display obstacles_{instance_.history->status};
  deadline_timer status_timer_{self_, [this] { show_obstacle(); }};
};

} // namespace troupe::worker
