// The routes of http_listener. They run in the listener's actor, and none of them blocks.
//
// A POST that has failed has had no effect, unless its response says "outcome": "unknown" or lists offsets.
#pragma once

#include "actors/admin/access_control.hpp"
#include "actors/http/site.hpp"
#include "actors/http_listener/recent_writes.hpp"
#include "actors/http_listener/stream_hub.hpp"
#include "actors/http_listener/stream_sources.hpp"
#include "actors/http_listener/waiting_requests.hpp"
#include "actors/worker/any_thread/output_writer.hpp"

#include <troupe/consumer.hpp>

#include <variant>

namespace troupe::http_listener {

constexpr std::int64_t ask_timeout_max_ms = 60'000;
constexpr std::size_t records_max = 50'000;

/// The parts of the listener's state that routes use. It outlives whatever runs in `self`.
struct route_context {
  caf::event_based_actor* self;
  admin::admin_environment node;
  const std::set<std::string>& declared_topics;
  const std::set<std::string>& declared_actors;
  metadata::image_ptr image;
  worker::output_writer writer;
  std::shared_ptr<waiting_requests> waiting;
  stream_sources sources;
  std::shared_ptr<stream_hub> streams;
  std::size_t body_max_bytes = 0;
  recent_writes writes{};
};

/// What a request holds until its response has been sent, even if its client has gone.
struct request_holdings {
  std::shared_ptr<void> ticket;          ///< of waiting_requests
  std::shared_ptr<user_clients> clients; ///< of its user; null for a stream
};

/// A request of an identified client. Its path is /actors/NAME/KEY, /webhooks/NAME/KEY or /topics/NAME.
struct route_call {
  http::http_request request;
  admin::verified_client client;
  std::shared_ptr<request_holdings> held;
  http::responder respond; ///< also owns `held`

  const std::string& name() const { return request.segments[1]; }
  std::optional<std::string> parameter(const std::string& which) const;
  /// The record headers for Idempotency-Key and ?type=. See also passed_headers().
  std::vector<std::pair<std::string_view, std::string>> message_headers() const;
};

/// The size of a request's records, if its body makes that many.
std::size_t records_bytes(const http::http_request& request, std::size_t records);
/// The memory that a request takes until it is answered, if its body makes that many records.
std::size_t request_cost_bytes(const http::http_request& request, std::size_t records);
/// Replaces the request's ticket by one of that size. If there is none, it sends the error and returns false.
bool reserve_memory(const route_context& context, const http::http_request& request, std::size_t size_bytes,
                    request_holdings& held, const http::responder& respond);

void ask_actor(route_context& context, route_call call);
void deliver_webhook(route_context& context, route_call call);
void read_actor(route_context& context, route_call call);
void write_topic(route_context& context, route_call call);
void follow_topic(route_context& context, route_call call);

/// The first of `operation` and Describe that the user lacks on the topic. Read and Write imply Describe unless an ACL
/// denies it. `request` is for the audit log.
std::optional<metadata::acl_operation> missing_permission(const route_context& context, const security::principal& user,
                                                          metadata::acl_operation operation, std::string_view topic,
                                                          std::string_view request);

/// The call's topic. If the user lacks the permission or there is no such topic, it sends the error and returns null.
const metadata::topic* permitted_topic(const route_context& context, const route_call& call,
                                       metadata::acl_operation operation);

/// A node does not create such a resource of its file again. `kind` is one of deleted_names.hpp.
bool was_deleted(const route_context& context, std::string_view kind, const std::string& name);

/// The response to a request for a topic that this node does not know.
http::http_response missing_topic(const route_context& context, const std::string& name);

/// For an error of a write: its detail, and the config that would allow a record that is too large.
std::string detail_with_advice(const error& why);

/// The status for an error that is the request's own fault, or else `otherwise`. A topic or actor that is not found is
/// no such error: each route first looks for it in the node's own metadata, which may be newer than a client's.
unsigned status_of(errc code, unsigned otherwise);

/// INTERNAL: to the listener, from the consumer of a stream.
struct consumed {
  consumer_id from = 0;
  std::variant<client::handed_batch, client::partition_notice> item;
};

} // namespace troupe::http_listener

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::http_listener::consumed)
