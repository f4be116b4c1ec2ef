#define CAF_SUITE client_transactions
#include "tests/integration/client_groups/client_kit.hpp"

#include "runtime/base/random.hpp"

using namespace troupe;
using namespace troupe::client;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// ApiVersions 2 has no features, so the producer falls back to the first transaction protocol.
void hide_features(client::detail::encoded_request& request) {
  if (request.api == wire::api_key::api_versions)
    request.options.max_version = 2;
}

void with_each_version(const std::function<void(client_kit&)>& body) {
  on_each_cluster([&](client_kit& kit) {
    body(kit);
    kit.intercept(hide_features);
    body(kit);
  });
}

struct transactor {
  transactor(client_kit& on, const std::string& id, const producer_options& options = {},
             std::int64_t timeout_ms = 60'000)
      : kit(on), actor(on.transactional({id, timeout_ms}, options)) {}

  void send(const std::string& topic, const std::string& value, std::int32_t partition = 0) const {
    caf::anon_send(actor, client_kit::record(topic, value, partition));
  }
  void flush() const { kit.ask<producer_flushed>(actor, flush_producer{}); }
  template <class Message>
  std::string run(Message message) const {
    auto done = kit.ask<transaction_result>(actor, std::move(message));
    return (done.is_fatal ? "fatal " : "") + std::string{name(done.what.code)};
  }
  std::string commit() const { return run(commit_transaction{}); }
  std::string abort() const { return run(abort_transaction{}); }

  client_kit& kit;
  transactional_producer_actor actor;
};

} // namespace

CAF_TEST(read_committed sees committed records only and reaches the end behind the markers) {
  with_each_version([](client_kit& kit) {
    auto topic = kit.topic(1);
    auto other = kit.topic(2);
    auto strict = kit.read(topic, isolation_level::read_committed);
    auto loose = kit.read(topic, isolation_level::read_uncommitted);
    const transactor producer{kit, topic};
    CAF_CHECK_EQUAL(producer.commit(), "none");
    CAF_CHECK_EQUAL(producer.abort(), "none");
    producer.send(topic, "a");
    producer.send(other, "b", 1);
    producer.flush();
    kit.write(topic, {"plain"});
    CAF_CHECK(kit.sees(loose, {"a", "plain"}));
    CAF_CHECK(strict.log().seen.empty());
    CAF_CHECK_EQUAL(producer.commit(), "none");
    for (std::string value : {"x", "c", "y"}) {
      producer.send(topic, value);
      producer.flush();
      CAF_CHECK_EQUAL(value == "c" ? producer.commit() : producer.abort(), "none");
    }
    for (auto& reader : {strict, kit.read(topic, isolation_level::read_committed)}) {
      CAF_CHECK(kit.eventually([&] { return reader.log().end == 9; }));
      CAF_CHECK(kit.sees(reader, {"a", "plain", "c"}));
    }
    CAF_CHECK(kit.sees(loose, {"a", "plain", "x", "c", "y"}));
    CAF_CHECK(kit.sees(kit.read(other, isolation_level::read_committed), {"b"}));
  });
}

CAF_TEST(a new producer fences the old one and a close aborts) {
  with_each_version([](client_kit& kit) {
    auto topic = kit.topic(1);
    const transactor zombie{kit, topic};
    zombie.send(topic, "zombie");
    zombie.flush();
    const transactor heir{kit, topic};
    CAF_CHECK_EQUAL(heir.run(init_transactions{}), "none");
    CAF_CHECK_EQUAL(zombie.commit(), "fatal producer_fenced");
    CAF_CHECK_EQUAL(zombie.abort(), "fatal producer_fenced");
    heir.send(topic, "a");
    caf::anon_send(heir.actor, commit_transaction{});
    heir.send(topic, "next transaction");
    heir.flush();
    kit.ask<producer_closed>(heir.actor, close_producer{});
    kit.write(topic, {"b"});
    CAF_CHECK(kit.sees(kit.read(topic, isolation_level::read_committed), {"a", "b"}));
  });
}

