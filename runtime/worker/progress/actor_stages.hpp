// The one answer to "has everything passed this actor?", for the actors after it and for `troupe actor wait`. Pure.
//
// Records pass through these stages in turn, so a caller notes the goals of each only when the one before has ended:
//
//     its input, or the end of its source -> its forwarded records -> its calls and due timers -> its due windows
#pragma once

#include "runtime/worker/intake/rescale_cuts.hpp"
#include "runtime/worker/progress/pending_work.hpp"
#include "runtime/worker/progress/progress_stage.hpp"

namespace troupe::worker {

using work_by_instance = std::map<client::named_partition, pending_work>;

/// What is known of an actor at one moment.
struct actor_view {
  std::string name;
  client::partition_set inputs{};              ///< none: it is a source
  client::partition_set repartition{};         ///< the partitions of the topic that is reserved for it
  std::optional<client::offset_map> commits{}; ///< empty: they could not be read
  std::optional<work_by_instance> work{};      ///< likewise
  bool is_paused = false;
};

struct listed_ends {
  partition_offsets ends{};
  partition_offsets stable_ends{}; ///< may be empty

  /// Sets the goal of a partition's gauge.
  void set_goal(const client::named_partition& input, progress_gauge& gauge) const;
};

/// What the commits of its current inputs say.
std::optional<work_by_instance> committed_work(const actor_view& actor, wall_instant now);
/// Whether its instances take records from the repartition topic.
bool reads_repartition_topic(const actor_view& actor);
/// Always the same number. The ends must be listed after the commits were read.
std::vector<progress_stage> stages_of(const actor_view& actor, const listed_ends& listed);

} // namespace troupe::worker
