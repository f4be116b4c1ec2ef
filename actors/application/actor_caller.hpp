// The actor behind cluster::ask(), tell(), get() and scan().
//
// An ask is written to the actor's input by an idempotent producer, so it is there once, in order. Its reply is then
// read from the instance, with a few requests for all asks that wait for the same one. That is the instance of its
// partition or, if the actor forwards the record, the home of its key, so both are asked.
#pragma once

#include "runtime/wire/read_actor.hpp"

#include <troupe/actor_calls.hpp>
#include <troupe/cluster_access.hpp>

namespace troupe::detail {

/// Each callback is called once, in the caller, unless that is killed.
struct actor_message {
  std::string actor;
  std::string key;
  std::string value;
  bool wants_reply = true;
  std::int64_t timeout_ms = 0;
  std::function<void(result<std::string>)> done;
  header_list headers{};
  /// If it is set, it gets the errors after which the message may still take effect, instead of `done`.
  std::function<void(error)> on_unknown_outcome{};
  std::vector<std::pair<std::string, std::string>> further_headers{}; ///< whose names are no constants
};

/// Retried while the instance starts or moves. A response with an error code becomes an error.
struct actor_query {
  wire::read_actor_request request;
  std::int64_t timeout_ms = 0;
  std::function<void(result<wire::read_actor_response>)> done;
};

/// finish_work fails what is in flight, and ends it.
caf::actor spawn_actor_caller(const cluster_access& cluster);

} // namespace troupe::detail

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::detail::actor_message)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::detail::actor_query)
