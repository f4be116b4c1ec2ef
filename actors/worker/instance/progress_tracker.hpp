// Takes the surveys for an instance's stream_progress, and hands the results to its intake and its watermark. It also
// reports the instance's own progress. Part of the instance's state.
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/worker/any_thread/placed_settings.hpp"
#include "actors/worker/any_thread/surveys.hpp"
#include "actors/worker/handler/call_state.hpp"
#include "runtime/worker/progress/stream_progress.hpp"
#include "runtime/worker/time/watermark.hpp"

namespace troupe::worker {

class progress_tracker {
public:
  struct owner {
    /// Of the inputs that have moved since start().
    std::function<const client::offset_map&()> positions;
    /// update() or the intake may have a new result.
    std::function<void()> wake;
    /// marks() has news for other instances or actors.
    std::function<void()> publish;
  };

  /// `lanes` may be null.
  progress_tracker(caf::event_based_actor* self, const instance_settings& instance, intake* lanes, owner events);

  /// Before the handler starts.
  void start(const client::offset_map& committed, call_state& state);
  /// The response to its survey_query.
  void add(const input_survey& survey);
  /// Nothing: the backlog of all rescales is handled.
  void enter_rescale_stage(std::optional<std::int32_t> stage);
  /// The times of other instances may move for a while. An idle instance otherwise reads them only rarely.
  void follow_others();
  /// No further survey counts.
  void freeze() { is_frozen_ = true; }

  /// Only between steps.
  void update(call_state& state);
  /// The words about time for the commit that begins.
  crash_mark marks(call_state& state);
  /// For a read, so all is committed. The instance must be advanced afterwards.
  pending_work report(call_state& state);
  /// Call it after each event while something is due by the clock, but not by the progress. Only timers are urgent.
  void request_survey(bool is_urgent);
  /// Call it after each event. It starts a survey if one is needed.
  void poll();

private:
  void follow_graph();
  /// For crash_mark::held.
  std::int64_t held_ms(call_state& state) const;
  bool has_news(call_state& state);
  std::optional<std::int64_t> survey_pause_ms() const;
  void start_survey();
  own_progress own_progress_in(const input_survey& survey);
  void warn(const std::string& text) const;
  void show_obstacle();

  caf::event_based_actor* self_;
  const instance_settings& instance_;
  intake* lanes_;
  owner owner_;
  deadline_timer timer_;
  deadline_timer status_timer_{self_, [this] { show_obstacle(); }};
  stream_progress core_;
  std::shared_ptr<const actor_graph> graph_;
  watermark_surroundings surroundings_;
  round_request wanted_;
  crash_mark committed_;
  std::optional<round_start> survey_; ///< in flight
  std::optional<std::int32_t> rescale_stage_;
  std::optional<std::int64_t> requested_pause_ms_;
  std::int64_t surveyed_ms_ = INT64_MIN;
  std::int64_t active_ms_ = timer_.now_ms();      ///< of any instance
  std::int64_t intake_moved_ms_ = 0;              ///< when its last round has ended, or its only one has begun
  std::int64_t waiting_surveys_ = 0;              ///< during which its records have awaited their turn
  std::pair<std::string, std::int64_t> obstacle_; ///< at the last look, and the progress until then
  std::string hidden_actor_;
  bool has_downstream_ = false;
  bool is_shared_ = false;
  bool exchanges_records_ = false;
  bool is_frozen_ = false;
};

} // namespace troupe::worker
