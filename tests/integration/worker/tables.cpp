#define CAF_SUITE tables
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "tests/integration/worker/shop.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// The value of an order names its customer.
void join_customer(const message& order, context& context) {
  context.send("out", order.key(), context.table<std::string, int>("customers").get(order.value()).value_or(-1));
}

struct joined_shop : shop {
  explicit joined_shop(std::int64_t table_max_bytes = 1 << 20) : shop({.handler = join_customer, .partitions = 2}) {
    CAF_REQUIRE(admin.create_topic({.name = "customers", .partitions = 5}));
    actor.tables = {"customers"};
    actor.table_max_bytes = table_max_bytes;
    actor.dead_letter_topic = "dead";
  }
};

/// Counts by value.
struct by_product {
  static new_key key_of(const message& sale) { return {std::string{sale.value()}}; }
  void operator()(const message& sale, context& context) const {
    auto count = context.store<std::string, int>("sold").update(sale.key(), [](int& sold) { ++sold; });
    context.send("out", std::string{sale.topic()} + "/" + std::string{sale.key()}, count);
    context.reply(count);
  }
};

} // namespace

CAF_TEST(a table is read to its end before the first input and then follows its topic) {
  joined_shop cluster;
  cluster.write("in", {{"o", "c99"}});
  std::vector<std::pair<std::string, std::string>> customers;
  for (int i = 0; i < 100; ++i)
    customers.emplace_back("c" + std::to_string(i), std::to_string(i));
  cluster.write("customers", customers);
  cluster.place();
  CAF_REQUIRE(cluster.commits(1));
  producer changes{cluster.client()};
  changes.send("customers", {.key = "c99"});
  changes.send("customers", "c1", 7);
  CAF_REQUIRE(changes.flush());
  cluster.advance(1s);
  cluster.write("in", {{"o", "c99"}, {"o", "c1"}});
  CAF_REQUIRE(cluster.commits(3));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"o=99", "o=-1", "o=7"}));
}

CAF_TEST(a deletion wins over an older row in another partition) {
  joined_shop cluster;
  const auto now_ms = cluster.client().access().clock->wall().value();
  producer rows{cluster.client()};
  for (const auto& [key, newer, older] : {std::tuple{"a", 0, 4}, std::tuple{"b", 4, 0}}) {
    rows.send("customers", {.key = key, .timestamp = now_ms, .partition = newer});
    rows.send("customers", {.key = key, .value = "1", .timestamp = now_ms - 1, .partition = older});
  }
  CAF_REQUIRE(rows.flush());
  cluster.write("in", {{"o", "a"}, {"o", "b"}});
  cluster.place();
  CAF_REQUIRE(cluster.commits(2));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"o=-1", "o=-1"}));
}

CAF_TEST(a deletion also wins over an older row that reaches a loaded table later) {
  joined_shop cluster;
  cluster.write("in", {{"o", "a"}});
  cluster.place();
  CAF_REQUIRE(cluster.commits(1));
  const auto now_ms = cluster.client().access().clock->wall().value();
  producer rows{cluster.client()};
  rows.send("customers", {.key = "a", .timestamp = now_ms, .partition = 0});
  CAF_REQUIRE(rows.flush());
  cluster.advance(1s);
  rows.send("customers", {.key = "a", .value = "1", .timestamp = now_ms - 1, .partition = 4});
  CAF_REQUIRE(rows.flush());
  cluster.write("in", {{"o", "a"}});
  CAF_REQUIRE(cluster.commits(2));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"o=-1", "o=-1"}));
}