CAF_TEST(a commit after the timeout reports a fenced producer) {
  with_each_version([](client_kit& kit) {
    auto topic = kit.topic(1);
    const transactor slow{kit, topic, {}, 1'000};
    slow.send(topic, "late");
    slow.flush();
    kit.write(topic, {"plain"});
    CAF_CHECK(kit.sees(kit.read(topic, isolation_level::read_committed), {"plain"}));
    CAF_CHECK_EQUAL(slow.commit(), "fatal producer_fenced");
  });
}

CAF_TEST(offsets are committed with the records unless the group rejects the member) {
  with_each_version([](client_kit& kit) {
    auto topic = kit.topic(1);
    auto options = kit.options(topic);
    options.commit = commit_mode::manual;
    options.consumer.isolation = isolation_level::read_committed;
    auto consumer = kit.join(options);
    CAF_REQUIRE(kit.owns(consumer, 1));
    auto member = consumer.log().identity;
    auto stale = member;
    ++stale.generation;
    const offset_map offsets{{{topic, partition_id{0}}, {offset{7}}}};
    const transactor producer{kit, topic};
    producer.send(topic, "x");
    CAF_CHECK_EQUAL(producer.run(commit_transaction{offsets, stale}), "illegal_generation");
    CAF_CHECK_EQUAL(producer.run(commit_transaction{offsets, member}), "illegal_generation");
    CAF_CHECK_EQUAL(producer.abort(), "none");
    CAF_CHECK_EQUAL(kit.committed(topic), -1);
    producer.send(topic, "a");
    CAF_CHECK_EQUAL(producer.run(commit_transaction{offsets, stale, true}), "illegal_generation");
    CAF_CHECK_EQUAL(producer.run(commit_transaction{offsets, member}), "none");
    CAF_CHECK(kit.sees(consumer, {"a"}));
    CAF_CHECK(kit.eventually([&] { return kit.committed(topic) == 7; }));
  });
}

CAF_TEST(a record that fails or is refused spoils its transaction) {
  testing::test_node node{quick_node()};
  client_kit kit{node.access()};
  auto topic = kit.topic(1);
  const transactor producer{kit, topic, {.buffer_memory_bytes = 64 * limits::kib}};
  producer.send(topic, "x");
  producer.flush();
  producer.send(topic, "no such partition", 5);
  CAF_CHECK_EQUAL(producer.commit(), "unknown_topic_or_partition");
  CAF_CHECK_EQUAL(producer.abort(), "none");
  for (int i = 0; i < 3; ++i)
    producer.send(topic, std::string(10'000, 'x'));
  CAF_CHECK_EQUAL(producer.commit(), "busy");
  CAF_CHECK_EQUAL(producer.abort(), "none");
  producer.send(topic, "a");
  CAF_CHECK_EQUAL(producer.commit(), "none");
  CAF_CHECK(kit.sees(kit.read(topic, isolation_level::read_committed), {"a"}));
}

CAF_TEST(a batch that is split for its size stays in the transaction) {
  testing::test_node node{quick_node()};
  client_kit kit{node.access()};
  auto topic = kit.topic(1);
  const transactor producer{kit, topic, {.linger_ms = 1'000, .batch_size_bytes = 4 * limits::mib}};
  for (int i = 0; i < 3; ++i)
    producer.send(topic, std::string(700'000, 'x'));
  producer.flush();
  CAF_CHECK_EQUAL(producer.abort(), "none");
  auto reader = kit.read(topic, isolation_level::read_committed);
  CAF_CHECK(kit.eventually([&] { return reader.log().end == 4; }));
  CAF_CHECK(reader.log().seen.empty());
}

CAF_TEST(a commit without a coordinator ends with an unknown outcome) {
  testing::test_node node{quick_node()};
  client_kit kit{node.access()};
  const transactor producer{kit, "id", {.delivery_timeout_ms = 2'000}};
  producer.send(kit.topic(1), "a");
  producer.flush();
  node.crash();
  CAF_CHECK_EQUAL(producer.commit(), "fatal timed_out");
  CAF_CHECK(!spawn_transactional_producer(node.system(), node.access(), {.topic = "t"}, {""}));
  CAF_CHECK(!spawn_transactional_producer(node.system(), node.access(), {"t", required_acks::leader}, {"id"}));
}

CAF_TEST(lost responses and power cuts neither lose nor repeat a committed record) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    random_source random{seed};
    testing::test_node node{quick_node(seed)};
    client_kit kit{node.access()};
    auto topic = kit.topic(2);
    if (seed % 2 == 0)
      kit.intercept(hide_features);
    kit.lose_responses(seed);
    const transactor producer{kit, topic};
    values committed;
    for (int i = 0; i < 20; ++i) {
      auto value = std::to_string(i);
      producer.send(topic, value, 0);
      producer.send(topic, value, 1);
      node.advance(std::chrono::milliseconds{random.below(20)});
      if (i == 10) {
        node.power_cut();
        CAF_REQUIRE(node.start());
      }
      auto commits = random.below(3) > 0;
      CAF_REQUIRE_EQUAL(commits ? producer.commit() : producer.abort(), "none");
      if (commits)
        committed.insert({value, value});
    }
    CAF_CHECK(kit.sees(kit.read(topic, isolation_level::read_committed), committed));
  }
}
