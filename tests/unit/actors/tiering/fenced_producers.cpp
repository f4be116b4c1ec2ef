// A transactional producer that keeps running while a log or the whole cluster goes back in time.
#define CAF_SUITE fenced_producers
#include "caf/test/unit_test.hpp"

#include "runtime/record/builder.hpp"
#include "runtime/recovery/markers.hpp"
#include "runtime/recovery/quorum_recovery.hpp"
#include "runtime/wire/add_partitions_to_txn.hpp"
#include "runtime/wire/end_txn.hpp"
#include "runtime/wire/find_coordinator.hpp"
#include "runtime/wire/init_producer_id.hpp"
#include "runtime/wire/produce.hpp"
#include "tests/unit/actors/whole_nodes.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// A base class, so that the disks outlive the nodes.
struct disk_copies {
  std::map<int, std::unique_ptr<simulated_file_system>> copies;
};

/// One producer of either flow. Its requests return false if it is fenced.
class payments : disk_copies, public whole_nodes {
public:
  payments(bool is_v2, int nodes, int coordinator_replicas, const std::string& settings = {})
      : whole_nodes(nodes, settings + "min_insync_replicas = 1\ntransaction_state_log_num_partitions = 1\n"
                               + "transaction_state_log_replication_factor = " + std::to_string(coordinator_replicas)
                               + '\n'),
        is_v2_(is_v2), nodes_(nodes) {
    start();
    wire::find_coordinator_request find;
    find.key = "payer";
    find.key_type = 1;
    CAF_REQUIRE(admin().call_broker<wire::find_coordinator_response>(1, find, 3));
    init();
    for (auto id : partition(1, "__transaction_state").replica_nodes)
      coordinators.push_back(id);
    for (int id = 1; id <= nodes; ++id)
      if (std::ranges::count(coordinators, id) == 0)
        others.push_back(id);
  }

