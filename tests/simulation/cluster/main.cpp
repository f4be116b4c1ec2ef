#include "tests/simulation/cluster/healing/lasting_fault.hpp"
#include "tests/simulation/cluster/world.hpp"
#include "tests/simulation/command_line.hpp"

#include <spdlog/fmt/fmt.h>

using namespace troupe::simulation;

namespace {

struct choices {
  cluster::filters filters;
  bool messages = false;
  bool coverage = false;
};

void add_filters(CLI::App& app, cluster::filters& into) {
  auto* standalone = app.add_flag("--standalone", into.standalone,
                                  "one node without peers, with more storage faults and stricter checks");
  auto add = [&](const std::string& name, std::optional<bool>& filter, const std::string& what) {
    app.add_flag_function(
           fmt::format("--{0},!--no-{0}", name), [&filter](std::int64_t count) { filter = count > 0; },
           "every seed or none has " + what)
        ->excludes(standalone);
  };
  for (std::size_t i = 0; i < cluster::feature_names.size(); ++i)
    add(cluster::feature_names.at(i), into.features.at(i), "this feature");
  add("healing", into.healing, "a fault that lasts; the seeds take them in turn");
  add("disasters", into.disasters, "a disaster");
  add("operator", into.operator_steps, "an operator who drains brokers, and deletes and restores topics");
  add("live-restore", into.live_restore, "a restore into a running cluster at its end, and so a store and no link");
  app.add_flag("--only", into.only, "no seed has what is not asked for");
  app.add_option("--fault", into.fault, "the same lasting fault in every seed")
      ->check(CLI::IsMember(cluster::lasting_fault_names()))
      ->excludes(standalone);
  app.add_option("--disaster", into.disaster, "the same disaster in every seed")
      ->check(CLI::IsMember(std::vector<std::string>{cluster::disaster_names.begin(), cluster::disaster_names.end()}))
      ->excludes(standalone);
  app.add_option("--brokers", into.brokers, "that many brokers instead of one to five")
      ->check(CLI::Range(3, 100))
      ->excludes(standalone);
}

void add_options(CLI::App& app, choices& into) {
  app.add_option("--seconds", into.filters.fault_time_s, "about how much virtual time before all is healed")
      ->capture_default_str();
  app.add_flag("--messages", into.messages, "with --verbose: what the nodes say to each other, too");
  app.add_flag("--coverage", into.coverage, "count the seeds that exercise each pair, and fail if a pair has none");
  app.add_option("--memory", into.filters.memory_bytes,
                 "each node's memory budget in bytes; 30000 causes constant back-pressure")
      ->check(CLI::Range(std::int64_t{1'000}, INT64_MAX));
  add_filters(app, into.filters);
}

seed_result play(const choices& chosen, cluster::coverage& reached, std::uint64_t seed, bool verbose) {
  auto done = cluster::world{cluster::draw_run(seed, chosen.filters), verbose, verbose && chosen.messages}.run();
  reached.add(done.features, done.exceptions);
  return {done.what, done.why, done.trace,
          fmt::format("{} jobs, {} messages, {} records, {} lives, {} virtual seconds", done.jobs, done.messages,
                      done.records, done.lives, done.virtual_ms / 1'000)};
}

} // namespace

int main(int argc, char** argv) {
  command_line line{
      "simulation-cluster",
      "Simulates a cluster, its clients, and all that goes wrong. Exit code: 0 good, 1 crash, 2 liveness, 3 "
      "correctness, 4 usage. Example: simulation-cluster --seeds 1-100 -j 2",
      600};
  choices chosen;
  add_options(line.app(), chosen);
  auto& reached = cluster::coverage::create();
  auto code =
      line.run(argc, argv, [&](std::uint64_t seed, bool verbose) { return play(chosen, reached, seed, verbose); });
  if (code == static_cast<int>(outcome::usage) || line.app().count("--help") > 0)
    return code;
  if (!chosen.filters.standalone)
    fmt::print("{}\n", reached.exceptions_table());
  if (!chosen.coverage)
    return code;
  auto missing = reached.missing();
  fmt::print("{}\n{}\n", reached.table(), missing.empty() ? "every pair was exercised" : "never exercised: " + missing);
  return code == 0 && !missing.empty() ? static_cast<int>(outcome::liveness) : code;
}
