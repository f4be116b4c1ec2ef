#include "tests/simulation/cluster/healing/lasting_fault.hpp"
#include "tests/simulation/cluster/world.hpp"
#include "tests/simulation/command_line.hpp"
#include "tests/simulation/tiering/tiering_workload.hpp"

#include <spdlog/fmt/fmt.h>

using namespace troupe::simulation;

int main(int argc, char** argv) {
  command_line line{
      "simulation-cluster",
      "Simulates a cluster, its clients, and all that goes wrong. Exit code: 0 good, 1 crash, 2 liveness, 3 "
      "correctness, 4 usage. Example: simulation-cluster --seeds 1-100 -j 2",
      120};
  std::int64_t fault_time_s = 60;
  bool messages = false;
  bool standalone = false;
  line.app()
      .add_option("--seconds", fault_time_s, "about how much virtual time before all is healed")
      ->capture_default_str();
  line.app().add_flag("--messages", messages, "with --verbose: what the nodes say to each other, too");
  line.app().add_flag("--standalone", standalone,
                      "one node without peers, with more storage faults and stricter checks");
  bool transactions = false;
  line.app()
      .add_flag("--transactions", transactions, "transactional producers and read_committed consumers")
      ->excludes("--standalone");
  bool queues = false;
  line.app()
      .add_flag("--queues", queues, "a share group with a dead-letter topic")
      ->excludes("--standalone", "--transactions");
  int brokers = 0;
  line.app()
      .add_option("--brokers", brokers, "that many brokers instead of one to five")
      ->check(CLI::Range(3, 100))
      ->excludes("--standalone", "--transactions", "--queues");
  bool healing = false;
  line.app()
      .add_flag("--healing", healing, "one fault that lasts, which the cluster must handle; the seeds take turns")
      ->excludes("--standalone", "--transactions", "--queues", "--brokers");
  bool caching = false;
  line.app()
      .add_flag("--caching", caching,
                "write.caching; the seeds take turns: a minority fails, all replicas fail, and transactions")
      ->excludes("--standalone", "--transactions", "--queues", "--brokers", "--healing");
  bool tiering = false;
  line.app()
      .add_flag("--tiering", tiering, "an object store; the seeds take turns: plain, transactions, queues, compaction")
      ->excludes("--standalone", "--transactions", "--queues", "--brokers", "--healing", "--caching");
  std::string fault;
  line.app()
      .add_option("--fault", fault, "the same lasting fault in every seed")
      ->check(CLI::IsMember(cluster::lasting_fault_names()))
      ->needs("--healing");
  std::int64_t memory_bytes = 0;
  line.app()
      .add_option("--memory", memory_bytes, "each node's memory budget in bytes; 30000 causes constant back-pressure")
      ->check(CLI::Range(std::int64_t{1'000}, INT64_MAX));
  return line.run(argc, argv, [&](std::uint64_t seed, bool verbose) {
    auto draw = standalone     ? cluster::draw_standalone_plan
                : transactions ? cluster::draw_transaction_plan
                : queues       ? cluster::draw_queue_plan
                : caching      ? cluster::draw_caching_plan
                : tiering      ? cluster::draw_tiering_plan
                               : cluster::draw_plan;
    auto fault_time_ms = fault_time_s * 1'000;
    auto drawn = healing       ? cluster::draw_healing_plan(seed, fault_time_ms, fault)
                 : brokers > 0 ? cluster::draw_large_plan(seed, fault_time_ms, brokers)
                               : draw(seed, fault_time_ms);
    for (auto& node : drawn.nodes)
      node.memory_bytes = memory_bytes > 0 ? memory_bytes : node.memory_bytes;
    auto done = cluster::world{drawn, verbose, verbose && messages}.run();
    return seed_result{done.what, done.why, done.trace,
                       fmt::format("{} jobs, {} messages, {} records, {} lives, {} virtual seconds", done.jobs,
                                   done.messages, done.records, done.lives, done.virtual_ms / 1'000)};
  });
}