CAF_TEST(the newer row wins if a key is in two partitions) {
  joined_shop cluster;
  const auto now_ms = cluster.client().access().clock->wall().value();
  producer rows{cluster.client()};
  for (const auto& [key, newer, older] : {std::tuple{"a", 0, 4}, std::tuple{"b", 4, 0}}) {
    rows.send("customers", {.key = key, .value = "2", .timestamp = now_ms, .partition = newer});
    rows.send("customers", {.key = key, .value = "1", .timestamp = now_ms - 1, .partition = older});
  }
  CAF_REQUIRE(rows.flush());
  cluster.write("in", {{"o", "a"}, {"o", "b"}});
  cluster.place();
  CAF_REQUIRE(cluster.commits(2));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"o=2", "o=2"}));
}

CAF_TEST(a table beyond its limit stops the actor and loses nothing) {
  joined_shop cluster{300};
  cluster.place();
  CAF_REQUIRE(cluster.reaches(instance_state::running, 2));
  cluster.write("customers", {{"a", "1"}, {"b", "2"}, {"c", "3"}});
  CAF_REQUIRE(cluster.reports("table 'customers' exceeds table_max_bytes (300)"));
  cluster.write("in", {{"o", "c"}});
  cluster.advance(2s);
  CAF_CHECK(cluster.instances("a").at(0).needs_operator && cluster.contents("out").empty());
  cluster.place([](auto& actor) { actor.table_max_bytes = 1'000; });
  CAF_REQUIRE(cluster.commits(1));
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"o=3"});
}

CAF_TEST(an unreadable value of a table makes no dead letter) {
  joined_shop cluster;
  cluster.write("customers", {{"c", "three"}});
  cluster.write("in", {{"o", "c"}});
  cluster.place();
  CAF_REQUIRE(cluster.run_until([&] {
    return std::ranges::any_of(cluster.instances("a"), [](const auto& one) {
      return one.last_error.find("table 'customers' has an unreadable value for key 'c'") != std::string::npos;
    });
  }));
  cluster.write("customers", {{"c", "3"}});
  CAF_REQUIRE(cluster.commits(1));
  CAF_CHECK(cluster.contents("out") == lines{"o=3"} && cluster.contents("dead").empty());
}

CAF_TEST(outputs can keep the time of their input) {
  shop cluster;
  cluster.place([](auto& actor) { actor.timestamps = actor_timestamps::input; });
  const auto time_ms = cluster.client().access().clock->wall().value() - 12'345;
  producer source{cluster.client()};
  source.send("in", {.key = "k", .timestamp = time_ms});
  CAF_REQUIRE(source.flush() && cluster.commits(1));
  CAF_CHECK(cluster.records("out").at(0).timestamp() == time_ms);
}

CAF_TEST(repartitioned records count once while nodes are killed and are then deleted) {
  shop cluster{{.handler = by_product{}, .nodes = "{count = 3}", .partitions = 3}};
  cluster.place();
  random_source random{5};
  std::map<std::string, int> model;
  lines expected;
  for (int round = 0; round < 3; ++round) {
    std::vector<std::pair<std::string, std::string>> sales;
    for (int i = 0; i < 30; ++i) {
      const auto& product = sales.emplace_back(std::to_string(i), "p" + std::to_string(random.below(5))).second;
      expected.push_back("in/" + product + "=" + std::to_string(++model[product]));
    }
    CAF_REQUIRE(cluster.reaches(instance_state::running, 3));
    cluster.write("in", sales);
    cluster.advance(std::chrono::milliseconds{random.below(250)});
    const auto victim = cluster.nodes().at(random.below(3));
    cluster.kill(victim);
    cluster.advance(1s);
    cluster.start(victim);
    cluster.advance(2s);
  }
  CAF_REQUIRE(
      cluster.run_until([&] { return cluster.advance(1s), cluster.contents("out").size() >= expected.size(); }));
  auto counted = cluster.contents("out");
  std::ranges::sort(counted);
  std::ranges::sort(expected);
  CAF_CHECK_EQUAL(counted, expected);
  CAF_CHECK(cluster.client().ask<int>("a", "p0", "").value() == model["p0"] + 1);
  cluster.advance(35s);
  CAF_CHECK(cluster.contents("a-repartition").empty());
}
