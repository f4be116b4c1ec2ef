// Requests that outlive their call: those with an idempotency key, and those whose reply is deferred. Pure.
//
//     key = sized(the record's key) | 'c', sized(the caller's principal) and the idempotency key
//                                     or 'k' and an idempotency key without a caller
//                                     or 'r' and an id of the record
//     An idempotency key is followed by its scope: [LF "key " and the record's former key] LF and its topic.
//     value = expires at | digest | 'R' and the reply, or 'P' and a sized() address for each caller that waits
//
// An entity with dead letters has a row with the key sized(its key) | 'd', whose digest counts its deletions.
#pragma once

#include "runtime/worker/state/sized_text.hpp"
#include "runtime/worker/time/time_rows.hpp"

namespace troupe::worker {

constexpr std::size_t idempotency_key_max_bytes = 255;
/// Of one request. A further one replaces the oldest, whose caller has most likely given up.
constexpr std::size_t waiting_callers_max = 100;

/// An instance's requests may take this many times store_max_bytes: by default, 200 a second for a day.
constexpr std::size_t request_bytes_factor = 16;

struct stored_request {
  std::int64_t digest = 0;
  bool is_pending = false;
  std::string reply{};
  std::vector<std::string> callers{};
};

/// The principal that a record names beside its idempotency key. Empty for the one of all clients without a login.
inline std::string_view caller_name(std::string_view principal) {
  return principal == "User:ANONYMOUS" ? std::string_view{} : principal;
}

/// For a record whose key the actor has replaced: `key` is the one that its sender has given it.
inline std::string with_former_key(std::string_view idempotency_key, std::string_view key) {
  return std::string{idempotency_key}.append("\nkey ").append(key);
}
/// `topic` is empty for an ask, which addresses the actor through whichever topic is its first input.
inline std::string with_input(std::string_view idempotency_key, std::string_view topic) {
  return std::string{idempotency_key}.append("\n").append(topic);
}

/// `caller` is empty if the record names none.
std::string idempotent_request_key(std::string_view key, std::string_view caller, std::string_view idempotency_key);
/// The row that the same idempotency key has in a record that names no caller.
std::string without_caller(std::string_view request_key);
/// The row that it has up to 0.9.0, which knows neither a caller nor a scope. No later row has such a key.
std::string without_scope(std::string_view request_key);
inline std::string single_request_key(std::string_view key, std::string_view id) { return sized(key, "r").append(id); }
bool is_idempotent(std::string_view request_key);

/// Tells a repeated message from another one.
std::int64_t request_digest(std::string_view type, std::string_view value);

std::optional<stored_request> find_request(state_store& stores, std::string_view request_key);
/// Errors as state_table::set().
result<void> store_request(state_store& stores, std::string_view request_key, const stored_request& request,
                           std::int64_t expires_at_ms);

/// How often the entity was deleted since its first dead letter. Nothing if it has no recent one.
std::optional<std::int64_t> deletions_of(state_store& stores, std::string_view key);
void store_deletions(state_store& stores, std::string_view key, std::int64_t count, std::int64_t wall_ms);

} // namespace troupe::worker
