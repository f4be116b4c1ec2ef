// What a partition is asked, as calls to the node that leads it.
#pragma once

#include "actors/interface/session_messages.hpp"
#include "actors/remote/request_call.hpp"
#include "runtime/wire/fetch.hpp"
#include "runtime/wire/produce.hpp"

#include <functional>
#include <memory>
#include <span>
#include <string>

namespace troupe::remote {

/// By name and by id: which one is sent depends on the version.
struct partition_name {
  std::string topic;
  topic_id id;
  std::int32_t partition = 0;
};

using partition_ref = std::shared_ptr<const partition_name>;

/// Told of codes that mean that the metadata are old.
using on_stale = std::function<void()>;

/// The replies go where the requests say. An append whose answer is lost is answered with timed_out, one that
/// was never sent with not_leader.
call_ptr append_call(const partition_ref& partition, append_request request, std::int32_t timeout_ms, on_stale stale);
call_ptr list_offset_call(const partition_ref& partition, const list_offset_request& request, on_stale stale);
call_ptr epoch_end_call(const partition_ref& partition, const epoch_end_request& request, on_stale stale);

/// Reads at once; `done` gets the reply, with the request's tag.
call_ptr fetch_call(const partition_ref& partition, const fetch_request& request,
                    std::function<void(fetch_reply)> done);

/// From where on a partition is read, and what the reader believes of it (see fetch_request).
struct read_point {
  offset from;
  leader_epoch current_epoch = no_leader_epoch;
  leader_epoch last_epoch = no_leader_epoch;
  bool read_committed = false;

  friend bool operator==(const read_point&, const read_point&) = default;
};

/// A partition of which more than there is below `point.from` is waited for.
struct awaited_partition {
  partition_ref partition;
  read_point point;
  std::string client_rack = {}; ///< a follower answers only who says one
};

/// Waits up to `wait_ms` until one of the partitions, each of which is there once, has more. All of them name the same
/// rack and isolation level. `message` has the fields of a fetch session, if there is one.
call_ptr await_call(std::span<const awaited_partition> partitions, std::int64_t wait_ms, std::size_t max_bytes,
                    std::size_t partition_max_bytes, std::function<void(result<wire::fetch_response>)> done,
                    wire::fetch_request message = {});

/// Where the partition ends for a reader with this isolation level.
inline offset readable_end(const fetch_reply& reply, bool read_committed) {
  return read_committed && reply.last_stable != no_offset ? reply.last_stable : reply.high_watermark;
}

/// What a node said of one partition.
append_reply to_append_reply(result<wire::produce_response> response);
fetch_reply to_fetch_reply(wire::fetch_response::partition_data& from);

} // namespace troupe::remote
