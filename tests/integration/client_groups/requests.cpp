#define CAF_SUITE kafka_requests
#include "tests/integration/client_groups/client_kit.hpp"

#include "runtime/wire/api_versions.hpp"
#include "runtime/wire/fetch.hpp"
#include "runtime/wire/metadata.hpp"
#include "tests/integration/remote/relay.hpp"
#include <troupe/remote_cluster.hpp>

using namespace troupe;
using namespace troupe::client;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

error ping(const cluster_access& access, const destination& to) {
  auto response = call<wire::api_versions_response>(access, to, wire::api_versions_request{"test", "1"});
  return response ? error{} : response.error();
}

} // namespace

CAF_TEST(a request reaches the broker that it names) {
  on_each_cluster([](client_kit& kit) {
    auto cluster = call<wire::metadata_response>(kit.access, destination::any_broker(), wire::metadata_request{});
    CAF_REQUIRE(cluster.has_value());
    CAF_CHECK(ping(kit.access, destination::broker(node_id{cluster->brokers.at(0).node_id})) == errc::none);
    CAF_CHECK(ping(kit.access, destination::broker(node_id{77})) == errc::unknown_broker);
    auto too_old = call<wire::fetch_response>(kit.access, {}, wire::fetch_request{}, {.max_version = 1});
    CAF_CHECK(!too_old && too_old.error() == errc::unsupported_version);
  });
}

CAF_TEST(a slow request delays no other and ends at its timeout or with the node) {
  testing::test_node node;
  CAF_REQUIRE(node.create_topic("t"));
  wire::fetch_request poll;
  poll.max_wait_ms = 20'000;
  poll.min_bytes = 1;
  poll.topics.push_back({"t", {}, {{}}});
  std::vector<errc> outcomes;
  for (std::int64_t timeout_ms : {500, 30'000})
    send_request<wire::fetch_response>(node.access(), {}, poll, {timeout_ms, 12}, [&](const auto& response) {
      outcomes.push_back(response ? errc::none : response.error().code);
    });
  CAF_CHECK(ping(node.access(), {}) == errc::none);
  CAF_CHECK(outcomes.empty());
  node.advance(501ms);
  CAF_CHECK(outcomes == std::vector{errc::timed_out});
  node.crash();
  CAF_CHECK_EQUAL(outcomes.size(), 2U);
  CAF_CHECK(ping(node.access(), {}) == errc::io_error);
  CAF_REQUIRE(node.start());
  CAF_CHECK(ping(node.access(), {}) == errc::none);
}

CAF_TEST(a refused connection is reported with its address) {
  remote::client_system_config config;
  caf::actor_system system{config};
  auto address = "127.0.0.1:" + std::to_string(free_port());
  auto access = [&] {
    remote::remote_cluster cluster{system, {.servers = {address}}};
    auto refused = ping(cluster.access(), destination::group_coordinator("g"));
    CAF_CHECK(refused == errc::io_error && refused.detail.find(address) != std::string::npos);
    return cluster.access();
  }();
  CAF_CHECK(ping(access, {}) == errc::shutting_down);
}

CAF_TEST(one producer writes to many topics and reports those that fail) {
  testing::test_node node;
  std::map<std::uint64_t, errc> reported;
  auto listener = node.system().spawn([&]() -> delivery_listener::behavior_type {
    return {[&](const delivery_report& report) {
      for (auto& one : report.deliveries)
        reported[one.first_id] = one.what.code;
    }};
  });
  auto send = [&](const producer_options& options, const std::vector<std::string>& topics) {
    auto producer = spawn_producer(node.system(), node.access(), options).value();
    for (std::uint64_t id = 0; auto& topic : topics)
      caf::anon_send(producer, send_records{id++, {make_record("to " + topic)}, listener, topic});
    client_kit{node.access()}.ask<producer_closed>(producer, close_producer{});
    node.run();
    return std::exchange(reported, {});
  };
  using enum errc;
  CAF_CHECK(send({.topic = "a", .allow_auto_create_topics = true}, {"", "b", "no way", "c"})
            == (decltype(reported){{0, none}, {1, none}, {2, invalid_topic}, {3, none}}));
  CAF_CHECK(send({.max_block_ms = 50, .topic_per_message = true}, {"missing", "b", ""})
            == (decltype(reported){{0, unknown_topic_or_partition}, {1, none}, {2, invalid_topic}}));
  CAF_CHECK(node.records("a").at(0).value == "to ");
  CAF_CHECK_EQUAL(node.records("b").size(), 2U);
  CAF_CHECK(node.records("c").at(0).value == "to c");
}
