// Lets records keep their time round a cycle of actors, without making them late for the windows after it. Pure.
//
// A turn is an output that can come back to its sender. A round of the watermark passes each earlier actor once, so it
// would miss a record that takes a further turn meanwhile. So each commit says how early the recent turns were, and a
// round starts again if one of them is as early as what it waits for. The turns of newer records do not hold it.
#pragma once

#include "runtime/worker/time/time_mark.hpp"

#include <troupe/group_types.hpp>

namespace troupe::worker {

/// The turns of one instance.
class turn_log {
public:
  void load(const turn_mark& committed);
  void note(event_instant time);
  /// For a commit. It covers the turns since the previous commit, and those of the last second.
  turn_mark mark(steady_instant now);

private:
  /// Both are as in a turn_mark, whose `count` is that of `current_`.
  turn_mark previous_;
  turn_mark current_;
  std::optional<steady_instant> current_since_;
};

/// By actor and input.
using turn_marks = std::map<std::pair<std::string, client::named_partition>, turn_mark>;

/// Follows the commits of the earlier actors.
class turn_watch {
public:
  /// No turn that was committed since the last call has an earlier time. Empty if there was none.
  std::optional<event_instant> add(const turn_marks& found);

private:
  turn_marks known_;
};

void add_turn_marks(turn_marks& to, const std::string& actor, const client::offset_map& commits);

} // namespace troupe::worker
