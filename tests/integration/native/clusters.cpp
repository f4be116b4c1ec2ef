#define CAF_SUITE clusters
#include "caf/test/unit_test.hpp"

#include "tests/integration/native/load_run.hpp"
#include "tests/integration/remote/asker.hpp"
#include "tests/integration/remote/relay.hpp"
#include <troupe/embedded_node.hpp>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <future>
#include <optional>

#include <stdlib.h>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

constexpr std::int32_t nodes = 3;

using read_count = std::shared_ptr<std::atomic<std::size_t>>;

/// Stands before a reader of replicas, and counts what it is asked.
replica_reader::behavior_type counted_reader(replica_reader::pointer self, const replica_reader& to,
                                             const read_count& count) {
  return {[self, to, count](replica_fetch& m) {
    ++*count;
    self->send(to, std::move(m));
  }};
}

using view_passer = view_source::extend<caf::reacts_to<view_update>>;

struct passed_views {
  static inline const char* name = "passed_views";

  passed_views() = default; // no aggregate: CAF would pass itself as the first member

  std::vector<view_subscriber> subscribers;
  view_ptr latest = std::make_shared<broker_view>();
};

/// The same views; what is asked of that node's replicas is counted.
view_passer::behavior_type counting_views(view_passer::stateful_pointer<passed_views> self, const view_source& from,
                                          node_id of, const read_count& count) {
  self->send(from, view_subscription{self});
  return {
      [self](const view_subscription& m) {
        self->state.subscribers.push_back(m.subscriber);
        self->send(m.subscriber, view_update{self->state.latest});
      },
      [self, of, count](const view_update& m) {
        auto view = std::make_shared<broker_view>(*m.view);
        if (auto found = view->readers.find(of); found != view->readers.end())
          found->second = self->spawn(counted_reader, found->second, count);
        self->state.latest = std::move(view);
        for (auto& one : self->state.subscribers)
          self->send(one, view_update{self->state.latest});
      },
  };
}

/// Three real nodes in one process, each on an actor system and in a rack of its own; the load runs on the first one's.
struct fixture : test::load_run {
  fixture() {
    for (std::int32_t id = 1; id <= nodes; ++id)
      peers.push_back({id, "127.0.0.1", test::free_port()});
    for (std::int32_t id = 1; id <= nodes; ++id)
      node(id).emplace(options_of(id));
    // A cluster begins once all its controllers are there.
    std::vector<std::future<result<void>>> started;
    for (auto& one : members)
      started.push_back(std::async(std::launch::async, [&one] { return one->start(60s); }));
    std::string errors; // of all nodes, because the others only time out if one cannot start
    for (auto& one : started)
      if (auto done = one.get(); !done)
        errors += done.error().message() + '\n';
    CAF_REQUIRE_EQUAL(errors, "");
    test::asker observer{node(1)->system(), node(1)->access()};
    // A broker is unfenced a moment after its start, and until then gets only followers of a new topic.
    CAF_REQUIRE(wait_until([&] {
      std::int32_t active = 0;
      observer.view()->image->for_each_broker([&](const metadata::broker& one) { active += !one.fenced; });
      return active == nodes;
    }));
  }
  ~fixture() {
    members.clear();
    std::filesystem::remove_all(path);
  }

  std::optional<embedded_node>& node(std::int32_t id) { return members[static_cast<std::size_t>(id - 1)]; }

  static std::string rack_of(std::int32_t id) { return "r" + std::to_string(id); }

  embedded_options options_of(std::int32_t id) const {
    embedded_options wanted;
    wanted.data_directory = path + "/" + std::to_string(id);
    wanted.listen = true;
    wanted.log_level = "error";
    auto& own = wanted.node;
    own.node_id = id;
    own.rack = rack_of(id);
    own.listeners[0].port = test::free_port();
    own.peer_listener = "127.0.0.1:" + std::to_string(peers[static_cast<std::size_t>(id - 1)].port);
    own.voters = own.peers = peers;
    own.num_partitions = test::load_partitions;
    own.default_replication_factor = nodes;
    own.journal_file_bytes = 32 << 20;
    return wanted;
  }

