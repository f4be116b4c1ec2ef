#include "actors/testing/simulated_registry.hpp"

#include "actors/http/message.hpp"

namespace troupe::testing {

using detail::registry_address;

std::shared_ptr<detail::registry_link> simulated_registry::link() {
  registry_address address;
  address.call = [self = shared_from_this()](const auto&... request) -> result<registry_address::response> {
    if (!self->is_reachable)
      return fail(errc::io_error, "the test has stopped it");
    return self->respond(request...);
  };
  return std::make_shared<detail::registry_link>([address] { return address; },
                                                 detail::registry_link::timing::immediate);
}

registry_address::response simulated_registry::respond(const std::string& method, const std::string& target,
                                                       const std::string& body) {
  http::http_request parsed;
  auto made =
      http::parse_target(target, parsed)
          ? registry::decide(state_, {method, std::move(parsed.segments), std::move(parsed.query), body})
          : registry::decision{registry::error_response(registry::api_code::bad_request, "Malformed request path")};
  registry::apply_records(state_, made.records);
  return {static_cast<int>(made.answer.status), std::move(made.answer.body)};
}

} // namespace troupe::testing
