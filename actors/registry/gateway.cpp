#include "actors/registry/gateway.hpp"

#include "actors/http/message.hpp"

#include <future>

namespace troupe::registry {

void gateway::shared_parts::count(const response& answer, std::int64_t duration_ns) {
  responses.at(static_cast<std::size_t>(answer.status >= 400) + static_cast<std::size_t>(answer.status >= 500)).add();
  durations.observe(duration_ns);
}

void gateway::submit(request what, security::principal user, std::function<void(response)> done) {
  auto asked_ns = clock_.monotonic_ns();
  user_call asked{std::move(what), std::move(user)};
  auto key = response_cache::key_of(asked);
  if (auto cached = key.empty() ? std::nullopt : parts_->cache.find(key, asked_ns / ns_per_ms)) {
    parts_->cache_hits.add();
    parts_->count(*cached, 0);
    return done(std::move(*cached));
  }
  auto finish = [parts = parts_, clock = &clock_, asked_ns, key = std::move(key),
                 done = std::move(done)](call_reply reply) {
    parts->cache.learn(key, reply, asked_ns / ns_per_ms);
    parts->count(reply.answer, clock->monotonic_ns() - asked_ns);
    done(std::move(reply.answer));
  };
  auto pending = std::make_shared<pending_call>(std::make_shared<const user_call>(std::move(asked)), std::move(finish));
  std::unique_lock lock{mutex_};
  auto route = route_;
  lock.unlock();
  if (route)
    route(std::move(pending));
}

response gateway::call(std::string_view method, std::string_view target, std::string body, security::principal user) {
  http::http_request parsed;
  if (!http::parse_target(target, parsed))
    return error_response(api_code::bad_request, "Malformed request path");
  auto outcome = std::make_shared<std::promise<response>>();
  auto future = outcome->get_future();
  submit({std::string{method}, std::move(parsed.segments), std::move(parsed.query), std::move(body)}, std::move(user),
         [outcome](response answer) { outcome->set_value(std::move(answer)); });
  return future.get();
}

void gateway::connect(std::function<void(pending_ptr)> route) {
  const std::lock_guard lock{mutex_};
  route_ = std::move(route);
}

void gateway::collect(metrics::sink& to) const {
  constexpr std::array statuses{"2xx", "4xx", "5xx"};
  if (to.family("troupe_schema_registry_requests_total", metrics::family_kind::counter,
                "Requests to the schema registry through this node, by the class of their status."))
    for (std::size_t i = 0; i < statuses.size(); ++i)
      to.sample({{"status", statuses.at(i)}}, static_cast<double>(parts_->responses.at(i).value()));
  to.histogram("troupe_schema_registry_request_duration_seconds", "Time to answer those requests, including retries.",
               parts_->durations);
  to.counter("troupe_schema_registry_cache_hits_total", "Those requests that this node answered from its cache.",
             static_cast<double>(parts_->cache_hits.value()));
  to.gauge("troupe_schema_registry_leader", "1 if this node leads _schemas and has loaded it.",
           static_cast<double>(shard->is_leader.value()));
  to.gauge("troupe_schema_registry_versions",
           "Stored versions of all subjects, including soft-deleted ones; 0 unless this node leads.",
           static_cast<double>(shard->versions.value()));
}

} // namespace troupe::registry
