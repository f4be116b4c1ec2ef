// Answers ReadActor requests from an instance's stores, and encodes them for the way between two nodes. Pure.
//
//     peer message = 'Q' or 'A' | call id (8 bytes) | the body of the request or the response, version 0
#pragma once

#include "runtime/wire/error_code.hpp"
#include "runtime/wire/read_actor.hpp"
#include "runtime/worker/state/state_store.hpp"

#include <variant>

namespace troupe::worker {

/// The store of an entity, and the one that a read without a name uses if there are several.
constexpr std::string_view default_store = "state";

/// A scan of this store returns the rows of all window tables. Each key is followed by the name of its windows.
constexpr std::string_view open_windows_store = "__troupe.windows";
/// A scan of this store returns one row for each instance: its number, and its encoded pending_work.
constexpr std::string_view pending_work_store = "__troupe.pending";
/// Such a key without that name.
std::string_view window_key_in(std::string_view entry);

wire::read_actor_response refuse_read(wire::error_code code, std::string why);
/// What a client is told that it needs to reach an actor. The text does not tell whether the actor exists.
std::string permissions_to_reach(const std::string& changelog);

/// What is wrong with a request for an actor with this many instances; empty: nothing.
std::string check_read(const wire::read_actor_request& request, std::int32_t instances);

/// The request has passed check_read().
wire::read_actor_response read_stores(state_store& stores, const wire::read_actor_request& request);

struct read_message {
  std::uint64_t id = 0;
  std::variant<wire::read_actor_request, wire::read_actor_response> body;

  bool operator==(const read_message&) const = default;
};

/// The workers' other messages are JSON.
inline bool is_read_message(std::string_view data) { return data.starts_with('Q') || data.starts_with('A'); }
bytes encode_read_message(const read_message& message);
/// Error: malformed, too_large.
result<read_message> decode_read_message(const bytes& data);

} // namespace troupe::worker
