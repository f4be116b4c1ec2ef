// Decides how far an instance's watermark moves, and stores it through time_tables. Nothing else moves it. It reads no
// clock. The handler's thread calls it during a step, and the instance between steps.
//
// It has two modes, which moves_by_rounds() derives:
//
// clang-format off
//     by records   each record moves it to its own time, because records come in the order in which they have entered
//     by rounds    the latest time takes effect once all that had entered by then is handled; see stream_progress.hpp
//
//     by records -> by rounds   an actor begins to write its input, an input is left out, unmerged forwarding begins,
//                               or the backlog of a rescale is being handled
//     by rounds -> by records   none of these holds any more, unless the type always closes in rounds
// clang-format on
//
// These are all the reasons for which it moves. Each ends in move_forward():
//
// clang-format off
//     reason                        decided in             stops at
//     a record, by records          follow_record()        a leap that is not confirmed; see leap_detector.hpp
//     a round that has ended        target()               an open window of an earlier actor
//     a lone leap                   target()               each due time in turn, and such an open window
//     `troupe actor close-windows`  target()               the last of the windows that it names
//     idleness                      idleness::target()     each due time in turn, and such an open window
// clang-format on
//
// Only `close-windows` takes it past the clock. A time that is ahead of the clock takes effect by rounds, each of which
// stops at the time when it began.
//
// The times of the instances that share it count through rounds. A window closes when time_tables finds its row due.
#pragma once

#include "runtime/worker/time/idleness.hpp"
#include "runtime/worker/time/leap_detector.hpp"
#include "runtime/worker/time/progress_times.hpp"

namespace troupe::worker {

/// Of the handler's type and its definition.
struct watermark_settings {
  bool closes_in_rounds = false;
  bool has_time_of = false;
  bool takes_windows = false;
  bool has_repartition_topic = false;
  bool repartitions = false;     ///< every record
  bool merges_forwarded = false; ///< the intake puts the forwarded records in the order of their times
};

/// Of the actors whose records can reach this one.
struct upstream_kinds {
  bool has_actor = false;
  bool has_source = false;
  bool has_delay = false;
  bool has_stamping = false; ///< one of them gives its results the times of their windows
};

/// What the instance knows between two steps.
struct watermark_surroundings {
  wall_instant now{};
  shared_times peers{}; ///< of the instances that share the watermark, as they have committed them
  bool has_gap = false; ///< an input is left out, or the backlog of a rescale is being handled
  upstream_kinds upstream{};
};

/// What the watermark needs of the next surveys.
struct round_request {
  bool is_wanted = false;
  bool follows_others = false;           ///< the times of other instances can close something here
  std::optional<event_instant> latest{}; ///< for the next round to note
  std::string open_actor{};              ///< whose open window holds what is due here; empty: none does
  bool has_news = false;                 ///< others wait for marks() that no change of the stores would commit
};

/// For a caller that waits until the due windows have closed.
struct watermark_report {
  wall_bound settled{};                     ///< what is due for the input that had entered by then has closed
  std::optional<event_instant> open_from{}; ///< nothing closes for an earlier event time; empty: nothing is open
  std::optional<wall_instant> idle_due{};   ///< when idleness next closes something
};

/// Invariants: the watermark never moves back. Without load() it has no rounds, and moves by records. Neither a round
/// nor a lone leap takes it past an open window of an earlier actor.
class watermark {
public:
  struct record {
    event_instant time{};
    leap_detector::record_source source{};
    bool is_ask = false;
    bool has_counted = false;  ///< at the instance that has forwarded it
    bool is_forwarded = false; ///< its time counts here, but another instance handles it
  };
  /// The time of the record after the current one, if that is known.
  using look_ahead = std::function<std::optional<event_instant>()>;

  explicit watermark(time_tables& tables) : tables_(tables) {}

  bool is_shared() const noexcept { return is_shared_; }
  /// Of this instance's records, without a leap that is not confirmed.
  std::optional<event_instant> latest() const { return leaps_.latest(); }
  /// Whether catch_up() would move it, idleness aside.
  bool is_behind();

