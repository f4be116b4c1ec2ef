// The part of a call that concerns its sender: replies, now or later, and idempotency keys. It runs on the handler's
// thread.
#pragma once

#include "actors/worker/call_state.hpp"

namespace troupe::worker {

/// Nothing unless the record is an ask to this actor.
std::optional<std::string_view> ask_id(const call_state& state, const message& input);

/// Whether a caller waits for the commit of this record, here or at the end of a chain of tells.
bool is_awaited(const call_state& state, const message& input);

enum class request_kind : std::uint8_t {
  fresh,
  repeated,    ///< it is answered, or waits with the first one
  conflicting, ///< its idempotency key was used with another value
};

/// For call_state::record, before the handler gets it.
request_kind admit_request(call_state& state, context& in);
std::string conflict_error(const message& input);
/// After the handler: stores the reply.
void finish_request(call_state& state);
/// Tells the caller, if the record is an ask, that it is given up.
void fail_request(call_state& state, const message& input, std::string_view error);

} // namespace troupe::worker
