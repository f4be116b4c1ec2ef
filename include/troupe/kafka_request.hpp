// Sends any request of <troupe/kafka_messages.hpp> to a cluster, remote or in this process.
//
//     auto groups = client::call<wire::list_groups_response>(cluster, client::destination::broker(node_id{1}),
//                                                            wire::list_groups_request{});
//
// A request is written at most once, in the highest version that both sides support, so fill in the fields of all
// versions. Error codes inside the response are not interpreted. Without a response, the error is one of:
//
//     io_error                    not sent: no connection; the detail has the cause
//     authentication_failed       not sent: the login or the TLS handshake failed
//     permission_denied           not sent: FindCoordinator was not authorized
//     unknown_broker              not sent: fresh metadata does not list the broker
//     coordinator_not_available   not sent: FindCoordinator failed with a retriable error
//     unsupported_version         not sent: the broker lacks the API
//     busy                        not sent: 100,000 requests or 4,096 connections are in use
//     timed_out                   may have been executed: the timeout expired or the connection was lost
//     shutting_down               may have been executed: the node or the remote_cluster has stopped
#pragma once

#include "runtime/wire/header.hpp"
#include <troupe/blocking.hpp>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace troupe::client {

struct destination {
  enum class kind : std::uint8_t { any_broker, broker, group_coordinator, transaction_coordinator };

  kind what = kind::any_broker;
  node_id node{-1};
  std::string key{};

  /// Tries every known broker until one accepts a connection. Needs no metadata. Brokers forward to the controller.
  static destination any_broker() { return {}; }
  static destination broker(node_id id) { return {kind::broker, id}; }
  static destination group_coordinator(std::string group) {
    return {kind::group_coordinator, node_id{-1}, std::move(group)};
  }
  static destination transaction_coordinator(std::string transactional_id) {
    return {kind::transaction_coordinator, node_id{-1}, std::move(transactional_id)};
  }
};

struct request_options {
  std::int64_t timeout_ms = 30'000; ///< including the lookup and the connection
  wire::api_version max_version = INT16_MAX;
  /// Skips FindCoordinator if the coordinator is known. Pass false after NOT_COORDINATOR.
  bool use_cached_coordinator = false;
  /// Requests to one broker with the same channel (use your actor's id) are pipelined in order on one connection. With
  /// 0 a request has a connection to itself while it is in flight, so a slow one delays no other.
  std::uint64_t channel = 0;
};

namespace detail {

struct encoded_response {
  bytes body;
  wire::api_version version = 0;
};

struct encoded_request {
  destination to;
  request_options options;
  wire::api_key api{};
  std::function<void(wire::request_header, std::vector<char>&)> write;
  std::function<void(result<encoded_response>)> done;
};

void submit(const caf::actor& router, encoded_request request);

template <class Response, class Request, class Done>
encoded_request encode_request(destination to, Request request, const request_options& options, Done done) {
  static_assert(Request::api == Response::api);
  auto write = [request = std::move(request)](wire::request_header header, std::vector<char>& out) {
    wire::append_request(std::move(header), request, out);
  };
  auto decode = [done = std::move(done)](result<encoded_response> raw) mutable {
    done(raw ? wire::decode<Response>(raw->body, raw->version) : result<Response>{fail(std::move(raw))});
  };
  return {std::move(to), options, Request::api, std::move(write), std::move(decode)};
}

} // namespace detail

/// Calls `done(result<Response>)` exactly once, on any thread, possibly before it returns. `done` must not block or
/// throw; an actor uses it to send itself a message.
template <class Response, class Request, class Done>
void send_request(const cluster_access& cluster, destination to, Request request, const request_options& options,
                  Done done) {
  detail::submit(cluster.requests,
                 detail::encode_request<Response>(std::move(to), std::move(request), options, std::move(done)));
}

/// The blocking form of send_request.
template <class Response, class Request>
result<Response> call(const cluster_access& cluster, destination to, Request request,
                      const request_options& options = {}) {
  awaited<result<Response>> outcome;
  send_request<Response>(cluster, std::move(to), std::move(request), options,
                         [outcome](result<Response> response) { outcome.set(std::move(response)); });
  auto response = outcome.wait(cluster, std::chrono::milliseconds{options.timeout_ms} + std::chrono::seconds{1});
  return response ? std::move(*response) : result<Response>{fail(errc::timed_out, "the request timed out")};
}

} // namespace troupe::client