  // --- during a step ---

  /// Before each handler starts.
  void start(const watermark_settings& settings, bool is_shared, wall_instant now);
  /// The instance has begun to exchange records with the others.
  void share() { is_shared_ = true; }
  /// The handler uses event time for the first time. Errors as state_table::set().
  result<void> begin(std::optional<event_instant> record_time, wall_instant now);
  /// Before advance(), with the key that it has in its topic.
  void note_read(std::size_t partition, std::int64_t offset, std::string_view key);
  /// False if the time does not count. Otherwise what is now due comes before the record.
  bool advance(const record& input, wall_instant now, const look_ahead& next);
  /// The handler has treated a record, or the result of a call, as an event.
  void note_record_event() { has_record_events_ = true; }
  void note_result_event(event_instant time);
  /// A record's call has sent an output with this timestamp.
  void note_output(event_instant time) { latest_output_ = std::max(latest_output_, std::optional{time}); }
  /// Applies what update() has found. With `idle_at`, the instance has no input to handle at that time.
  void catch_up(wall_instant now, std::optional<wall_instant> idle_at);
  /// Idleness counts from the last step that had an event.
  void end_step(wall_instant now);

  // --- between steps ---

  /// Takes the last commit. Without this call there are no rounds, and each time counts at once.
  void load(const time_mark& committed);
  /// Closes the windows that end by then, once a round has ended. With end_of_event_time, it closes those that have
  /// begun by the clock.
  void request_closing(event_instant end);
  /// The caller waits until `settled` has passed `now`, so this also requests a round.
  watermark_report report_and_settle(wall_instant now);
  /// Decides how far the watermark may move. It moves only in the next step, so that the move commits with its effects.
  round_request update(const progress_times& reached, const watermark_surroundings& surroundings);

  /// When idleness next closes something. Empty also while that time is over and only a round can confirm it.
  std::optional<wall_instant> idle_due();
  /// For the commit that begins.
  time_mark marks();

private:
  /// What the last round that has ended allows.
  struct allowance {
    std::optional<wall_instant> began{};
    std::optional<event_instant> latest{};      ///< that it has noted, or the time when it began
    std::optional<event_instant> lone_leap{};   ///< of any instance
    std::optional<event_instant> open_window{}; ///< of an earlier actor; it limits the two above
  };

  bool moves_by_rounds() const;
  std::optional<event_instant> latest_of_all() const { return std::max(latest(), surroundings_.peers.latest); }
  bool count_time(const record& input, wall_instant now, const look_ahead& next);
  bool trusts_leap(event_instant time);
  void follow_record(event_instant current, event_instant time, wall_instant now);
  event_instant target();
  void move_forward(event_instant current, event_instant time);

  event_instant last_start_to_close() const;
  const open_times::value_type* first_open_time(const open_times& open);
  bool limit_idleness(const progress_times& reached, std::optional<event_instant> open_window);
  bool has_new_time();
  bool is_held_by_open_window();
  bool is_asked_for_round();
  wall_bound settled();
  /// Nothing is left to close for the event times up to this one.
  event_instant closed_until();
  bool has_news();
  /// Whether a step has something to move or to deliver.
  bool has_work();
  bool has_closed_on_request() { return close_request_ && closing_target_ && !has_work(); }

  time_tables& tables_;
  leap_detector leaps_;
  idleness idleness_{tables_};
  watermark_settings settings_;
  watermark_surroundings surroundings_; ///< as of the last update(); `peers.latest` never goes back
  allowance round_;
  time_mark committed_; ///< by load() or marks()

  std::optional<event_instant> close_request_;  ///< until a commit has its results
  std::optional<event_instant> closing_target_; ///< the watermark which that needs; known once a round has ended
  std::optional<wall_instant> round_asked_at_;
  std::optional<event_instant> latest_output_;

  bool has_rounds_ = false;
  bool is_shared_ = false;
  bool has_record_events_ = false;
  bool has_event_ = false;       ///< in this step
  bool has_judged_leap_ = false; ///< since the last commit
};

} // namespace troupe::worker
