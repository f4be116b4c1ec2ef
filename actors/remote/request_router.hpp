// The actor behind client::send_request: finds a request's broker, keeps a pool of connections and enforces timeouts.
#pragma once

#include "actors/remote/link.hpp"
#include <troupe/kafka_request.hpp>
#include <troupe/remote_options.hpp>

namespace troupe::remote {

/// Completes exactly once, even if the message that carries it is dropped.
class owned_request : public client::detail::encoded_request {
public:
  explicit owned_request(encoded_request request) : encoded_request(std::move(request)) {}
  ~owned_request() { complete(fail(errc::shutting_down, "the connection to the cluster was closed")); }
  owned_request(const owned_request&) = delete;
  owned_request& operator=(const owned_request&) = delete;

  void complete(result<client::detail::encoded_response> response) {
    if (done)
      std::exchange(done, nullptr)(std::move(response));
  }
};

struct routed_request {
  std::shared_ptr<owned_request> request;
  bool closes_channel = false; ///< instead of sending the request
};

/// Closes the connections of a request_options::channel, and fails its requests.
void close_channel(const caf::actor& router, std::uint64_t channel);

struct router_settings {
  remote_options options;
  std::vector<server_address> servers; ///< to bootstrap from
  link_factory open;
  view_source views;
};

/// Handles routed_request. Runs until it gets an exit message.
caf::actor spawn_request_router(caf::actor_system& system, router_settings settings);

} // namespace troupe::remote

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote::routed_request)
