// The topologies and records of topology_scenario.hpp run live and as a backlog, with other partitioners, partition
// counts, disturbances and outages each time. The results must be those of topology_model.hpp. Those of
// script_scenario.hpp also run through the steps of `troupe try`.
#define CAF_SUITE topology_runs
#include "caf/test/unit_test.hpp"

#include "actors/builtin/builtin_actors.hpp"
#include "tests/integration/worker/script_runs.hpp"
#include "tests/integration/worker/topology_run.hpp"
#include "tests/support/seeds.hpp"

#include <troupe/test_handler.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace troupe::test::staged;

namespace {

/// For a scenario of one actor with one input, and old records.
std::string run_in_test_handler(const scenario& drawn) {
  auto types = program();
  config::node_options node;
  node.allow_scripts = true;
  add_builtin_actors(types, node);
  const auto& actor = drawn.actors.front();
  testing::test_handler handler{types.types().at(actor.type).for_options(actor.options), actor};
  std::vector<entered_event> entered;
  for (const auto& one : drawn.events) {
    if (one.verb == "price")
      handler.handle("prices", {.key = encoded(one.id), .value = "1"});
    handler.handle(actor.inputs.front(),
                   {.key = drawn.key_of(one), .value = encoded(one), .timestamp = drawn.timestamp_of(one)});
    entered.push_back({one, drawn.events.back().at + 3'600'000});
  }
  std::vector<std::string> letters;
  if (drawn.has_windows())
    for (const auto& letter : handler.sent(actor.name + "-failed"))
      letters.emplace_back(letter.value());
  return drawn.check(entered, handler.sent("out"), letters, drawn.open_from_ms(entered));
}

/// `run` returns the differences from the model.
void check_run(const std::string& title, const std::function<std::string()>& run,
               const std::function<std::string()>& story = {}) {
  std::string found;
  try {
    found = run();
  } catch (const std::exception& thrown) {
    found = std::string{"\n  "} + thrown.what();
  }
  if (!found.empty())
    CAF_TEST_PRINT_ERROR(title << found << (story ? "\nafter:\n" + story() : ""));
  CAF_CHECK(found.empty());
}

template <class Run, class Scenario>
void check_live_and_as_backlog(const std::string& title, const Scenario& drawn, random_source& random) {
  for (const auto is_live : {true, false}) {
    Run one{drawn, random.next()};
    check_run(
        title + (is_live ? ", live" : ", as a backlog"), [&] { return is_live ? one.live() : one.backlog(); },
        [&] { return one.story(); });
  }
}

void check_topology(std::uint64_t seed) {
  random_source random{seed};
  const scenario drawn{seed, random};
  const auto title = "seed " + encoded(seed) + " (" + drawn.to_string() + ")";
  if (drawn.actors.size() == 1 && drawn.entries.size() == 1 && drawn.last != "caller" && !drawn.is_current)
    check_run(title + ", in a test_handler", [&] { return run_in_test_handler(drawn); });
  check_live_and_as_backlog<topology_run>(title, drawn, random);
}

} // namespace

CAF_TEST(the same records give the same results) {
  seed_watch watch;
  for (auto seed = first_seed(); seed <= seeds_wanted(14); ++seed) {
    watch.begins(seed);
    check_topology(seed);
  }
}

CAF_TEST(a record of a fast clock changes no order in the backlog of a rescale) { check_topology(3'713); }

CAF_TEST(scripts give the same results live and as a backlog and in a trial) {
  seed_watch watch;
  for (auto seed = first_seed(); seed <= seeds_wanted(10); ++seed) {
    watch.begins(seed);
    random_source random{seed};
    const script_scenario drawn{random};
    const auto title = "seed " + encoded(seed) + " (" + drawn.to_string() + ")";
    check_run(title + ", in a trial", [&] { return tried(drawn); });
    check_live_and_as_backlog<script_run>(title, drawn, random);
  }
}
