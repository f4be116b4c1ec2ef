// A Kafka request whose callback runs inside the actor that sent it.
#pragma once

#include "actors/scheduler/actor_callback.hpp"
#include <troupe/kafka_request.hpp>

namespace troupe::worker {

/// Until this version, an OffsetFetch names one group and its response has one error code.
constexpr wire::api_version one_group_fetch_version = 7;

/// Calls `done(result<Response>)` in `self`, unless that has terminated.
template <class Response, class Request, class Done>
void request_in(caf::scheduled_actor* self, const cluster_access& cluster, client::destination to, Request request,
                const client::request_options& options, Done done) {
  auto slot = std::make_shared<result<Response>>();
  actor_callback callback{self, caf::behavior{[slot, done](caf::ok_atom) { done(std::move(*slot)); }}};
  client::send_request<Response>(cluster, std::move(to), std::move(request), options,
                                 [slot, callback](result<Response> response) {
                                   *slot = std::move(response);
                                   callback.call(caf::ok_atom_v);
                                 });
}

} // namespace troupe::worker
