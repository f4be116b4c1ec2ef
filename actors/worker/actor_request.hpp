// A Kafka request whose callback runs inside the actor that sent it.
#pragma once

#include <troupe/kafka_request.hpp>

namespace troupe::worker {

/// Calls `done(result<Response>)` in `self`, unless that has terminated.
template <class Response, class Request, class Done>
void request_in(caf::scheduled_actor* self, const cluster_access& cluster, client::destination to, Request request,
                const client::request_options& options, Done done) {
  auto slot = std::make_shared<result<Response>>();
  auto id = self->new_request_id(caf::message_priority::normal).response_id();
  self->add_multiplexed_response_handler(id, caf::behavior{[slot, done](caf::ok_atom) { done(std::move(*slot)); }});
  client::send_request<Response>(cluster, std::move(to), std::move(request), options,
                                 [slot, id, actor = caf::strong_actor_ptr{self->ctrl()}](result<Response> response) {
                                   *slot = std::move(response);
                                   actor->enqueue(nullptr, id, caf::make_message(caf::ok_atom::value), nullptr);
                                 });
}

} // namespace troupe::worker
