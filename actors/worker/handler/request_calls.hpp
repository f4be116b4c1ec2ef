// The part of a call that concerns its sender: replies, now or later, and idempotency keys. It runs on the handler's
// thread.
#pragma once

#include "actors/worker/handler/call_state.hpp"

namespace troupe::worker {

/// Nothing unless the record is an ask to this actor.
std::optional<std::string_view> ask_id(const call_state& state, const message& input);

/// Whether a caller waits for the commit of this record, here or at the end of a chain of tells.
bool is_awaited(const call_state& state, const message& input);

/// Whether the record is given up after its attempts even without a dead-letter topic: an ask, also one to a former
/// name.
bool is_or_was_ask(const call_state& state, const message& input);

/// The record's idempotency key once that record has `key`; empty: none.
std::string idempotency_key_under(const call_settings& settings, const message& input, std::string_view key);
/// The row for the record's idempotency key; empty: none. `stored` is that record as its topic has it.
std::string request_row_of(const call_settings& settings, const message& input, const message& stored);
/// Whether admit_request() may find an earlier request for that row.
bool may_be_repeat(call_state& state, const std::string& row);

/// Whether a reply-to header may name the topic.
bool takes_replies(const call_state& state, std::string_view topic);

/// Refuses an ask at once, without replacing the handler.
class request_refused : public std::length_error {
public:
  using std::length_error::length_error;
};

/// For a limit that passes with time. An ask is refused, and any other record waits, because nobody would repeat it.
[[noreturn]] void throw_overloaded(const call_state& state, const std::string& why);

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

/// A caller has read the reply with this id. It is still kept, in case the response is lost.
void note_delivered_reply(call_state& state, std::string_view id);
/// Between calls. Erases the oldest of those while the replies exceed their own bound.
void drop_delivered_replies(call_state& state);

} // namespace troupe::worker
