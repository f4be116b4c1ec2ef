// Decides how far an instance's watermark moves. Nothing else sets it. Pure.
//
// It has two modes, which mode() derives:
//
//     by records   each record moves it to its own time, because records come in the order in which they have entered
//     by rounds    the latest time takes effect once all that had entered by then is handled; see stream_progress.hpp
//
//     by records -> by rounds   an actor begins to write its input, an input is left out, or unmerged forwarding begins
//     by rounds -> by records   none of these holds any more, unless the type always closes in rounds
//
// In both modes it also moves for the times of instances that share it, for idleness, for full stores and for a request
// to close. A round and idleness stop at an open window of an earlier actor.
//
// A leap is a time far ahead of all earlier ones:
//
//     pending -> confirmed   a second record is near it or beyond it. It is then the latest time
//     pending -> dropped     an earlier time follows it in the same partition or file
//     pending -> lone        no time has moved for a second. What is due before it closes, and the watermark stays
//     there lone -> confirmed      as above lone -> dropped        any other time moves
//
// The handler's thread calls it during a step, and the instance between steps.
#pragma once

#include "runtime/worker/commit/crash_mark.hpp"
#include "runtime/worker/time/progress_times.hpp"
#include "runtime/worker/time/stored_time.hpp"

namespace troupe::worker {

struct watermark_settings {
  bool closes_in_rounds = false;
  bool has_time_of = false;
  bool takes_windows = false;
  bool has_repartition_topic = false;
  bool repartitions = false; ///< every record
  bool merges_forwarded = false;
  std::int64_t store_limit_bytes = INT64_MAX;
};

/// What the instance knows between two steps.
struct watermark_surroundings {
  std::int64_t wall_ms = 0;
  shared_times peers{};
  bool has_gap = false; ///< the intake does not see all input for now
  bool has_upstream = false;
  bool has_source = false;            ///< among the upstream actors
  bool has_stamping_upstream = false; ///< one of them gives its results the times of their windows
};

/// What the watermark needs of the next surveys.
struct round_request {
  bool is_wanted = false;
  bool follows_others = false; ///< the times of other instances can close something here
  std::int64_t latest_ms = 0;  ///< for round_start::event_ms
  std::string open_actor{};    ///< whose open window holds what is due here
};

class watermark {
public:
  enum class movement : std::uint8_t { by_records, by_rounds };

  struct record {
    std::int64_t time_ms = 0;
    std::size_t partition = 0; ///< a hash
    bool is_ask = false;
    bool has_come_back = false; ///< through the repartition topic
    bool has_counted = false;   ///< where it was read
  };
  /// The time of the record after the current one, or -1.
  using look_ahead = std::function<std::int64_t()>;

  watermark(state_store& stores, stored_time& times) : stores_(stores), times_(times) {}

  movement mode() const;
  bool is_shared() const noexcept { return is_shared_; }

  // --- during a step ---

  /// Before each handler starts.
  void start(const watermark_settings& settings, bool is_shared, std::int64_t wall_ms);
  /// The instance has begun to exchange records with the others.
  void share();
  /// The handler uses event time for the first time. Errors as state_table::set().
  result<void> begin(std::optional<std::int64_t> record_ms, std::int64_t wall_ms);
  /// Before a record is observed, with the hash of the key that it has in its topic.
  void note_read(std::size_t partition, std::int64_t offset, std::string_view key);
  /// False if the time does not count. Otherwise what is now due comes before the record.
  bool observe(const record& input, std::int64_t wall_ms, const look_ahead& next);
  /// For a record whose time counts here, although another instance handles it.
  void observe_forwarded(const record& input, std::int64_t wall_ms, const look_ahead& next);
  /// The handler has treated a record, or the result of a call, as an event.
  void note_record_event() { has_record_events_ = true; }
  void note_result_event(std::int64_t time_ms);
  /// A record's call has sent an output with this timestamp.
  void note_output(std::int64_t time_ms) { passed_on_ms_ = std::max(passed_on_ms_, time_ms); }
  /// Whether catch_up() would move it.
  bool is_behind();
  /// Applies what update() has found. With `idle_ms`, the input is idle at that time.
  void catch_up(std::int64_t wall_ms, std::optional<std::int64_t> idle_ms);
  /// Idleness counts from the last step that had an event.
  void end_step(std::int64_t wall_ms);
  /// True once, after full stores have closed windows early.
  bool take_relief() { return std::exchange(has_relieved_, false); }

  // --- between steps ---

  /// Takes the words of the last commit. Without this call there are no rounds, and each time counts at once.
  void load(const crash_mark& committed);
  /// Closes the windows that end by then, once a round has ended.
  void request_closing(std::int64_t end_ms);
  /// The next round must begin after this time, because a caller waits for what it closes.
  void request_round(std::int64_t wall_ms) { asked_ms_ = wall_ms; }
  round_request update(const progress_times& reached, const watermark_surroundings& seen);
  /// What is due for the input up to this time has closed.
  std::int64_t settled_ms();
  /// Nothing is left to close for the event times up to this one.
  std::int64_t closed_ms();
  /// Whether others wait for marks() that no change of the stores would commit.
  bool has_news();
  /// The words about event time for the commit that begins.
  crash_mark marks();

private:
  /// The latest record of a partition that another actor writes.
  struct last_record {
    std::int64_t offset = -1;
    std::size_t key_hash = 0;
    std::int64_t key_changes = 0; ///< in a row, up to this record
  };

  bool move_clock(const record& input, std::int64_t wall_ms, const look_ahead& next);
  std::size_t sequence_of(const record& input) const;
  void relieve_stores(std::int64_t time_ms);
  void judge_leap(std::int64_t settled_ms);
  std::int64_t latest_ms() const { return std::max(times_.input.latest_ms, seen_.peers.latest_ms); }
  bool is_leap_lone() const { return times_.input.leap_ms != 0 && times_.input.leap_ms == lone_.leap_ms; }
  bool is_leap_pending() const { return times_.input.leap_ms != 0 && !is_leap_lone(); }
  std::int64_t next_ms();
  bool has_work() { return is_behind() || times_.event_due_ms().value_or(INT64_MAX) <= times_.watermark(); }
  bool has_closed_on_request() { return close_ms_ > 0 && closing_ms_ && !has_work(); }
  void mark_next_window(crash_mark& mark);

  state_store& stores_;
  stored_time& times_;
  watermark_settings settings_;
  watermark_surroundings seen_;
  crash_mark committed_;
  std::map<std::size_t, last_record> last_records_; ///< by partition

  // What the last round that has ended allows.
  std::int64_t round_ms_ = 0;
  std::int64_t round_began_ms_ = 0;
  std::int64_t limit_ms_ = INT64_MAX; ///< the open window of an earlier actor
  std::int64_t lone_ms_ = 0;          ///< the lone leap of any instance

  shared_times quiet_; ///< as it is since quiet_since_ms_
  std::int64_t quiet_since_ms_ = 0;
  shared_times lone_;                      ///< when this instance's leap became so
  std::int64_t close_ms_ = 0;              ///< as crash_mark::close
  std::optional<std::int64_t> closing_ms_; ///< the watermark which that needs
  std::int64_t asked_ms_ = INT64_MIN;
  std::int64_t passed_on_ms_ = INT64_MIN;
  bool has_rounds_ = false;
  bool is_shared_ = false;
  bool has_record_events_ = false;
  bool has_event_ = false; ///< in this step
  bool has_relieved_ = false;
  bool has_judged_leap_ = false; ///< since the last commit
};

} // namespace troupe::worker
