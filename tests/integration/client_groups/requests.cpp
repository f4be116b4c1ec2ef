#define CAF_SUITE kafka_requests
#include "tests/integration/client_groups/client_kit.hpp"

#include "actors/interface/controller_messages.hpp"
#include "actors/remote/partition_calls.hpp"
#include "runtime/record/builder.hpp"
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

CAF_TEST(a producer that may not write says so without waiting for a timeout) {
  testing::test_node node;
  CAF_REQUIRE(node.create_topic("t"));
  auto access = node.access();
  access.producer_ids = node.system().spawn([]() -> producer_id_actor::behavior_type {
    return {[](const producer_id_request& m) {
              caf::anon_send(m.reply_to, producer_id_reply{m.tag, errc::permission_denied});
            },
            [](const controller_reply&) {}};
  });
  auto outcome = errc::none;
  auto listener = node.system().spawn([&]() -> delivery_listener::behavior_type {
    return {[&](const delivery_report& report) { outcome = report.deliveries.at(0).what.code; }};
  });
  auto producer = spawn_producer(node.system(), access, {"t"}).value();
  caf::anon_send(producer, send_records{1, {make_record("a")}, listener});
  CAF_CHECK(node.run_until([&] { return outcome == errc::permission_denied; }, 1s));
  caf::anon_send_exit(producer, caf::exit_reason::user_shutdown);
}

CAF_TEST(the partial batch that ends a response of Apache Kafka is dropped) {
  record::batch_builder builder;
  CAF_REQUIRE(builder.add(timestamp_ms{1}, "key", "value"));
  std::string batch{builder.build().view()};
  for (std::size_t part : {0, 1, 20, 70}) {
    wire::fetch_response::partition_data data;
    data.records = wire::record_slices{{bytes::copy_of(batch + batch.substr(0, part))}};
    CAF_CHECK_EQUAL(remote::to_fetch_reply(data).batches.at(0).size(), batch.size());
  }
}