  void init() {
    CAF_REQUIRE(call<wire::init_producer_id_response>(wire::init_producer_id_request{"payer", 900'000, -1, -1}, 4,
                                                      [this](const auto& response) { return adopt(response); }));
  }

  bool send(const std::string& key, const std::string& topic = "t") {
    if (!is_v2_
        && !call<wire::add_partitions_to_txn_response>(
            wire::add_partitions_to_txn_request{{}, "payer", id_, epoch_, {{topic, {0}}}}, 3,
            [](const auto& response) { return response.topics.at(0).partitions.at(0).error_code; }))
      return false;
    record::batch_options options;
    options.producer_id = producer_id{id_};
    options.producer_epoch = producer_epoch{epoch_};
    options.base_sequence = sequences_[topic]++;
    options.is_transactional = true;
    record::batch_builder builder{options};
    CAF_REQUIRE(builder.add(runtime.clock.wall(), key, "v"));
    return call<wire::produce_response>(
        wire::produce_request{"payer", -1, 5'000, {{topic, {}, {{0, builder.build()}}}}}, is_v2_ ? 12 : 11,
        [](const auto& response) { return response.responses.at(0).partition_responses.at(0).error_code; });
  }

  bool end(bool commits) {
    auto is_accepted =
        call<wire::end_txn_response>(wire::end_txn_request{"payer", id_, epoch_, commits}, is_v2_ ? 5 : 4,
                                     [this](const auto& response) { return adopt(response); });
    runtime.advance(1s);
    return is_accepted;
  }

  /// Commits a record as an application would, with a new producer if the old one is fenced.
  void pay(const std::string& key) {
    if (send(key) && end(true))
      return;
    init();
    CAF_REQUIRE(send(key) && end(true));
  }

  /// The keys that a read_committed consumer gets.
  std::string visible(const std::string& topic = "t") {
    std::string all;
    subscription whole{.topics = {topic}, .until_end = true};
    whole.fetching.isolation = client::isolation_level::read_committed;
    CAF_REQUIRE(client().consume(whole, [&](const message& one) { all += one.key(); }).wait(1min));
    return all;
  }

  void stop(int id) {
    node(id).process.crash();
    runtime.advance(2s);
  }

  void copy_disk(int id) { copies[id] = node(id).disk.durable_copy(); }

  /// Each node starts from its copy, if it has one. With a `survivor`, that is a recovery.
  void go_back(int survivor = 0) {
    for (int id = 1; id <= nodes_; ++id) {
      node(id).process.crash();
      if (!copies.contains(id))
        copy_disk(id);
    }
    if (survivor > 0)
      recover_from(survivor);
    for (const auto& [id, disk] : copies)
      CAF_REQUIRE_EQUAL(launch(id, disk.get()), "");
  }

  /// Replaces the leader by a replica that was stopped earlier.
  void elect(const std::string& topic, int leader, int heir) {
    node(leader).process.crash();
    restart(heir);
    CAF_REQUIRE(eventually([&] {
      static_cast<void>(admin().elect_leaders({{topic, {partition_id{0}}}}, true));
      return partition(heir, topic).leader_id == heir;
    }));
    runtime.advance(1s);
  }

  std::vector<int> coordinators;
  std::vector<int> others;

private:
  void recover_from(int survivor) {
    auto plan = recovery::plan_recovery(*copies[survivor], node(survivor).options.data_directory, node_id{survivor},
                                        runtime.clock.wall());
    CAF_REQUIRE(plan && recovery::recover(*copies[survivor], *plan));
    for (const auto& [id, disk] : copies) {
      if (id == survivor)
        continue;
      const auto& directory = node(id).options.data_directory;
      CAF_REQUIRE(recovery::write_marker(*disk, directory, recovery::marker::fenced, plan->lineage));
      auto rejoining = recovery::plan_rejoin(*disk, directory, node_id{id});
      CAF_REQUIRE(rejoining && recovery::rejoin(*disk, *rejoining));
    }
  }

  std::int16_t adopt(const auto& response) {
    if (response.error_code == 0 && response.producer_id >= 0) {
      id_ = response.producer_id;
      epoch_ = response.producer_epoch;
      sequences_.clear();
    }
    return response.error_code;
  }

  /// Tries the brokers in turn.
  template <class Response>
  bool call(const auto& request, int version, auto code_of) {
    for (int attempt = 0; attempt < 1'000; ++attempt, runtime.advance(20ms)) {
      auto broker = 1 + attempt % nodes_;
      if (!node(broker).process.access())
        continue;
      auto response = admin().call_broker<Response>(broker, request, static_cast<wire::api_version>(version));
      if (!response)
        continue;
      auto code = wire::error_code{code_of(*response)};
      if (code == wire::error_code::none || code == wire::error_code::producer_fenced
          || code == wire::error_code::invalid_producer_epoch)
        return code == wire::error_code::none;
    }
    CAF_FAIL("no broker has accepted the request or fenced the producer");
  }

  bool is_v2_;
  int nodes_;
  std::int64_t id_ = -1;
  std::int16_t epoch_ = -1;
  std::map<std::string, std::int32_t> sequences_;
};

} // namespace

CAF_TEST(a cluster that goes back fences its producers and aborts their transactions) {
  for (const bool is_v2 : {false, true})
    for (const bool has_store : {false, true}) {
      payments cluster{is_v2, 1, 1,
                       has_store ? "object_store = 'file:///objects'\nremote_upload_interval_ms = 1000\n" : ""};
      cluster.create("t", {{1}}, {{"remote.log.copy.disable", "true"}}); // or it would refuse writes while detached
      cluster.pay("a");
      CAF_REQUIRE(cluster.send("X"));
      cluster.copy_disk(1);
      cluster.restart(1); // which fences no producer, and claims the store again
      CAF_REQUIRE(cluster.end(false));
      cluster.go_back(has_store ? 0 : 1);
      CAF_CHECK(!(cluster.send("Y") && cluster.end(true)));
      cluster.pay("b");
      CAF_CHECK_EQUAL(cluster.visible(), "ab");
    }
}

CAF_TEST(a recovery completes a commit that was acknowledged) {
  for (const bool is_v2 : {false, true}) {
    payments cluster{is_v2, 3, 1};
    cluster.create("t", {{cluster.others[0]}});
    CAF_REQUIRE(cluster.send("a"));
    cluster.stop(cluster.others[0]);
    CAF_REQUIRE(cluster.end(true));
    cluster.go_back(cluster.coordinators[0]);
    CAF_CHECK(!cluster.send("X"));
    cluster.pay("b");
    CAF_CHECK_EQUAL(cluster.visible(), "ab");
  }
}

CAF_TEST(after a recovery a commit does not reach the earlier transaction of an older log) {
  payments cluster{true, 3, 1};
  cluster.create("t", {{cluster.others[0]}});
  CAF_REQUIRE(cluster.send("X"));
  cluster.copy_disk(cluster.others[0]);
  CAF_REQUIRE(cluster.end(false) && cluster.send("lost"));
  cluster.stop(cluster.others[0]);
  CAF_REQUIRE(cluster.end(true));
  cluster.go_back(cluster.coordinators[0]);
  cluster.pay("a");
  CAF_CHECK_EQUAL(cluster.visible(), "a");
}

CAF_TEST(an unclean leader aborts the transaction whose marker it lacks) {
  for (const bool is_v2 : {false, true})
    for (const bool is_next_open : {false, true}) {
      payments cluster{is_v2, 3, 1};
      cluster.create("t", {cluster.others});
      cluster.create("u", {cluster.coordinators});
      CAF_REQUIRE(cluster.send("X"));
      cluster.stop(cluster.others[1]);
      CAF_REQUIRE(cluster.end(false));
      CAF_REQUIRE(!is_next_open || (cluster.send("lost") && cluster.send("half", "u")));
      cluster.elect("t", cluster.others[0], cluster.others[1]);
      cluster.write("t", 1);
      CAF_CHECK_EQUAL(cluster.visible(), "0");
      CAF_CHECK(!is_next_open || !cluster.end(true));
      cluster.pay("a");
      CAF_CHECK_EQUAL(cluster.visible() + cluster.visible("u"), "0a");
    }
}

CAF_TEST(an unclean coordinator fences its producers) {
  for (const bool is_v2 : {false, true}) {
    payments cluster{is_v2, 3, 2};
    cluster.create("t", {cluster.others});
    CAF_REQUIRE(cluster.send("a"));
    cluster.stop(cluster.coordinators[1]);
    CAF_REQUIRE(cluster.end(true) && cluster.send("X"));
    cluster.elect("__transaction_state", cluster.coordinators[0], cluster.coordinators[1]);
    CAF_CHECK(!cluster.end(true));
    cluster.pay("b");
    CAF_CHECK_EQUAL(cluster.visible(), "ab");
  }
}

CAF_TEST(a transaction outlasts the loss of every write cache) {
  payments cluster{false, 3, 3};
  cluster.create("t", {{1, 2, 3}}, {{"write.caching", "true"}});
  cluster.write("t", 1);
  CAF_REQUIRE(cluster.send("a"));
  cluster.go_back();
  CAF_CHECK(cluster.send("b") && cluster.end(true));
  CAF_CHECK_EQUAL(cluster.visible(), "0ab");
}
