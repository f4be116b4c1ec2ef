#define CAF_SUITE entity_members
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/entity_types.hpp"
#include "tests/integration/worker/shop.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

template <class Entity>
struct entity_shop : shop {
  explicit entity_shop(int partitions = 1)
      : shop({application{}.add_entity<Entity>("entity").types().at("entity"), "{count = 1}", partitions}) {
    place();
  }

  /// The reply, or the error.
  std::string ask(const std::string& key, const std::string& value) {
    auto reply = client().ask("a", key, value, {20s});
    return reply ? *reply : reply.error().detail;
  }

  std::string row(const std::string& key, const std::string& store = "state") {
    return client().get("a", key, {.store = store}).value().value_or("none");
  }
};

struct versioned_counter {
  static constexpr int version = 2;

  std::string_view operator()(const message& input, context& in) const {
    if (input.value() == "reply")
      in.reply("replied");
    return "returned";
  }
};

struct row_with_version {
  int version = 7;

  void operator()(const message& /*input*/) const {}
};

} // namespace

CAF_TEST(key_of chooses the entity) {
  entity_shop<rekeyed_entity> cluster{3};
  cluster.write("in", {{"order-1", "ada"}, {"order-2", "ada"}, {"order-3", "ada"}, {"order-4", "bob"}});
  CAF_CHECK(cluster.run_until([&] { return cluster.row("ada") == R"({"count":3})"; }));
  CAF_CHECK_EQUAL(cluster.row("order-1"), "none");
  CAF_CHECK_EQUAL(cluster.ask("ada", ""), "4");
}

CAF_TEST(start and flush are called and time_of and closed get the entity) {
  entity_shop<timed_entity> cluster;
  cluster.write("in", {{"ada", "600"}, {"ada", "300"}, {"ada", "600"}, {"ada", "600"}});
  CAF_REQUIRE(cluster.commits(4));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"started=0", "0=2", "1000=1"}));
  CAF_CHECK_EQUAL(cluster.row("ada"), R"({"clock_ms":2100,"closed_windows":2})");
  CAF_CHECK_EQUAL(cluster.row("once", "flushed"), "true");
}

CAF_TEST(an entity gets the result of prepare) {
  entity_shop<preparing_entity> cluster;
  CAF_CHECK_EQUAL(cluster.ask("ada", "2"), "4");
  CAF_CHECK_EQUAL(cluster.ask("ada", "3"), "10");
}

CAF_TEST(a returned value is the reply unless the call has replied) {
  shop cluster{{versioned_counter{}}};
  cluster.place([](auto& actor) { actor.outputs = actor.replies = {"out"}; });
  CAF_CHECK_EQUAL(cluster.client().ask("a", "k", "", {20s}).value(), "returned");
  CAF_CHECK_EQUAL(cluster.client().ask("a", "k", "reply").value(), "replied");
  producer outside{cluster.client()};
  outside.send("in", {.key = "listed", .value = "", .headers = {{"reply-to", "out"}}});
  outside.send("in", {.key = "unlisted", .value = "", .headers = {{"reply-to", "dead"}}});
  CAF_REQUIRE(outside.flush() && cluster.commits(4));
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"listed=returned"});
  CAF_CHECK(cluster.contents("dead").empty());
}

CAF_TEST(a constant version counts without migrate and a data member does not ) {
  CAF_CHECK_EQUAL(handler_type{versioned_counter{}}.traits().version, 2);
  CAF_CHECK_EQUAL(handler_type{row_with_version{}}.traits().version, 1);
}

CAF_TEST(a value that cannot be read back fails the call that stores it) {
  entity_shop<share_entity> cluster;
  for (const auto* key : {"entity", "store", "window"}) {
    CAF_CHECK_EQUAL(cluster.ask(key, "2"), "ok");
    CAF_CHECK(cluster.ask(key, "0").find("could not be read back") != std::string::npos);
    CAF_CHECK_EQUAL(cluster.ask(key, "4"), "ok");
  }
  CAF_CHECK_EQUAL(cluster.row("entity"), R"({"share":25.0})");
}

CAF_TEST(old code keeps the fields of a newer program) {
  entity_shop<old_basket> cluster;
  CAF_CHECK_EQUAL(cluster.ask("setup", R"({"key": "ada", "row": {"total": 1, "bonus": 5,
    "named": {"kept": {"price": 1, "tax": 1}, "gone": {"price": 2, "tax": 2}},
    "listed": [{"price": 3, "tax": 3}, {"price": 4, "tax": 4}]}})"),
                  "");
  CAF_CHECK_EQUAL(cluster.ask("ada", R"([{"op": "replace", "path": "/total", "value": 2},
    {"op": "replace", "path": "\/named/kept/price", "value": 9}, {"op": "remove", "path": "\/named/gone"},
    {"op": "remove", "path": "\/listed/0"}])"),
                  "");
  CAF_CHECK_EQUAL(cluster.row("ada"),
                  R"({"bonus":5,"listed":[{"price":4,"tax":4}],"named":{"kept":{"price":9,"tax":1}},"total":2})");
  CAF_CHECK_EQUAL(cluster.ask("ada", R"([{"op": "replace", "path": "", "value": {}}])"), "");
  CAF_CHECK_EQUAL(cluster.row("ada"), R"({"bonus":5,"listed":[],"named":{},"total":0})");
}

CAF_TEST(a migration drops the fields that its type does not have) {
  struct first {
    void operator()(const message& input, context& in) const {
      in.store<std::string, std::string>("state").put(input.key(), input.value());
    }
  };
  struct migrating : first {
    enum : std::uint8_t { version = 2 };

    static void migrate(int /*from*/, context& in) {
      in.store<std::string, old_basket>("state").update("ada", [](old_basket& /*basket*/) {});
    }
  };
  shop cluster{{first{}}};
  cluster.place();
  CAF_REQUIRE(cluster.client().ask("a", "ada", R"({"retired":1,"total":1})", {20s}));
  cluster.upgrade("n1", application{}.add<migrating>("tested"));
  const auto row = cluster.client().get("a", "ada", {.timeout = 60s});
  CAF_CHECK_EQUAL(row.value().value(), R"({"listed":[],"named":{},"total":1})");
}

CAF_TEST(a scan returns all entries) {
  entity_shop<preparing_entity> cluster{2};
  std::vector<std::pair<std::string, std::string>> records;
  records.reserve(2'500);
  for (int i = 0; i < 2'500; ++i)
    records.emplace_back(std::to_string(i), "1");
  cluster.write("in", records);
  CAF_REQUIRE(cluster.commits(2'500));
  CAF_CHECK_EQUAL(cluster.client().scan("a").value().size(), 2'500U);
}
