// Decides whether an instance's records move its watermark, or rounds do, and what its commits say about time.
//
// Records move it as long as the intake hands them out in the order in which they have entered. Otherwise the latest
// event time takes effect once everything that had entered by then is handled; see stream_progress.hpp.
#pragma once

#include "actors/worker/instance/instance.hpp"
#include "runtime/worker/time/stream_progress.hpp"

namespace troupe::worker {

class watermark_rounds {
public:
  explicit watermark_rounds(const instance_settings& instance) : instance_(instance) {}

  // These take the call state, so they run only between steps.
  void load(const client::offset_map& committed, call_state& state);
  /// With `has_gap`, the intake does not see all input for now.
  void update(call_state& state, const progress_times& reached, bool has_gap);
  /// Whether others wait for marks() that no change of the stores would commit.
  bool has_news(call_state& state);
  crash_mark marks(call_state& state);

  bool wants_round() const noexcept { return wants_round_; }
  /// Whether the event times of other instances move its watermark.
  bool follows_others() const noexcept { return is_shared_ && has_watermark_; }
  bool has_upstream() const noexcept { return has_upstream_; }
  /// For round_start::event_ms.
  std::optional<std::int64_t> begin_round() const;
  /// Completes that with the times of the other instances.
  void add(const input_survey& survey, round_start& start);

private:
  void follow_graph();
  void confirm_leap(call_state& state, std::int64_t settled_ms);
  bool has_closed_on_request(call_state& state) const;

  const instance_settings& instance_;
  std::shared_ptr<const actor_graph> graph_;
  crash_mark committed_;
  std::int64_t latest_ms_ = 0;
  std::int64_t shared_ms_ = 0;                ///< the latest event time of all instances
  std::array<std::int64_t, 3> quiet_times_{}; ///< those two and the leap, as they are since quiet_since_ms_
  std::int64_t quiet_since_ms_ = 0;
  std::optional<std::int64_t> closing_ms_; ///< the watermark that crash_mark::close needs
  bool has_upstream_ = false;
  bool has_timed_downstream_ = false;
  bool has_watermark_ = false;
  bool is_shared_ = false;
  bool wants_round_ = false;
  bool has_confirmed_leap_ = false; ///< since the last commit
};

} // namespace troupe::worker
