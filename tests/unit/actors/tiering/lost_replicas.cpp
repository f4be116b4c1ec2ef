// A leader that lacks what the object store has.
#define CAF_SUITE lost_replicas
#include "caf/test/unit_test.hpp"

#include "runtime/record/builder.hpp"
#include "runtime/wire/produce.hpp"
#include "tests/unit/actors/tiering/tiered_cluster.hpp"

#include <troupe/blocking.hpp>
#include <troupe/transactional_producer.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

using lines = tiered_cluster::lines;

tiered_cluster::configs tiered_with_one_in_sync() {
  auto configs = tiered_cluster::tiered();
  configs["min.insync.replicas"] = "1";
  return configs;
}

class transactional_writer {
public:
  transactional_writer(const tiered_cluster& cluster, const std::string& id)
      : access_(cluster.client().access()),
        producer_(client::spawn_transactional_producer(access_.system(), access_, {.topic = "t"}, {id}).value()) {}
  ~transactional_writer() { caf::anon_send_exit(producer_, caf::exit_reason::user_shutdown); }

  void write(const std::string& key) {
    caf::anon_send(producer_, client::send_records{0, {client::make_record(key, "v")}});
    CAF_REQUIRE(client::ask<client::producer_flushed>(access_, producer_, client::flush_producer{}));
  }

  void end(bool commits, errc expected = errc::none) {
    auto ended = commits ? client::ask<client::transaction_result>(access_, producer_, client::commit_transaction{})
                         : client::ask<client::transaction_result>(access_, producer_, client::abort_transaction{});
    CAF_REQUIRE(ended && ended->what == expected);
  }

private:
  cluster_access access_;
  client::transactional_producer_actor producer_;
};

} // namespace

CAF_TEST(after an unclean election the store wins over a replica that is behind) {
  tiered_cluster cluster{3};
  cluster.start();
  cluster.create("t", {{1, 2}}, tiered_with_one_in_sync());
  cluster.write("t", 3);
  cluster.node(2).process.crash();
  cluster.write("t", 4);
  CAF_REQUIRE(cluster.uploads("t", 7));
  cluster.node(1).process.crash();
  cluster.restart(2);
  CAF_REQUIRE(cluster.elects("t", 2));
  CAF_CHECK_EQUAL(cluster.offset_for("t", list_offset::latest), 7);
  cluster.write("t", 2);
  CAF_CHECK(cluster.has_all_records("t"));
  cluster.restart(1);
  CAF_CHECK(cluster.eventually([&] { return cluster.partition(2, "t").isr_nodes.size() == 2; }));
  CAF_CHECK(cluster.evicts("t", 9));
  CAF_CHECK(cluster.has_all_records("t"));
}

CAF_TEST(after an unclean election the store wins over a replica with another history) {
  tiered_cluster cluster{3};
  cluster.start();
  cluster.create("t", {{1, 2}}, tiered_with_one_in_sync());
  cluster.write("t", 2);
  CAF_REQUIRE(cluster.uploads("t", 2));
  cluster.node(2).process.crash();
  cluster.node(1).store->is_disconnected = true;
  producer writer{cluster.client()};
  for (int i = 0; i < 5; ++i)
    writer.send("t", "lost", "");
  CAF_REQUIRE(writer.flush());
  cluster.node(1).process.crash();
  cluster.node(1).store->is_disconnected = false;
  cluster.restart(2);
  CAF_REQUIRE(cluster.elects("t", 2));
  cluster.write("t", 2);
  CAF_REQUIRE(cluster.uploads("t", 4));
  cluster.node(2).process.crash();
  cluster.restart(1);
  CAF_REQUIRE(cluster.elects("t", 1));
  cluster.write("t", 1);
  CAF_CHECK_EQUAL(cluster.keys("t"), (lines{"0", "1", "2", "3", "4"}));
}

