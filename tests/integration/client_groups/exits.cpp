#define CAF_SUITE exits

// Every kind of client, destroyed at a random moment of its work. TROUPE_SEEDS sets the number of rounds.
#include "tests/integration/client_groups/client_kit.hpp"
#include "tests/integration/remote/relay.hpp"
#include "tests/support/seeds.hpp"

#include <troupe/admin.hpp>
#include <troupe/embedded_node.hpp>
#include <troupe/remote_cluster.hpp>
#include <troupe/troupe.hpp>

#include <filesystem>
#include <future>

#include <caf/io/middleman.hpp>
#include <unistd.h>

namespace {

using namespace troupe;
using namespace std::chrono_literals;

/// More proxies than fit into the queue of CAF's clock.
constexpr std::int32_t wide_partitions = 100;

/// An application's own configuration, with CAF's clock.
struct plain_config : caf::actor_system_config {
  plain_config() {
    load<caf::io::middleman>();
    set("scheduler.policy", caf::atom("sharing"));
  }
};

struct exit_fixture {
  exit_fixture() {
    CAF_REQUIRE(node.start().has_value());
    admin_client admin{node.access()};
    CAF_REQUIRE(admin.create_topic({.name = "wide", .partitions = wide_partitions}).has_value());
    CAF_REQUIRE(admin.create_topic({.name = "narrow", .partitions = 2}).has_value());
  }
  ~exit_fixture() {
    CAF_CHECK(node.stop().has_value());
    std::filesystem::remove_all(directory);
  }

  embedded_options node_options() const {
    embedded_options options{.data_directory = directory, .listen = true, .log_level = "error"};
    options.node = test::quick_node().node;
    options.node.listeners[0].port = port;
    options.node.journal_file_bytes = 32 << 20;
    return options;
  }

  /// A deadlock ends the test program, since the thread cannot be joined.
  void in_each_round(const std::function<void(std::uint64_t)>& body) {
    for (std::uint64_t seed = 0; seed < test::seeds_wanted(2); ++seed) {
      CAF_MESSAGE("seed " << seed);
      auto ended = std::async(std::launch::async, body, seed);
      CAF_REQUIRE(ended.wait_for(60s) == std::future_status::ready);
      CAF_REQUIRE(node.is_running() || node.start().has_value());
    }
  }

  /// In every other round the node stops, which retires all partition proxies at once.
  void run_briefly(const cluster_access& access, std::uint64_t seed) {
    if (seed % 2 == 0)
      CAF_CHECK(node.stop().has_value());
    client::sleep_for(access, std::chrono::milliseconds{random_source{seed}.below(200)});
  }

  void run_actors(const cluster_access& access, std::uint64_t seed) {
    test::client_kit kit{access};
    kit.write("wide", std::vector<std::string>(wide_partitions, "value"));
    auto transactional = kit.transactional({"exits"});
    caf::anon_send(transactional, test::client_kit::record("narrow", "open"));
    kit.read("wide", client::isolation_level::read_committed);
    kit.join(kit.options("narrow"));
    admin_client admin{access};
    CAF_CHECK(admin.list_topics().has_value());
    run_briefly(access, seed);
  }

  void run_remote_actors(caf::actor_system_config& config, std::uint64_t seed) {
    caf::actor_system system{config};
    remote::remote_cluster remote{system, {.servers = {address}}};
    CAF_REQUIRE(remote.wait(30s).has_value());
    run_actors(remote.access(), seed);
  }

  const std::string directory = std::filesystem::temp_directory_path() / ("troupe-exits-" + std::to_string(::getpid()));
  const std::uint16_t port = test::free_port();
  const std::string address = "127.0.0.1:" + std::to_string(port);
  embedded_node node{node_options()};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(exit_tests, exit_fixture)

CAF_TEST(client actors exit) {
  in_each_round([this](std::uint64_t seed) {
    remote::client_system_config config;
    run_remote_actors(config, seed);
  });
}

CAF_TEST(client actors exit from a system with the clock of CAF) {
  in_each_round([this](std::uint64_t seed) {
    plain_config config;
    run_remote_actors(config, seed);
  });
}

CAF_TEST(an embedded node exits with its clients) {
  in_each_round([this](std::uint64_t seed) {
    embedded_options options = node_options();
    options.data_directory = directory + "/inner";
    options.listen = false;
    embedded_node inner{options};
    CAF_REQUIRE(inner.start().has_value());
    test::client_kit kit{inner.access()};
    auto topic = kit.topic(2);
    kit.write(topic, {"a", "b"});
    kit.join(kit.options(topic));
    client::sleep_for(inner.access(), std::chrono::milliseconds{random_source{seed}.below(200)});
  });
}

CAF_TEST(a cluster exits with its producer and jobs) {
  in_each_round([this](std::uint64_t seed) {
    const cluster target{address};
    auto ignore = [](const message&, context&) {};
    producer writer{target};
    writer.send("wide", "key", "value");
    CAF_CHECK(writer.flush().has_value());
    auto reader = target.consume({.topics = {"wide"}}, ignore);
    auto member = target.consume({.group = "members", .topics = {"narrow"}}, ignore);
    auto worker = target.work({.group = "workers", .topics = {"narrow"}}, ignore);
    auto placed = target.run({.name = "placed", .inputs = {"narrow"}}, ignore);
    client::sleep_for(target, std::chrono::milliseconds{random_source{seed}.below(500)});
  });
}

CAF_TEST_FIXTURE_SCOPE_END()
