// The metadata of an input's committed offset: all that an instance remembers outside its stores.
//
//     metadata = [topic id '@' offset] *(' ' name '=' integer)
//
// Only input_mark.cpp knows this text, and the name of each member. Defaults are left out. Readers skip unknown words.
#pragma once

#include "runtime/worker/time/time_mark.hpp"

#include <troupe/group_types.hpp>

#include <set>

namespace troupe::worker {

/// Keeps the metadata below the default of offset.metadata.max.bytes.
constexpr std::size_t skips_max = 100;
constexpr std::size_t failed_ask_runs_max = 100;
constexpr std::size_t crashed_calls_max = 20;
constexpr std::size_t incarnations_max = 8;

/// Where the changelog ended at a commit. A restore must get that far: a new partition leader may report an older end
/// for a moment, and a changelog that lost records must not go unnoticed.
struct changelog_mark {
  topic_id topic;
  offset end;

  friend bool operator==(const changelog_mark&, const changelog_mark&) = default;
};

struct input_mark {
  std::optional<changelog_mark> changelog{};

  /// The partitions that its topic had when the instance first read it. Any other has had no record before that.
  std::int64_t first_partitions = 0;

  // Crashes; see crash_tracker.hpp. The same for all inputs of an instance.
  std::int64_t starts = 0; ///< in a row, none of which caught up, lasted or ended in order
  std::int64_t faults = 0; ///< fatal signals outside a record: in a timer, start() or flush()
  std::int64_t epoch = 0;  ///< the restart_epoch under which the crashes were counted

  // Crashes at a record of this input.
  std::optional<std::int64_t> suspect{}; ///< the offset of the record that `crashes` counts for
  std::int64_t crashes = 0;
  std::int64_t signal = 0;              ///< of the last crash; 0: the process ended without one that it could catch
  std::optional<std::int64_t> trying{}; ///< committed before this record is handled alone
  bool unread = false;                  ///< the offset is a placeholder, because the input has not been read yet
  std::set<std::int64_t> skip{};        ///< set by `troupe actor skip`; one word each

  // Left by commands that move the actor, and by earlier releases.
  std::optional<event_instant> older_latest{}; ///< as time_mark::latest, by releases up to 0.6.0
  std::int64_t reset = 0;   ///< when `troupe actor reset` last moved the offsets; see replayed_letter.hpp
  std::int64_t renamed = 0; ///< a hash of the actor's former name, until an instance commits under the new one
  /// The state was built from this offset on, because a reset has left out the records before it.
  std::int64_t state_begins = 0;
  /// After a reset of some keys, this input waits until the same partition of NAME-replay is handled up to this offset.
  std::int64_t repeats_end = 0;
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
  /// Of the definitions that have committed this offset; see incarnations.hpp. One word each. A reset keeps them.
  std::set<std::int64_t> incarnations{};

  /// For each lane that is handled beyond the committed offset, where it continues, as in "in3=500"; see
  /// input_lanes.hpp.
  std::map<std::int64_t, std::int64_t> lanes{};

  time_mark time{}; ///< the same for all inputs of an instance

  /// As time_mark::latest, but also of a commit by a release up to 0.6.0.
  std::optional<event_instant> latest_event_time() const { return std::max(time.latest, older_latest); }
  /// For a reset of the offsets, after which the records come again.
  void forget_event_times();
  bool has_failed_ask(std::int64_t record_offset) const;
  /// Whether the actor may have had this name when the record was written.
  bool was_named(std::string_view name, std::int64_t record_offset) const;

  friend bool operator==(const input_mark&, const input_mark&) = default;
};

/// For input_mark::renamed and input_mark::calls. Never 0.
std::int64_t name_hash(std::string_view actor);

/// Ignores whatever is not a valid word.
input_mark parse_input_mark(std::string_view metadata);
std::string to_metadata(const input_mark& mark);
/// Tells an actor's commit from that of another client, which may have metadata too.
bool is_input_mark(std::string_view metadata);
/// Replaces only the changelog's mark, so it also keeps the words that are not those of an input_mark.
std::string with_changelog(std::string_view metadata, const changelog_mark& changelog);

/// The largest end among the marks of this changelog.
offset marked_changelog_end(const topic_id& changelog, const client::offset_map& commit);
/// Whether the commit has its state in a changelog that was deleted since.
bool has_lost_changelog(const topic_id& changelog, const client::offset_map& commit);
/// For a changelog that is a link's copy of the topic `source`. The marks of that topic become its own if the copy,
/// which was promoted at `copy_end`, ends where the commit says. Otherwise state and offsets are of different moments.
void adopt_copied_changelog(client::offset_map& commit, const topic_id& source, const changelog_mark& copy_end);

} // namespace troupe::worker
