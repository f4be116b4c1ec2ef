#define CAF_SUITE peer_streams
#include "tests/integration/client_groups/client_kit.hpp"

#include "runtime/wire/create_topics.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/metadata.hpp"
#include "tests/integration/remote/relay.hpp"
#include <troupe/embedded_node.hpp>

#include <filesystem>

using namespace troupe;
using namespace troupe::client;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// Three nodes with an authorizer, so that their native clients use the peer links. Only those of node 3 lack rights.
struct authorized_cluster {
  authorized_cluster() {
    CAF_REQUIRE(::mkdtemp(path.data()) != nullptr);
    embedded_options options{.listen = true, .log_level = "error", .node = quick_node().node};
    auto& node = options.node;
    node.voters =
        node.peers = {{1, "127.0.0.1", free_port()}, {2, "127.0.0.1", free_port()}, {3, "127.0.0.1", free_port()}};
    node.default_replication_factor = 3;
    node.journal_file_bytes = 32 << 20;
    node.authorizer_enable = true;
    node.super_users = "User:admin";
    std::vector<std::future<bool>> started;
    for (auto& own : node.peers) {
      options.data_directory = path + "/" + std::to_string(node.node_id = own.node_id);
      node.listeners[0].port = free_port();
      node.peer_listener = "127.0.0.1:" + std::to_string(own.port);
      node.native_principal = own.node_id == 3 ? "User:guest" : "User:admin";
      started.push_back(std::async(std::launch::async, [&one = nodes.emplace_back(options)] { return !!one.start(); }));
    }
    for (auto& one : started)
      CAF_REQUIRE(one.get());
  }
  ~authorized_cluster() {
    nodes.clear();
    std::filesystem::remove_all(path);
  }

  std::string path = "/tmp/troupe-streams-XXXXXX";
  std::deque<embedded_node> nodes;
};

} // namespace

CAF_TEST(native clients reach every broker over the peer links with their own principal) {
  authorized_cluster cluster;
  client_kit kit{cluster.nodes[0].access()};
  CAF_REQUIRE(kit.eventually([&] {
    auto known = call<wire::metadata_response>(kit.access, {}, wire::metadata_request{});
    return known && known->brokers.size() == 3;
  }));
  wire::create_topics_request create{{{"forbidden", 1, 1, {}, {}}}, 10'000};
  for (int broker : {1, 2, 3}) {
    auto response =
        call<wire::create_topics_response>(cluster.nodes[2].access(), destination::broker(node_id{broker}), create);
    CAF_REQUIRE(response.has_value());
    CAF_CHECK(wire::error_code{response->topics.at(0).error_code} == wire::error_code::topic_authorization_failed);
  }
  auto topic = kit.topic(3);
  client_kit guest{cluster.nodes[2].access()};
  auto denied = guest.join(guest.options(topic));
  CAF_CHECK(guest.eventually([&] { return denied.log().failure == errc::permission_denied; }));

  auto consumer = kit.join(kit.options(topic));
  values written;
  for (char round : {'a', 'b', 'c', 'd'}) { // several windows for each broker
    if (round == 'd')
      CAF_REQUIRE(cluster.nodes[1].stop());
    std::vector<std::string> large(3, std::string(800'000, round));
    kit.write(topic, large);
    written.insert(large.begin(), large.end());
    CAF_REQUIRE(kit.sees(consumer, written));
  }
  CAF_CHECK(kit.close(consumer) == errc::none);
  CAF_CHECK_EQUAL(kit.committed(topic, 0) + kit.committed(topic, 1) + kit.committed(topic, 2), 12);
}