  /// By partition; -1: nobody.
  std::vector<std::int32_t> leaders() {
    std::vector<std::int32_t> found;
    auto view = watcher->view();
    if (auto* topic = view->image->find_topic("load"))
      for (auto& partition : topic->partitions)
        found.push_back(partition.leader.value());
    return found;
  }

  bool all_in_sync() {
    auto view = watcher->view();
    auto* topic = view->image->find_topic("load");
    return topic && std::all_of(topic->partitions.begin(), topic->partitions.end(), [&](auto& partition) {
             return partition.isr.size() == nodes && partition.leader.value() >= 0;
           });
  }

  bool reaches_all() {
    auto view = watcher->view();
    auto id = view->image->find_topic("load")->id;
    for (std::int32_t i = 0; i < test::load_partitions; ++i)
      if (!view->find(id, i))
        return false;
    return true;
  }

  /// A consumer beside node 1 that reads from the replicas of another node, or of that one, while leaders are lost.
  void read_in_rack_of(std::int32_t id) {
    auto& first = *node(1);
    watcher.emplace(first.system(), first.access());
    auto read = std::make_shared<std::atomic<std::size_t>>(0);
    auto access = first.access();
    access.views = first.system().spawn(counting_views, access.views, node_id{id}, read);
    client_rack = rack_of(id);
    begin(first.system(), access);
    live();
    CAF_REQUIRE(wait_until([&] { return all_in_sync(); }));
    CAF_CHECK(wait_until([&] { return *read > 100; }));
    for (auto lost : {2, 3}) {
      live();
      static_cast<void>(node(lost)->stop(0ms));
      auto seen = facts->seen();
      CAF_REQUIRE(wait_until([&] { return facts->seen() > seen + 100; }));
      CAF_REQUIRE(node(lost)->start());
      CAF_REQUIRE(wait_until([&] { return all_in_sync(); }));
    }
    finish(first.system());
    caf::anon_send_exit(access.views, caf::exit_reason::user_shutdown);
    watcher.reset();
  }

  std::string path = [] {
    char name[] = "/tmp/troupe-clusters-XXXXXX";
    CAF_REQUIRE(::mkdtemp(name) != nullptr);
    return std::string{name};
  }();
  std::vector<config::peer_endpoint> peers;
  std::vector<std::optional<embedded_node>> members{nodes};
  std::optional<test::asker> watcher;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(clusters_tests, fixture)

CAF_TEST(clients in one node reach every partition and ride through the loss of each leader) {
  auto& first = *node(1);
  watcher.emplace(first.system(), first.access());
  begin(first.system(), first.access());
  live();
  CAF_REQUIRE(wait_until([&] { return all_in_sync(); }));
  // Somebody else leads something, and the proxy for it is not the node's own partition.
  auto led = leaders();
  CAF_CHECK(std::count(led.begin(), led.end(), 1) < test::load_partitions);
  CAF_CHECK(wait_until([&] { return reaches_all(); }));
  for (auto round = 0; round < 3; ++round)
    for (auto id : {2, 3}) {
      live();
      static_cast<void>(node(id)->stop(round == 0 ? 30s : 0ms)); // in order, and as by a crash
      auto seen = facts->seen();
      CAF_REQUIRE(wait_until([&] { return facts->seen() > seen + 100; }));
      CAF_REQUIRE(node(id)->start());
      CAF_REQUIRE(wait_until([&] { return all_in_sync(); }));
    }
  finish(first.system());
  watcher.reset();
}

CAF_TEST(what the own node led is led elsewhere while it restarts) {
  auto& first = *node(1);
  watcher.emplace(node(2)->system(), node(2)->access());
  begin(first.system(), first.access());
  for (auto round = 0; round < 3; ++round) {
    live();
    CAF_REQUIRE(wait_until([&] { return all_in_sync(); }));
    CAF_REQUIRE(first.stop());
    auto done = first.start();
    CAF_REQUIRE_EQUAL(done ? "" : done.error().message(), "");
  }
  finish(first.system());
  watcher.reset();
}

CAF_TEST(a consumer that says its rack reads from the replicas of another node there) { read_in_rack_of(2); }

CAF_TEST(a consumer that says its rack reads from the replicas of its own node) { read_in_rack_of(1); }

CAF_TEST_FIXTURE_SCOPE_END()
