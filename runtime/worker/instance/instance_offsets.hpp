// The offsets that an instance commits, and what their metadata remembers of its inputs. Pure.
#pragma once

#include "runtime/worker/failures/crash_tracker.hpp"
#include "runtime/worker/failures/incarnations.hpp"
#include "runtime/worker/instance/handler_step.hpp"
#include "runtime/worker/time/time_mark.hpp"

namespace troupe::worker {

class intake;

class instance_offsets {
public:
  explicit instance_offsets(std::string repartition_topic) : repartition_topic_(std::move(repartition_topic)) {}

  /// A partition without a commit gets a placeholder. `incarnation` is that of the actor's definition.
  void load(client::offset_map committed, const client::partition_set& partitions,
            std::int64_t incarnation = unrecorded_incarnation);
  /// After load(). The topic has `count` partitions, and `group` has the commits of the actor's other instances too. In
  /// a partition that was added after the actor's first read, it must not miss a record, so that gets no placeholder.
  void note_partitions(const std::string& topic, std::int64_t count, const client::offset_map& group);
  const client::offset_map& positions() const noexcept { return positions_; }
  /// Whether its offset is a placeholder.
  bool is_unread(const client::named_partition& input) const { return marks_.at(input).unread; }

  /// While the repeated inputs of a reset must be handled before any other: their partition of NAME-replay, and where
  /// they end.
  std::optional<std::pair<partition_id, offset>> pending_repeats() const;
  /// With the first commit that covers them, the marks no longer name them.
  void note_repeats_handled();

  /// Notes which asks have failed. That becomes part of the marks with the next move_to().
  void note_step(const handler_step& step);
  /// The partition was truncated, so other records may get the offsets from `next` on.
  void note_truncation(const client::named_partition& input, offset next);
  /// These offsets are about to be committed. `lanes` may be null.
  void move_to(const client::offset_map& handled, const time_mark& time, intake* lanes);
  input_mark mark(const client::named_partition& input, const crash_tracker& crashes) const;

private:
  const std::string repartition_topic_;
  client::offset_map positions_;
  std::map<client::named_partition, input_mark> marks_;
  std::map<client::named_partition, std::int64_t> open_runs_; ///< no ask has succeeded from this offset on
  std::map<std::pair<client::named_partition, std::int64_t>, std::int64_t> uncommitted_runs_;
};

} // namespace troupe::worker
