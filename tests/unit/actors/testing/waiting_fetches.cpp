// No wake-up is lost: after every event, consumers whose fetches would wait for minutes have all there is to read.
#define CAF_SUITE waiting_fetches
#include "runtime/base/list_offset.hpp"
#include "runtime/base/random.hpp"
#include "runtime/wire/fetch.hpp"

#include <troupe/kafka_request.hpp>
#include <troupe/security_admin.hpp>
#include <troupe/test_cluster.hpp>
#include <troupe/transactional_producer.hpp>

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

constexpr std::int32_t partitions = 6;
constexpr auto with_acls = "authorizer_enable = true\nallow_everyone_if_no_acl_found = true\n[[node]]\ncount = 3";

/// Reads one broker's partitions of "t" on one connection, and looks at the metadata only after an error.
struct waiting_reader {
  std::int32_t broker = 0;
  bool uses_session = false;
  bool reads_committed = false;
  std::uint64_t channel = 0;
  std::map<std::int32_t, std::int64_t> positions{};
  std::map<std::int32_t, std::int64_t> unsent{};
  std::int32_t session_id = 0;
  std::int32_t epoch = 0;
  bool is_waiting = false;

  void start(const cluster_access& cluster, const admin_client::topic_info& topic) {
    positions.clear();
    for (const auto& one : topic.partitions)
      if (one.leader == broker)
        positions[one.partition.value()] = 0;
    session_id = epoch = 0;
    if (!positions.empty())
      fetch(cluster);
  }

  void fetch(const cluster_access& cluster) {
    wire::fetch_request request;
    request.max_wait_ms = 290'000;
    request.min_bytes = 1;
    request.isolation_level = reads_committed ? 1 : 0;
    request.session_id = session_id;
    request.session_epoch = uses_session ? epoch++ : -1;
    for (auto [partition, from] : session_id != 0 ? unsent : positions)
      request.topics.push_back({"t", {}, {{partition, -1, from, -1, -1, 1'000'000, {}}}});
    unsent.clear();
    is_waiting = true;
    client::send_request<wire::fetch_response>(cluster, client::destination::broker(node_id{broker}), request,
                                               {300'000, 12, false, channel}, [this, &cluster](auto response) {
                                                 is_waiting = false;
                                                 if (response && take(*response))
                                                   fetch(cluster);
                                               });
  }

  bool take(const wire::fetch_response& response) {
    session_id = response.session_id;
    auto is_good = response.error_code == 0;
    for (const auto& topic : response.responses)
      for (const auto& one : topic.partitions) {
        is_good &= one.error_code == 0;
        if (one.records && !one.records->slices.empty() && !one.records->slices.front().empty())
          unsent[one.partition_index] = positions[one.partition_index] =
              reads_committed ? one.last_stable_offset : one.high_watermark;
      }
    return is_good;
  }
};

struct waiting_run {
  explicit waiting_run(std::uint64_t seed)
      : random(seed), nodes({.topology = with_acls, .seed = seed, .user = "reader"}) {
    for (auto broker : {1, 2, 3})
      for (int kind = 0; kind < 4; ++kind)
        readers.push_back({broker, kind % 2 == 1, kind >= 2, 1'000'000 + readers.size()});
    CAF_REQUIRE(admin.create_topic({"t", partitions, 3}));
  }

  /// Ends the last one, by a commit or an abort, and leaves another open.
  void next_transaction() {
    if (!transactor)
      transactor =
          caf::actor_cast<caf::actor>(client::spawn_transactional_producer(access().views->home_system(), access(),
                                                                           {.topic = "t"}, {.transactional_id = "x"})
                                          .value());
    else if (random.one_in(2))
      caf::anon_send(transactor, client::commit_transaction{});
    else
      caf::anon_send(transactor, client::abort_transaction{});
    nodes.advance(500ms);
    client::send_records records;
    records.records.emplace_back().key = bytes::copy_of(std::to_string(random.next()));
    caf::anon_send(transactor, records);
  }