CAF_TEST(a wiped only replica gets its records back) {
  for (const auto& configs : {tiered_cluster::tiered(), tiered_cluster::compacted()}) {
    tiered_cluster cluster{3};
    cluster.start();
    cluster.create("t", {{1}}, configs);
    cluster.write("t", 5);
    cluster.runtime.advance(2s);
    cluster.wipe(1);
    CAF_REQUIRE(cluster.elects("t", 1));
    cluster.write("t", 2);
    CAF_CHECK(cluster.has_all_records("t"));
    CAF_CHECK_EQUAL(cluster.offset_for("t", list_offset::latest), 7);
  }
}

CAF_TEST(a transaction whose marker was not uploaded keeps its outcome) {
  for (const auto& configs : {tiered_cluster::tiered(), tiered_cluster::compacted()})
    for (auto commits : {false, true}) {
      tiered_cluster cluster{3};
      cluster.start();
      cluster.create("t", {{1}}, configs);
      transactional_writer first{cluster, "first"};
      transactional_writer blocker{cluster, "blocker"};
      first.write("early");
      blocker.write("open"); // uploads stop here
      first.end(commits);
      cluster.runtime.advance(3s);
      cluster.wipe(1);
      CAF_REQUIRE(cluster.elects("t", 1));
      CAF_CHECK(cluster.eventually([&] { return cluster.offset_for("t", list_offset::latest) == 3; })); // two markers
      blocker.end(true, errc::producer_fenced); // its record is lost
      first.write("late");
      first.end(true);
      cluster.runtime.advance(1s);
      CAF_CHECK_EQUAL(cluster.keys("t"), commits ? (lines{"early", "late"}) : lines{"late"});
    }
}

CAF_TEST(a replica that has missed a tombstone is replaced by the backup) {
  std::unique_ptr<test::simulated_file_system> older;
  tiered_cluster cluster{3};
  cluster.start();
  cluster.create("t", {{1, 2}},
                 {{"cleanup.policy", "compact"},
                  {"min.insync.replicas", "1"},
                  {"delete.retention.ms", "100"},
                  {"segment.ms", "100"},
                  {"min.cleanable.dirty.ratio", "0"}});
  auto put = [&](const std::string& key, std::optional<std::string> value) {
    producer writer{cluster.client()};
    writer.send("t", {.key = key, .value = std::move(value)});
    CAF_REQUIRE(writer.flush());
    cluster.runtime.advance(2s);
  };
  put("erased", "secret");
  older = cluster.node(2).disk.durable_copy();
  put("erased", std::nullopt);
  for (int i = 0; i < 30 && std::ranges::count(cluster.keys("t"), "erased") > 0; ++i)
    put("other", "v");
  cluster.runtime.advance(3s);
  const auto expected = cluster.keys("t");
  CAF_REQUIRE_EQUAL(std::ranges::count(expected, "erased"), 0);
  cluster.node(1).process.crash();
  CAF_REQUIRE_EQUAL(cluster.launch(2, older.get()), "");
  CAF_REQUIRE(cluster.eventually([&] { return cluster.node(2).process.access() != nullptr; }));
  CAF_REQUIRE(cluster.elects("t", 2));
  CAF_CHECK_EQUAL(cluster.keys("t"), expected);
}

CAF_TEST(a replica that returns knows that tiering was enabled meanwhile) {
  tiered_cluster cluster{3};
  cluster.start();
  auto moves_to = [&](int id) {
    return cluster.admin().reassign({{{"t", 0}, {id}}})
           && cluster.eventually([&] { return cluster.partition(id, "t").replica_nodes == std::vector{id}; });
  };
  cluster.create("t", {{1}}, {{"remote.log.delete.on.disable", "true"}});
  cluster.write("t", 3);
  CAF_REQUIRE(moves_to(2));
  auto tiering = tiered_cluster::tiered();
  CAF_REQUIRE(cluster.admin().alter_configs({.name = "t"}, {tiering.begin(), tiering.end()}).value().ok());
  CAF_REQUIRE(cluster.evicts("t", 3));
  CAF_REQUIRE(moves_to(1));
  cluster.runtime.advance(2s);
  CAF_CHECK(cluster.has_all_records("t"));
}

