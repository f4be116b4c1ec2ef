// Reads and writes records for the commands that move an actor's data. The calls block, as those of admin_client.
#pragma once

#include <troupe/admin.hpp>
#include <troupe/group_types.hpp>
#include <troupe/record_batch.hpp>

#include <chrono>

namespace troupe::application_support {

/// Visits the committed records from `from` up to `end`, on another thread, and never after it has returned. It fails
/// if nothing arrives within the admin client's timeout.
result<void> read_committed_records(const admin_client& admin, const client::named_partition& partition, offset from,
                                    offset end, const std::function<void(const client::received_record&)>& visit);

struct batch_chunk {
  std::vector<client::record_batch> batches; ///< the last may have records from `next` on
  offset next;
};

/// Likewise, but it returns the batches, and stops early once they have `max_bytes`.
result<batch_chunk> read_committed_chunk(const admin_client& admin, const client::named_partition& partition,
                                         offset from, offset end, std::size_t max_bytes);

/// Aborts what an earlier write_atomically() with this id has left open.
result<void> abort_earlier_write(admin_client& admin, const std::string& transactional_id);

struct atomic_write {
  using written_ends = std::map<client::named_partition, offset>;

  std::string transactional_id;
  std::map<std::string, std::vector<client::new_record>> records; ///< by topic
  std::string group;
  /// The offsets to commit for `group`, given the ends of the partitions that got records. It runs on another thread,
  /// so it must own what it uses.
  std::function<client::offset_map(const written_ends&)> offsets;
  /// Those that the records were derived from. If the group's have changed by the time that other writers with this id
  /// are fenced, nothing is written.
  client::offset_map expected_offsets{};
  /// Those that were just created or have grown. The producer's metadata lags behind the admin client's.
  std::vector<admin_client::topic_info> new_topics{};
  std::chrono::minutes timeout{10};
};

/// One transaction.
result<void> write_atomically(admin_client& admin, atomic_write write);

} // namespace troupe::application_support
