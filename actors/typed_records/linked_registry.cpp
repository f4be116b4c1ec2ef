#include "actors/typed_records/linked_registry.hpp"

#include "actors/typed_records/background_calls.hpp"

namespace troupe::typed_records {

namespace {

using schema_client::request;
using schema_client::response;

constexpr std::int64_t request_wait_ms = 100;

result<std::vector<schema_client::endpoint>> endpoints_at(const detail::registry_address& address) {
  schema_client::http_settings settings{address.urls, address.security, address.allows_cleartext_login};
  if (!address.properties_file.empty()) {
    auto read = schema_client::read_registry_properties(address.properties_file);
    if (!read)
      return fail(errc::invalid_config, read.error().detail);
    settings = std::move(*read);
    if (!address.urls.empty())
      settings.urls = address.urls;
  }
  return schema_client::http_endpoints(settings);
}

/// Locates the registry for each request, because its brokers come and go. After a failure it takes the next URL.
class located_exchange {
public:
  explicit located_exchange(const detail::registry_link& link) : link_(&link) {}

  result<response> operator()(const request& call) const {
    auto address = link_->locate();
    if (!address)
      return fail(std::move(address));
    if (address->call)
      return address->call(call.method, call.target, call.body).transform([](const auto& got) {
        return response{got.status, got.body};
      });
    auto endpoints = endpoints_at(*address);
    if (!endpoints)
      return fail(std::move(endpoints));
    auto turn = turn_->load();
    const auto& server = endpoints->at(turn % endpoints->size());
    auto got = server.exchange(call);
    if (!got || got->status >= 500)
      turn_->compare_exchange_strong(turn, turn + 1);
    if (!got)
      got.error().detail.insert(0, server.name + ": ");
    return got;
  }

private:
  const detail::registry_link* link_;
  std::shared_ptr<std::atomic<std::size_t>> turn_ = std::make_shared<std::atomic<std::size_t>>(0);
};

} // namespace

schema_client::schema_cache schemas_of(const detail::registry_link& link) {
  using schema_client::registry_client;
  if (link.is_immediate())
    return schema_client::schema_cache{
        registry_client{{{"", located_exchange{link}}}, {.deadline_ms = 0, .sleep = [](std::int64_t) {}}},
        {.subject_ms = 0, .failure_ms = 0}};
  const schema_client::retry_options retries{.deadline_ms = request_wait_ms};
  auto calls = std::make_shared<background_calls>(located_exchange{link}, *retries.clock);
  auto send = [clock = retries.clock, calls](const request& call) { return calls->send(call); };
  return schema_client::schema_cache{registry_client{{{"", send}}, retries}, {.failure_ms = request_wait_ms}};
}

} // namespace troupe::typed_records
