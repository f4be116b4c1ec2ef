// What an actor type does. The runtime, plans and tools ask these traits, never the type's name.
//
// They follow from the members of a handler (see <troupe/handler.hpp>). handler_type::with_traits() sets those that
// depend on an actor's options.
#pragma once

#include <algorithm>
#include <chrono>
#include <span>
#include <string_view>

namespace troupe {

/// What a handler's type declares about itself.
struct handler_traits {
  bool is_stateless = false;
  bool needs_own_thread = false;
  int concurrency = 0;       ///< 0: it has no prepare()
  bool keeps_time = false;   ///< it has stored timers or windows
  bool repartitions = false; ///< it has key_of()
  int version = 1;
  bool is_entity = false;
  std::chrono::milliseconds idempotency_retention = std::chrono::hours{24};
  std::span<const std::string_view> message_types{};
  bool takes_any_record = true;
  bool has_time_of = false;
  bool survives_bad_records = false;
  bool keeps_keyless_records = false;
  /// With key_of(): its results do not depend on the order of a key's records, so they are not merged by time.
  bool ignores_order = false;
  /// Its watermark moves only once all records that have entered are handled, so a backlog may be unsorted.
  bool closes_in_rounds = false;
  /// Unless the definition sets `timestamps`, an output has the time of its record or timer.
  bool passes_time_on = false;
  /// Its timers hold back records. The windows of later actors wait for a timer from this long before it is due.
  std::chrono::milliseconds timer_lead{0};

  bool takes_timers = false; ///< it has expired()
  bool has_windows = false;  ///< it has closed()
  bool has_tasks = false;    ///< it adds tasks of its own, with handler_type::with_tasks()
  /// It has no windows or joins, and its timers follow the clock.
  bool ignores_event_time = false;
  /// It sends its input records on, so they keep their time whatever `timestamps` says.
  bool sends_whole_records = false;
  /// It holds records back, and sends them with the clock's time.
  bool delays_records = false;
  /// Its options name an output for all its late records, so none of them becomes a dead letter.
  bool has_late_output = false;
  /// Its outputs follow the order in which its calls end, not that of its input.
  bool sends_as_calls_end = false;
  /// It uses nothing but topics and its own state, so `troupe try` runs it even if it is built in or a source.
  bool is_self_contained = false;
  /// The value of an open window begins with a line of JSON: the record that the window would send if it closed now.
  bool windows_show_results = false;
  /// It runs options.script, and only on a node with allow_scripts.
  bool runs_script = false;
  /// It is a source of the records in the files that its options name.
  bool reads_files = false;
  /// Its results are the lines of a file that its options name.
  bool writes_files = false;
  /// The argument of each call is an input record, which becomes a dead letter if the call is cancelled.
  bool posts_records = false;
  /// Its state is computed from its input and its options, so it does not fit other options, except `tuning_options`.
  bool state_depends_on_options = false;
  std::span<const std::string_view> tuning_options{};
  /// The option that chooses the keys of its state, if any.
  std::string_view key_option{};
  /// It keeps another system in step with its commits. The actor is always exactly-once, and has a context::run_id().
  /// Each start() follows a commit by that very instance, so an instance that was replaced does not get there.
  bool acts_exactly_once = false;
  /// It is a source that calls context::report_progress(). Later actors wait for it even while it cannot start.
  bool reports_progress = false;
  bool retires = false; ///< it has retire()
  /// What a pause costs, such as "its replication slot holds WAL while it is paused".
  std::string_view pause_note{};
  /// What retire() does, such as "it drops its replication slot first".
  std::string_view deletion_note{};
  /// The options that name what it reads or writes outside the cluster.
  std::span<const std::string_view> endpoint_options{};

  constexpr bool takes(std::string_view type) const {
    return takes_any_record || std::ranges::count(message_types, type) > 0;
  }
  /// Each key has one instance as its home.
  constexpr bool is_keyed() const noexcept { return is_entity || (repartitions && !is_stateless); }
};

} // namespace troupe
