// The words in the metadata of an input's committed offset: all that an instance remembers outside its stores.
//
//     metadata = [changelog mark] *(' ' name '=' integer)
//
// The names are those of the members below. Defaults are left out. Readers skip unknown words.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace troupe::worker {

/// Keeps the metadata below the default of offset.metadata.max.bytes.
constexpr std::size_t skips_max = 100;
constexpr std::size_t failed_ask_runs_max = 100;
constexpr std::size_t crashed_calls_max = 20;
constexpr std::int64_t no_record = -1;

struct input_mark {
  // Crashes; see crash_tracker.hpp. The same for all inputs of an instance.
  std::int64_t starts = 0; ///< in a row, none of which caught up, lasted or ended in order
  std::int64_t faults = 0; ///< fatal signals outside a record: in a timer, start() or flush()
  std::int64_t epoch = 0;  ///< the restart_epoch under which the crashes were counted

  // Crashes at a record of this input.
  std::int64_t suspect = no_record; ///< the offset of the record that `crashes` counts for
  std::int64_t crashes = 0;
  std::int64_t signal = 0;         ///< of the last crash; 0: the process ended without one that it could catch
  std::int64_t trying = no_record; ///< committed before this record is handled alone
  std::int64_t unread = 0;         ///< 1: the offset is a placeholder, because the input has not been read yet
  std::set<std::int64_t> skip{};   ///< set by `troupe actor skip`; one word each

  // Left by commands that move the actor, and by earlier releases.
  std::int64_t time = 0;    ///< as `seen`, by releases up to 0.6.0
  std::int64_t reset = 0;   ///< when `troupe actor reset` last moved the offsets; see replayed_letter.hpp
  std::int64_t renamed = 0; ///< a hash of the actor's former name, until an instance commits under the new one
  /// Offsets by stage, each as a word such as "cut12=500"; see rescale_cuts.hpp.
  std::map<std::int32_t, std::int64_t> cuts{};

  /// The crashes of tasks, by the name_hash() of the call's id. Each is a word `call` of hash * 1,000,000 + crashes.
  std::map<std::int64_t, std::int64_t> calls{};

  // Stored timers, windows and results, by due_row::id(). The same for all inputs of an instance.
  std::int64_t timer = 0;      ///< the one whose call had the last of the `faults`
  std::int64_t skip_timer = 0; ///< set by `troupe actor skip`

  /// The first offset and the length of each run in which every ask has failed, as in "ask500=3". A reset keeps them.
  std::map<std::int64_t, std::int64_t> failed_asks{};
  std::int64_t answered = 0; ///< the asks below this offset were answered before a reset
  /// The name_hash() of each former name, and where the partition ended at that rename, as in "was7731=500".
  std::map<std::int64_t, std::int64_t> former_names{};

  /// For each lane that is handled beyond the committed offset, where it continues, as in "in3=500"; see
  /// input_lanes.hpp.
  std::map<std::int64_t, std::int64_t> lanes{};

  // The stored form of a time_mark. Use that type: time_mark.hpp explains and converts these words.
  std::int64_t seen = 0;
  std::int64_t leap = 0;
  std::int64_t events = 0;
  std::int64_t closed = 0;
  std::int64_t shared = 0;
  std::int64_t reached = 0;
  std::int64_t close = 0;
  std::int64_t open_start = 0;
  std::int64_t open_end = 0;
  std::int64_t dropped = 0;
  std::int64_t dropped_epoch = 0;
  std::int64_t lone = 0;
  std::int64_t held = 0;
  std::int64_t held_at = 0;
  std::int64_t direct = 0;
  std::int64_t cycled = 0;
  std::int64_t floor = 0;

  bool has_failed_ask(std::int64_t record_offset) const;
  /// Whether the actor may have had this name when the record was written.
  bool was_named(std::string_view name, std::int64_t record_offset) const;

  friend bool operator==(const input_mark&, const input_mark&) = default;
};

/// For input_mark::renamed and input_mark::calls. Never 0.
std::int64_t name_hash(std::string_view actor);

/// Ignores whatever is not a valid word.
input_mark parse_input_mark(std::string_view metadata);
/// Each word starts with a space.
std::string to_words(const input_mark& mark);

} // namespace troupe::worker