  void end_transactions() { caf::anon_send_exit(std::exchange(transactor, nullptr), caf::exit_reason::kill); }

  /// An ACL for another user ends the access of everyone else.
  void revoke_for_a_while() {
    end_transactions();
    const security_admin acls{admin};
    revoked_waits += std::ranges::count_if(readers, &waiting_reader::is_waiting);
    CAF_REQUIRE(acls.create_acls({{.name = "t", .principal = "User:other"}}));
    nodes.advance(500ms);
    CAF_REQUIRE(std::ranges::none_of(readers, &waiting_reader::is_waiting));
    CAF_REQUIRE(acls.delete_acls({security::acl_filter{}}));
  }

  void cause_event() {
    auto kind = random.below(20);
    if (kind == 0) {
      end_transactions();
      CAF_REQUIRE(admin.delete_topic("t"));
      nodes.advance(500ms);
      CAF_REQUIRE(std::ranges::none_of(readers, &waiting_reader::is_waiting));
      CAF_REQUIRE(admin.create_topic({"t", partitions, 3}));
    } else if (kind <= 2) {
      auto name = nodes.nodes().at(random.below(3));
      kind == 1 ? nodes.kill(name) : nodes.stop(name);
      nodes.start(name);
      nodes.advance(3s);
    } else if (kind <= 4) {
      static_cast<void>(
          admin.elect_leaders({{"t", {partition_id{static_cast<std::int32_t>(random.below(partitions))}}}}));
    } else if (kind <= 9) {
      next_transaction();
    } else if (kind <= 11) {
      revoke_for_a_while();
    } else {
      nodes.write("t", {{std::to_string(random.next()), "a"}, {std::to_string(random.next()), "b"}});
    }
  }

  bool are_readers_current() {
    auto topic = admin.describe_topic("t");
    const timestamp_ms latest{list_offset::latest};
    const std::array ends{admin.list_offsets("t", latest, false), admin.list_offsets("t", latest, true)};
    if (!topic || !ends[0] || !ends[1])
      return false;
    saw_open_transaction |= *ends[0] != *ends[1];
    auto are_current = true;
    for (auto& reader : readers) {
      if (!reader.is_waiting)
        reader.start(access(), *topic);
      for (auto [partition, position] : reader.positions)
        are_current &= ends[reader.reads_committed ? 1 : 0]->at(partition_id{partition}) == offset{position}
                       && topic->partitions.at(static_cast<std::size_t>(partition)).leader == reader.broker;
    }
    return are_current;
  }

  const cluster_access& access() const { return nodes.client().access(); }

  random_source random;
  std::deque<waiting_reader> readers;
  testing::test_cluster nodes;
  admin_client admin{nodes.client()};
  caf::actor transactor;
  bool saw_open_transaction = false;
  std::ptrdiff_t revoked_waits = 0;
};

} // namespace

CAF_TEST(waiting fetches learn of records and commits and new leaders and deleted topics and revoked ACLs) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    waiting_run run{seed};
    for (int event = 0; event < 60; ++event) {
      run.cause_event();
      run.nodes.advance(100ms);
      CAF_CHECK(run.nodes.run_until([&] { return run.are_readers_current(); }, 1s));
    }
    CAF_CHECK(run.saw_open_transaction);
    CAF_CHECK_GREATER(run.revoked_waits, 0);
    run.end_transactions();
  }
}

