#define CAF_SUITE remote_options
#include "caf/test/unit_test.hpp"

#include "actors/remote/broker_routes.hpp"
#include <troupe/remote_cluster.hpp>

#include <functional>
#include <string_view>

#include <caf/all.hpp>

using namespace troupe;
using remote::remote_options;

namespace {

struct wrong_value {
  std::string_view name;
  std::function<void(remote_options&)> set;
};

using r = remote_options;
const wrong_value wrong[] = {
    {"servers", [](r& o) { o.servers.clear(); }},
    {"servers",
     [](r& o) {
       o.servers = {"127.0.0.1:9092", "nowhere"};
     }},
    {"client_id", [](r& o) { o.client_id = std::string(32'768, 'x'); }},
    {"connect_timeout_ms", [](r& o) { o.connect_timeout_ms = 0; }},
    {"connect_timeout_ms", [](r& o) { o.connect_timeout_ms = 3'600'001; }},
    {"request_timeout_ms", [](r& o) { o.request_timeout_ms = 0; }},
    {"request_timeout_ms", [](r& o) { o.request_timeout_ms = 86'400'001; }},
    {"reconnect_backoff_ms", [](r& o) { o.reconnect_backoff_ms = 0; }},
    {"reconnect_backoff_ms", [](r& o) { o.reconnect_backoff_ms = o.reconnect_backoff_max_ms = 3'600'001; }},
    {"reconnect_backoff_max_ms", [](r& o) { o.reconnect_backoff_max_ms = o.reconnect_backoff_ms - 1; }},
    {"reconnect_backoff_max_ms", [](r& o) { o.reconnect_backoff_max_ms = 3'600'001; }},
    {"fetch_max_wait_ms", [](r& o) { o.fetch_max_wait_ms = 0; }},
    {"metadata_max_age_ms", [](r& o) { o.metadata_max_age_ms = 0; }},
    {"metadata_max_age_ms", [](r& o) { o.metadata_max_age_ms = 86'400'001; }},
    {"buffer_memory_bytes", [](r& o) { o.buffer_memory_bytes = 0; }},
    {"buffer_memory_bytes", [](r& o) { o.buffer_memory_bytes = std::size_t{64} * limits::gib + 1; }},
    {"security", [](r& o) { o.security.protocol = security::security_protocol::sasl_ssl; }},
    {"security",
     [](r& o) {
       o.security = {security::security_protocol::ssl, "-----BEGIN nothing"};
     }},
};

} // namespace

CAF_TEST(every option is refused by its name when it is out of range) {
  caf::actor_system_config config;
  caf::actor_system system{config};
  remote_options good;
  CAF_CHECK(check(good).has_value());
  // Another field does not compile here, and wants its rows above.
  [[maybe_unused]] auto& [servers, id, connect, request, backoff, backoff_max, age, buffer, secured, wait] = good;
  for (auto& one : wrong) {
    remote_options options;
    one.set(options);
    auto said = remote::remote_cluster{system, options}.wait(std::chrono::milliseconds{1});
    CAF_REQUIRE(!said.has_value());
    CAF_CHECK(said.error() == errc::invalid_argument);
    CAF_CHECK_EQUAL(said.error().detail.substr(0, one.name.size() + 1), std::string{one.name} + ":");
  }
}

CAF_TEST(who comes back is met within a quarter of the time that it was away) {
  remote_options options;
  std::int64_t away_ms = 0;
  for (std::size_t attempt = 0; away_ms < 4 * options.reconnect_backoff_max_ms; ++attempt) {
    auto wait_ms = remote::reconnect_backoff(options, attempt).count();
    CAF_CHECK_GREATER_OR_EQUAL(wait_ms, options.reconnect_backoff_ms);
    CAF_CHECK_LESS_OR_EQUAL(wait_ms, away_ms / 4 + options.reconnect_backoff_ms);
    away_ms += wait_ms;
  }
  CAF_CHECK_EQUAL(remote::reconnect_backoff(options, 1'000'000).count(), options.reconnect_backoff_max_ms);
}
