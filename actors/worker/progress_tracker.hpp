// Takes the surveys for an instance's stream_progress, and hands its times to the handler. Part of the instance's
// state.
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/worker/input_progress.hpp"
#include "actors/worker/instance.hpp"

namespace troupe::worker {

class progress_tracker {
public:
  struct owner {
    /// Of the inputs that have moved since start().
    std::function<const client::offset_map&()> positions;
    /// While this holds, records may be forwarded twice, which a survey does not cover.
    std::function<bool()> is_rescaling;
    /// update() may have a new result.
    std::function<void()> wake;
  };

  progress_tracker(caf::event_based_actor* self, const instance_settings& instance, owner events);

  /// Calls `read` once the inputs may be read.
  void start(const client::offset_map& committed, const std::function<void()>& read);
  void add(const input_survey& survey);
  /// No further survey counts.
  void freeze() { is_frozen_ = true; }
  /// Only between steps. `input` is that of the next step, if it has one.
  void update(call_state& state, const std::optional<client::named_partition>& input = {});
  /// Call it after each event while something is due by the clock, but not by the progress. Only timers are urgent.
  void request_survey(bool is_urgent);
  /// The latest event time that was kept from the watermark, and no longer has to be.
  std::int64_t released_event_ms() const { return core_.reached_alone().event_ms; }

private:
  void survey(const survey_query& query, const std::function<void()>& then);
  void watch_transactions();

  caf::event_based_actor* self_;
  const instance_settings& instance_;
  owner owner_;
  deadline_timer timer_;
  stream_progress core_;
  std::int64_t surveyed_ms_ = INT64_MIN;
  std::int64_t held_event_ms_ = 0;
  bool exchanges_records_ = false;
  bool watches_transactions_ = false;
  bool is_surveying_ = false;
  bool is_retry_ = false;
  bool is_frozen_ = false;
};

} // namespace troupe::worker
