// What brokers send each other for share groups. Numbers are big-endian; `state` is that of share_records.hpp.
//
//     message   kind:int16 request:uint64 topic:uuid partition:int32 errc:uint8 group:string state [ snapshot:bytes ]
#pragma once

#include "runtime/coordinator/group_commands.hpp"

namespace troupe::share {

struct peer_message {
  enum class kind : std::int16_t {
    update_state, ///< to the group's coordinator
    find_log_end, ///< to the partition's leader; the response has it in `state.start`
    append,       ///< to the partition's leader; the batch is the body
    response,
    resume, ///< to the partition's leader: the group has dead letters to copy; there is no response
  };
  kind what = kind::response;
  topic_partition partition = {};
  std::string group = {};
  coordinator::share_state state = {};
  errc code = errc::none;
  std::uint64_t number = 0; ///< of the request
  friend bool operator==(const peer_message&, const peer_message&) = default;
};

bytes encode(const peer_message& message);
/// Error: malformed.
result<peer_message> decode_peer_message(std::string_view data);

} // namespace troupe::share
