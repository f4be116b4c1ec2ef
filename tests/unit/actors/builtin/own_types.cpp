#define CAF_SUITE own_types

#include "actors/builtin/builtin_actors.hpp"
#include "runtime/metadata/own_type.hpp"

#include <troupe/actor_handler.hpp>
#include <troupe/test_cluster.hpp>

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Three stock nodes, of which n3 can get a program of its own.
struct mixed_programs : testing::test_cluster {
  mixed_programs()
      : test_cluster({.topology = "node = [{count = 3}]\ntopic = [{name = 'in', partitions = 6}, {name = 'out'}]"}) {}

  void install(const std::string& type) {
    upgrade("n3",
            application{}.add(type, [](const message& input, context& in) { in.send("out", input.key(), "own"); }));
    advance(10s);
  }

  void write_twelve() {
    for (int key = 0; key < 12; ++key)
      write("in", {{std::to_string(key), "5"}});
    advance(15s);
  }

  /// Of the program's results, and of all.
  std::pair<int, int> counts() {
    const auto all = records("out");
    return {std::ranges::count_if(all, [](const message& one) { return one.value() == "own"; }), all.size()};
  }
};

caf::behavior keeps_its_context(caf::event_based_actor* /*self*/) {
  return {[kept = std::make_shared<std::vector<context>>()](const message& input, context& in) {
    kept->push_back(in);
    kept->front().send("out", input.key(), "own");
  }};
}

} // namespace

CAF_TEST(the type of a program wins also while that program is down) {
  for (const auto& type : builtin_type_names()) {
    mixed_programs cluster;
    cluster.install(type);
    cluster.define({.name = "a", .type = type, .inputs = {"in"}, .outputs = {"out"}});
    cluster.write_twelve();
    CAF_CHECK_EQUAL(cluster.counts(), std::pair(12, 12));
    for (const auto* node : {"n3", "n1"})
      cluster.stop(node);
    cluster.start("n1");
    cluster.advance(10s);
    cluster.write_twelve();
    CAF_CHECK(cluster.instances("a").empty());
    cluster.start("n3");
    cluster.advance(20s);
    CAF_CHECK_EQUAL(cluster.counts(), std::pair(24, 24));
  }
}

CAF_TEST(an actor that does not fit the built in type waits for its program) {
  mixed_programs cluster;
  cluster.define(
      {.name = "a", .type = "aggregate", .inputs = {"in"}, .outputs = {"out"}, .options = {{"currency", "EUR"}}});
  cluster.write_twelve();
  CAF_CHECK(cluster.instances("a").at(0).last_error.starts_with("options.currency is unknown"));
  cluster.install("aggregate");
  cluster.advance(15s);
  CAF_CHECK_EQUAL(cluster.counts(), std::pair(12, 12));
}

CAF_TEST(an actor that is pinned to stock nodes keeps the built in type) {
  mixed_programs cluster;
  cluster.install("aggregate");
  cluster.define({.name = "a", .type = "aggregate", .inputs = {"in"}, .outputs = {"out"}, .nodes = {"n1"}});
  cluster.write_twelve();
  CAF_CHECK_EQUAL(cluster.counts(), std::pair(0, 12));
  CAF_CHECK(!has_own_type(cluster.definition("a")));
}

CAF_TEST(a CAF actor may use a kept context in later calls) {
  mixed_programs cluster;
  cluster.upgrade("n3", application{}.add("keeper", actor_handler(keeps_its_context)));
  cluster.advance(10s);
  cluster.define({.name = "a", .type = "keeper", .inputs = {"in"}, .outputs = {"out"}});
  cluster.write_twelve();
  CAF_CHECK_EQUAL(cluster.counts(), std::pair(12, 12));
  for (const auto& instance : cluster.instances("a"))
    CAF_CHECK_EQUAL(instance.last_error, "");
}
