#define CAF_SUITE versions
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// Keeps its counts in hundredths, so a migration that is missed or repeated shows in the output.
struct counting_hundredths {
  static constexpr int version = 2;

  void migrate(int from, context& context) const {
    auto& counts = context.store<std::string, int>("counts");
    counts.for_each([&](const std::string& key, int count) { counts.put(key, count * 100); });
    if (from != 1 || is_broken)
      throw std::runtime_error{"unknown layout"};
  }
  void operator()(const message& input, context& context) const {
    auto& counts = context.store<std::string, int>("counts");
    auto count = counts.get(input.key()).value_or(0) + 100;
    counts.put(input.key(), count);
    context.send("out", input.key(), count / 100);
  }

  bool is_broken = false;
};

application program_with(handler_type type) { return application{}.add("tested", std::move(type)); }

struct counting_shop : shop {
  explicit counting_shop(const shop_options& options) : shop(options) {
    place([](auto& changed) { changed.guarantee = actor_guarantee::exactly_once; });
  }

  void write_round() {
    write("in", {{"a", ""}, {"b", ""}, {"c", ""}, {"d", ""}});
    ++rounds;
    for (const auto* key : {"a=", "b=", "c=", "d="})
      expected.push_back(key + std::to_string(rounds));
  }

  void check_counts() {
    CAF_REQUIRE(run_until([&] { return records("out").size() >= expected.size(); }));
    auto found = contents("out");
    std::ranges::sort(found);
    std::ranges::sort(expected);
    CAF_CHECK_EQUAL(found, expected);
  }

  int rounds = 0;
  lines expected;
};

} // namespace

CAF_TEST(a new version rolls through the cluster and migrates each instance once) {
  counting_shop cluster{{.nodes = "{count = 3}", .partitions = 3}};
  cluster.write_round();
  cluster.check_counts();
  cluster.upgrade("n1", program_with(counting_hundredths{}));
  cluster.write_round();
  CAF_REQUIRE(cluster.run_until([&] { return cluster.places() == lines(3, "n1"); }));
  cluster.write_round();
  cluster.check_counts();

  cluster.kill("n1");
  cluster.write_round();
  CAF_REQUIRE(cluster.reaches(instance_state::failed, 3));
  CAF_CHECK(cluster.reports("the state has version 2, and this program has version 1"));
  CAF_CHECK(cluster.records("out").size() == 12);
  cluster.start("n1");
  cluster.check_counts();

  for (const auto* node : {"n2", "n3"}) {
    cluster.upgrade(node, program_with(counting_hundredths{}));
    cluster.write_round();
    CAF_REQUIRE(cluster.run_until([&] { return std::ranges::count(cluster.places(), node) == 1; }));
    cluster.check_counts();
  }
  CAF_CHECK(std::ranges::all_of(cluster.instances("a"), [](const auto& one) { return one.version == 2; }));
}

CAF_TEST(a migration that fails leaves the state to the old program) {
  counting_shop cluster{{}};
  cluster.write_round();
  cluster.check_counts();
  cluster.upgrade("n1", program_with(counting_hundredths{.is_broken = true}));
  CAF_REQUIRE(cluster.reports("cannot migrate the state from version 1 to 2: unknown layout"));
  cluster.write_round();
  cluster.advance(2s);
  cluster.upgrade("n1", program_with(counting{}));
  cluster.check_counts();
}

CAF_TEST(an instance without state is not migrated) {
  counting_shop cluster{{counting_hundredths{.is_broken = true}}};
  cluster.write_round();
  cluster.check_counts();
  cluster.power_cut("n1");
  cluster.start("n1");
  cluster.write_round();
  cluster.check_counts();
}
