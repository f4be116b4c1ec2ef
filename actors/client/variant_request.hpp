// Sends the request of a pure core, which holds its requests and responses in two variants that correspond by position.
#pragma once

#include <troupe/kafka_request.hpp>

#include <variant>

namespace troupe::client {

/// Calls `done(result<Responses>)`; see send_request.
template <class Responses, std::size_t Index = 0, class Requests, class Done>
void send_variant(const cluster_access& cluster, const destination& to, Requests request,
                  const request_options& options, const Done& done) {
  using response = std::variant_alternative_t<Index, Responses>;
  if (request.index() == Index)
    send_request<response>(cluster, to, std::get<Index>(std::move(request)), options, [done](result<response> got) {
      done(got ? result<Responses>{Responses{std::move(*got)}} : result<Responses>{fail(std::move(got))});
    });
  else if constexpr (Index + 1 < std::variant_size_v<Requests>)
    send_variant<Responses, Index + 1>(cluster, to, std::move(request), options, done);
}

} // namespace troupe::client
