#include "tests/simulation/cluster/healing/lasting_fault.hpp"
#include "tests/simulation/cluster/world.hpp"
#include "tests/simulation/command_line.hpp"
#include "tests/simulation/links/link_run.hpp"
#include "tests/simulation/tiering/tiering_workload.hpp"

#include <spdlog/fmt/fmt.h>

using namespace troupe::simulation;

namespace {

struct choices {
  std::int64_t fault_time_s = 60;
  bool messages = false;
  bool standalone = false;
  bool transactions = false;
  bool queues = false;
  int brokers = 0;
  bool healing = false;
  bool caching = false;
  bool tiering = false;
  bool links = false;
  std::string fault;
  std::int64_t memory_bytes = 0;
};

void add_options(CLI::App& app, choices& into) {
  app.add_option("--seconds", into.fault_time_s, "about how much virtual time before all is healed")
      ->capture_default_str();
  app.add_flag("--messages", into.messages, "with --verbose: what the nodes say to each other, too");
  app.add_flag("--standalone", into.standalone, "one node without peers, with more storage faults and stricter checks");
  app.add_flag("--transactions", into.transactions, "transactional producers and read_committed consumers")
      ->excludes("--standalone");
  app.add_flag("--queues", into.queues, "a share group with a dead-letter topic")
      ->excludes("--standalone", "--transactions");
  app.add_option("--brokers", into.brokers, "that many brokers instead of one to five")
      ->check(CLI::Range(3, 100))
      ->excludes("--standalone", "--transactions", "--queues");
  app.add_flag("--healing", into.healing, "one fault that lasts, which the cluster must handle; the seeds take turns")
      ->excludes("--standalone", "--transactions", "--queues", "--brokers");
  app.add_flag("--caching", into.caching,
               "write.caching; the seeds take turns: a minority fails, all replicas fail, and transactions")
      ->excludes("--standalone", "--transactions", "--queues", "--brokers", "--healing");
  app.add_flag("--tiering", into.tiering,
               "an object store; the seeds take turns: plain, transactions, queues, compaction")
      ->excludes("--standalone", "--transactions", "--queues", "--brokers", "--healing", "--caching");
  app.add_flag("--links", into.links,
               "two clusters and a link; the seeds take turns in how it ends and what crashes then")
      ->excludes("--standalone", "--transactions", "--queues", "--brokers", "--healing", "--caching", "--tiering");
  app.add_option("--fault", into.fault, "the same lasting fault in every seed")
      ->check(CLI::IsMember(cluster::lasting_fault_names()))
      ->needs("--healing");
  app.add_option("--memory", into.memory_bytes,
                 "each node's memory budget in bytes; 30000 causes constant back-pressure")
      ->check(CLI::Range(std::int64_t{1'000}, INT64_MAX));
}

void limit_memory(cluster::plan& drawn, std::int64_t memory_bytes) {
  for (auto& node : drawn.nodes)
    node.memory_bytes = memory_bytes > 0 ? memory_bytes : node.memory_bytes;
}

seed_result result_of(const cluster::run_result& done) {
  return {done.what, done.why, done.trace,
          fmt::format("{} jobs, {} messages, {} records, {} lives, {} virtual seconds", done.jobs, done.messages,
                      done.records, done.lives, done.virtual_ms / 1'000)};
}

seed_result play(const choices& chosen, std::uint64_t seed, bool verbose) {
  auto fault_time_ms = chosen.fault_time_s * 1'000;
  if (chosen.links) {
    auto both = cluster::draw_link_plan(seed, fault_time_ms);
    limit_memory(both.first, chosen.memory_bytes);
    limit_memory(both.second, chosen.memory_bytes);
    return result_of(cluster::run_linked_clusters(both, verbose, verbose && chosen.messages));
  }
  auto draw = chosen.standalone     ? cluster::draw_standalone_plan
              : chosen.transactions ? cluster::draw_transaction_plan
              : chosen.queues       ? cluster::draw_queue_plan
              : chosen.caching      ? cluster::draw_caching_plan
              : chosen.tiering      ? cluster::draw_tiering_plan
                                    : cluster::draw_plan;
  auto drawn = chosen.healing       ? cluster::draw_healing_plan(seed, fault_time_ms, chosen.fault)
               : chosen.brokers > 0 ? cluster::draw_large_plan(seed, fault_time_ms, chosen.brokers)
                                    : draw(seed, fault_time_ms);
  limit_memory(drawn, chosen.memory_bytes);
  return result_of(cluster::world{drawn, verbose, verbose && chosen.messages}.run());
}

} // namespace

int main(int argc, char** argv) {
  command_line line{
      "simulation-cluster",
      "Simulates a cluster, its clients, and all that goes wrong. Exit code: 0 good, 1 crash, 2 liveness, 3 "
      "correctness, 4 usage. Example: simulation-cluster --seeds 1-100 -j 2",
      120};
  choices chosen;
  add_options(line.app(), chosen);
  return line.run(argc, argv, [&chosen](std::uint64_t seed, bool verbose) { return play(chosen, seed, verbose); });
}
