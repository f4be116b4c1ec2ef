// The routes of http_listener. They run in the listener's actor, and none of them blocks.
//
// A POST that has failed has had no effect, unless its response says "outcome": "unknown" or lists offsets.
#pragma once

#include "actors/admin/access_control.hpp"
#include "actors/http/site.hpp"
#include "actors/http_listener/stream_hub.hpp"
#include "actors/http_listener/user_clients.hpp"
#include "actors/worker/commit/output_writer.hpp"

#include <troupe/consumer.hpp>

#include <variant>

namespace troupe::http_listener {

constexpr std::int64_t ask_timeout_max_ms = 60'000;
constexpr std::size_t lines_max = 50'000;

/// Whether the body has a record on each line.
bool has_lines(const http::http_request& request);

/// The parts of the listener's state that routes use. It outlives whatever runs in `self`.
struct route_context {
  caf::event_based_actor* self;
  admin::admin_environment node;
  metadata::image_ptr image;
  worker::output_writer writer;
  std::shared_ptr<stream_hub> streams;
};

/// A request of an identified client. Its path is /actors/NAME/KEY or /topics/NAME.
struct route_call {
  http::http_request request;
  admin::verified_client client;
  std::shared_ptr<user_clients> clients;
  http::responder respond; ///< holds `clients`

  const std::string& name() const { return request.segments[1]; }
  std::optional<std::string> parameter(const std::string& which) const;
  /// The record headers for Idempotency-Key, traceparent and ?type=.
  std::vector<std::pair<std::string_view, std::string>> message_headers() const;
};

void ask_actor(route_context& context, route_call call);
void read_actor(route_context& context, route_call call);
void write_topic(route_context& context, route_call call);
void follow_topic(route_context& context, route_call call);

/// The call's topic. If the user lacks the permission or there is no such topic, it sends the error and returns null.
const metadata::topic* permitted_topic(const route_context& context, const route_call& call,
                                       metadata::acl_operation operation);

/// The status for an error that is the request's own fault, or else `otherwise`.
unsigned status_of(errc code, unsigned otherwise);

/// INTERNAL: to the listener, from the consumer of a stream.
struct consumed {
  reader_id reader = 0;
  std::variant<client::handed_batch, client::partition_notice> item;
};

} // namespace troupe::http_listener

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::http_listener::consumed)
