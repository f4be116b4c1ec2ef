// Collects some of the inputs that an actor has handled, and makes the copies by which it handles them again.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <troupe/admin.hpp>
#include <troupe/group_types.hpp>
#include <troupe/record_batch.hpp>

#include <set>

namespace troupe::operations {

/// The copies are held in memory, and written in one transaction.
constexpr std::size_t repeated_inputs_max_bytes = 256 << 20;

using record_visitor = std::function<void(const client::received_record&)>;

/// Visits the records of one of the actor's own topics that its commits do not cover. The topic need not exist.
result<void> visit_unhandled_records(admin_client& admin, const std::string& topic, const client::offset_map& commits,
                                     bool is_repartition, const record_visitor& visit);

class handled_inputs {
public:
  struct input {
    offset at;
    client::new_record record; ///< without a partition, and with only the headers that a copy keeps
  };
  using inputs_by_partition = std::map<client::named_partition, std::vector<input>>;

  struct filter {
    std::function<bool(const client::received_record&)> matches;
    admin_client::topic_offsets from{};  ///< a missing partition is read from its beginning
    admin_client::topic_offsets until{}; ///< a missing one up to the commit
  };

  handled_inputs(metadata::actor_definition actor, filter selection)
      : actor_(std::move(actor)), filter_(std::move(selection)) {}

  /// Makes found() the matching inputs that these commits cover. A later call reads only what the earlier commits did
  /// not cover. Asks that have failed are left out, because their callers were told that they had no effect.
  result<void> follow(admin_client& admin, const client::offset_map& commits);
  /// Drops those that were forwarded, and still wait in the repartition topic. They will be handled anyway.
  result<void> drop_waiting(admin_client& admin, const client::offset_map& commits);
  /// Drops the retries of a request, and removes the idempotency key of its first attempt.
  void drop_retries();

  const inputs_by_partition& found() const noexcept { return found_; }
  std::size_t size() const;
  /// The partitions whose first records were deleted before follow() has read them.
  const std::set<client::named_partition>& truncated() const noexcept { return truncated_; }

  /// The records for NAME-replay. Those for one partition are merged by time, and each input partition keeps its order.
  std::vector<client::new_record>
  copies(const std::function<partition_id(const client::named_partition&, const input&)>& destination,
         timestamp_ms now) const;

private:
  result<void> follow_partition(admin_client& admin, const client::named_partition& partition, offset start,
                                const client::group_offset& commit);

  metadata::actor_definition actor_;
  filter filter_;
  inputs_by_partition found_;
  std::map<client::named_partition, offset> complete_until_; ///< found_ has all matches below this offset
  std::set<client::named_partition> truncated_;
  std::size_t size_bytes_ = 0;
};

} // namespace troupe::operations