// A share fetch waits for 500 ms, so a record that arrives within 100 ms has woken it.
CAF_TEST(waiting share fetches learn of records in drained partitions) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    random_source random{seed};
    testing::test_cluster nodes{{.seed = seed}};
    admin_client admin{nodes.client()};
    CAF_REQUIRE(admin.create_topic({"t", 20, 1}));
    int handled = 0;
    auto worker = nodes.client().work({"g", {"t"}}, [&](const message&, context&) { ++handled; });
    nodes.advance(15s);
    for (int written = 2; written <= 200; written += 2) {
      if (random.one_in(10))
        CAF_REQUIRE(admin.create_topic({"other" + std::to_string(written), 1, 1}));
      nodes.advance(std::chrono::milliseconds{random.below(random.one_in(4) ? 4000 : 5)});
      nodes.write("t", {{std::to_string(random.next()), "a"}, {std::to_string(random.next()), "b"}});
      CAF_REQUIRE(nodes.run_until([&] { return handled == written; }, 100ms));
    }
  }
}

// The seed shuffles the wake-ups of one instant, so only a long run shows each worker's share.
CAF_TEST(waiting queue workers take turns) {
  testing::test_cluster nodes;
  CAF_REQUIRE(admin_client{nodes.client()}.create_topic({"t", 1, 1}));
  std::array<int, 4> handled{};
  std::vector<job> workers;
  for (auto& count : handled)
    workers.push_back(nodes.client().work({"g", {"t"}}, [&count](const message&, context&) { ++count; }));
  nodes.advance(15s);
  for (int written = 0; written < 2000; ++written) {
    nodes.write("t", {{"key", "job"}});
    nodes.advance(900ms);
  }
  for (auto count : handled)
    CAF_CHECK_GREATER_OR_EQUAL(count, 400);
}

CAF_TEST(a fetch session at a follower learns of a new log start) {
  testing::test_cluster nodes{{.topology = "[[node]]\ncount = 2"}};
  admin_client admin{nodes.client()};
  CAF_REQUIRE(admin.create_topic({.name = "t", .replicas = {{1, 2}}}));
  nodes.write("t", {{"a", "1"}, {"b", "2"}});
  nodes.advance(2s);
  wire::fetch_request request;
  request.max_wait_ms = 500;
  request.min_bytes = 1;
  request.rack_id = "zone";
  request.topics.push_back({"t", {}, {{0, -1, 2, -1, -1, 1'000'000, {}}}});
  std::int64_t log_start = -1;
  for (request.session_epoch = 0; request.session_epoch < 8; ++request.session_epoch) {
    if (request.session_epoch == 4)
      CAF_REQUIRE(admin.delete_records("t", {{partition_id{0}, offset{1}}}));
    auto response = client::call<wire::fetch_response>(nodes.client().access(), client::destination::broker(node_id{2}),
                                                       request, {30'000, 12, false, 1'000'000});
    request.session_id = response.value().session_id;
    request.topics.clear();
    for (const auto& topic : response->responses)
      log_start = topic.partitions.at(0).log_start_offset;
  }
  CAF_CHECK_EQUAL(log_start, 1);
}

// The rounds of the C++ consumer also wait for 500 ms. They keep fetch sessions at this size.
CAF_TEST(a consumer of many idle partitions learns of each record at once) {
  for (std::uint64_t seed = 1; seed <= 2; ++seed) {
    random_source random{seed};
    testing::test_cluster nodes{{.topology = with_acls, .seed = seed}};
    admin_client admin{nodes.client()};
    CAF_REQUIRE(admin.create_topic({"t", 150, 3}));
    int handled = 0;
    auto consumer = nodes.client().consume({.topics = {"t"}}, [&](const message&) { ++handled; });
    nodes.advance(5s);
    for (int written = 2; written <= 400; written += 2) {
      if (written % 150 == 0) {
        auto name = nodes.nodes().at(random.below(3));
        nodes.kill(name);
        nodes.start(name);
        nodes.advance(5s);
      }
      nodes.advance(std::chrono::milliseconds{random.below(random.one_in(10) ? 1000 : 5)});
      nodes.write("t", {{std::to_string(random.next()), "a"}, {std::to_string(random.next()), "b"}});
      CAF_REQUIRE(nodes.run_until([&] { return handled == written; }, 100ms));
    }
  }
}