CAF_TEST(a broker with another store keeps every replica from removing segments) {
  tiered_cluster cluster{3};
  testing::virtual_store other{cluster.runtime.clock, 2};
  cluster.node(3).store = other.open();
  cluster.start();
  auto advance = [&] {
    for (int i = 0; i < 1'000; ++i) {
      cluster.runtime.advance(10ms);
      other.run_due();
    }
  };
  advance();
  cluster.create("t", {{1, 3}, {3, 1}}, tiered_cluster::tiered());
  for (std::int32_t partition : {0, 1}) {
    producer writer{cluster.client()};
    writer.send("t", {.key = "k", .value = "v", .partition = partition});
    CAF_REQUIRE(writer.flush());
  }
  advance();
  for (std::int32_t partition : {0, 1}) {
    CAF_CHECK_EQUAL(cluster.offset_for("t", list_offset::latest_tiered, partition), partition == 0 ? 0 : -1);
    CAF_CHECK_EQUAL(cluster.offset_for("t", list_offset::earliest_local, partition), 0);
  }
  cluster.node(3).process.crash();
  CAF_CHECK(cluster.evicts("t", 1));
}

CAF_TEST(a new replica recognizes a retry of a batch that it has never copied) {
  tiered_cluster cluster{3};
  cluster.start();
  cluster.create("t", {{1}}, tiered_cluster::tiered());
  auto send_to = [&](int broker) {
    record::batch_options header;
    header.producer_id = producer_id{7'000};
    header.producer_epoch = producer_epoch{0};
    header.base_sequence = 0;
    record::batch_builder batch{header};
    CAF_REQUIRE(batch.add(cluster.runtime.clock.wall(), "once", "v"));
    const wire::produce_request request{{}, -1, 5'000, {{"t", {}, {{0, batch.build()}}}}};
    auto response = cluster.admin().call_broker<wire::produce_response>(broker, request, 12).value();
    return response.responses.at(0).partition_responses.at(0).base_offset;
  };
  CAF_CHECK_EQUAL(send_to(1), 0);
  CAF_REQUIRE(cluster.evicts("t", 1));
  CAF_REQUIRE(cluster.admin().reassign({{{"t", 0}, {2}}}));
  CAF_REQUIRE(cluster.eventually([&] { return cluster.partition(2, "t").leader_id == 2; }));
  CAF_CHECK_EQUAL(send_to(2), 0);
  cluster.restart(2);
  CAF_REQUIRE(cluster.admin().await_topic("t"));
  CAF_CHECK_EQUAL(send_to(2), 0);
  CAF_CHECK(cluster.keys("t") == tiered_cluster::lines{"once"});
}

CAF_TEST(local records stay while the store cannot show their object) {
  tiered_cluster cluster{1};
  cluster.start();
  cluster.create("t", {{1}}, {{"remote.storage.enable", "true"}, {"local.retention.ms", "5000"}});
  cluster.write("t", 3);
  CAF_REQUIRE(cluster.uploads("t", 3));
  auto& bucket = cluster.runtime.store.bucket();
  const auto [key, content] =
      *std::ranges::find_if(bucket.objects(), [](const auto& one) { return one.first.ends_with(".data"); });
  bucket.drop(key);
  for (auto is_down : {true, false}) {
    cluster.store_faults().is_down = is_down;
    cluster.runtime.advance(10s);
    CAF_CHECK_EQUAL(cluster.offset_for("t", list_offset::earliest_local), 0);
  }
  bucket.store(key, content);
  CAF_CHECK(cluster.evicts("t", 3) && cluster.has_all_records("t"));
}
