// Answers ListOffsets and OffsetForLeaderEpoch. A search in segments continues in another actor and may come back as a
// message, by which time the role may have changed.
#pragma once

#include "actors/partition/log/local_replica.hpp"
#include "runtime/replication/leader_core.hpp"

namespace troupe {

/// A read-only view, valid for one message.
class offset_lookup {
public:
  /// `leader` is null unless this replica leads.
  offset_lookup(const partition_context& context, const local_replica& replica, const replication::leader_core* leader)
      : context_(context), replica_(replica), leader_(leader) {}

  void list_offset(const list_offset_request& request);
  void epoch_end(const epoch_end_request& request);
  void search_missed_on(const search_missed& message);
  void find_max_timestamp(const max_timestamp_known& message);

private:
  errc check_epoch(leader_epoch asked) const;
  void locate(offset at, list_offset_reply& reply) const;
  void find_time_anywhere(const list_offset_request& request);
  void find_max_timestamp_anywhere(list_offset_request request);
  void search_locally(const search_missed& message);
  void find_time(request_tag tag, timestamp_ms timestamp, offset from, offset limit, const partition_client& reply_to);
  void find_nothing(request_tag tag, const partition_client& reply_to);
  void find_max_timestamp(const list_offset_request& request);
  void answer(const partition_client& to, list_offset_reply reply);
  const storage::partition_log& log() const { return replica_.log(); }

  const partition_context& context_;
  const local_replica& replica_;
  const replication::leader_core* leader_;
};

} // namespace troupe
