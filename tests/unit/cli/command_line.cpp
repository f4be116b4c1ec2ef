#define CAF_SUITE command_line

#include "cli/command_line.hpp"

#include "cli/commands.hpp"
#include "cli/help/kafka_spellings.hpp"
#include "config/node/environment.hpp"
#include "tests/support/paths.hpp"
#include "tests/unit/cli/run_node.hpp"

#include "caf/test/unit_test.hpp"

#include <sstream>

namespace {

struct outcome {
  int code;
  std::string out;
  std::string err;
};

outcome run(std::vector<std::string> arguments) {
  std::ostringstream out;
  std::ostringstream err;
  auto code = troupe::command::run_command_line(std::move(arguments), {out, err});
  return {code, out.str(), err.str()};
}

bool contains(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

constexpr const char* commands_with_help[] = {
    "cert",
    "cert authority",
    "cert node",
    "node",
    "up",
    "cluster",
    "cluster status",
    "cluster add-controller",
    "cluster remove-controller",
    "cluster upgrade",
    "cluster reassign",
    "cluster unregister",
    "status",
    "topic",
    "topic create",
    "topic list",
    "topic describe",
    "topic alter",
    "topic offsets",
    "topic delete-records",
    "topic delete",
    "group",
    "group list",
    "group describe",
    "group reset-offsets",
    "group delete",
    "produce",
    "consume",
    "config",
    "config list",
    "config check",
    "bootstrap",
    "recover",
    "log",
    "log dump",
    "log verify",
    "bench",
    "bench produce",
    "bench consume",
    "bench latency",
    "completion",
    "completion bash",
    "completion zsh",
    "help",
    "version",
    "cluster elect-leaders",
    "cluster refill",
    "cluster ok-to-stop",
    "cluster drain",
    "cluster undrain",
    "cluster pin",
    "cluster unpin",
    "cluster moves",
    "cluster config alter",
    "transaction list",
    "transaction describe",
    "transaction abort",
    "man",
};

} // namespace

CAF_TEST(every help has an example and the exit codes) {
  for (std::string name : commands_with_help) {
    CAF_MESSAGE(name);
    std::vector<std::string> arguments;
    std::istringstream words{name};
    for (std::string word; words >> word;)
      arguments.push_back(word);
    arguments.push_back("--help");
    auto help = run(arguments);
    CAF_CHECK_EQUAL(help.code, 0);
    CAF_CHECK_EQUAL(help.err, "");
    CAF_CHECK(contains(help.out, "Example:"));
    CAF_CHECK(contains(help.out, "troupe " + name));
    CAF_CHECK(contains(help.out, "Exit status: 0 success, 1 failure, 2 usage error."));
  }
  auto overview = run({"--help"});
  CAF_CHECK_EQUAL(overview.code, 0);
  for (auto part : {"node", "status", "topic", "group", "produce", "consume", "config", "log", "bench", "completion",
                    "man", "First steps:", "Exit status: 0 success, 1 failure, 2 usage error."})
    CAF_CHECK(contains(overview.out, part));
}

CAF_TEST(wrong usage gives 2 and says where to look) {
  for (std::vector<std::string> arguments :
       std::vector<std::vector<std::string>>{{},
                                             {"nonsense"},
                                             {"topic"},
                                             {"topic", "create"},
                                             {"topic", "create", "x", "--partitions", "0"},
                                             {"topic", "create", "x", "--partitions", "many"},
                                             {"group"},
                                             {"group", "delete"},
                                             {"group", "reset-offsets", "x"},
                                             {"produce"},
                                             {"produce", "x", "--compression", "rar"},
                                             {"produce", "x", "--acks", "2"},
                                             {"produce", "x", "--linger", "soon"},
                                             {"consume", "x", "--partition", "-1"},
                                             {"consume"},
                                             {"log", "verify"},
                                             {"cert", "authority"},
                                             {"cert", "node", "x"},
                                             {"bench", "produce", "--rate", "-1"},
                                             {"bench", "latency", "--size", "big"},
                                             {"node", "--port", "1"},
                                             {"up"},
                                             {"up", "x.toml", "--node", "n1"},
                                             {"cluster"},
                                             {"cluster", "status", "x"}}) {
    auto wrong = run(arguments);
    CAF_CHECK_EQUAL(wrong.code, 2);
    CAF_CHECK_EQUAL(wrong.out, "");
    CAF_CHECK(contains(wrong.err, "troupe"));
    CAF_CHECK(contains(wrong.err, "--help`."));
  }
  CAF_CHECK(contains(run({"topic", "create"}).err, "Try `troupe topic create --help`."));
}

CAF_TEST(mistakes that are found behind the parser give 2 as well) {
  auto start = run({"consume", "x", "--from", "yesterday"});
  CAF_CHECK_EQUAL(start.code, 2);
  CAF_CHECK(contains(start.err, "troupe: 'yesterday' is not a valid position"));
  auto format = run({"consume", "x", "--format", "%q"});
  CAF_CHECK_EQUAL(format.code, 2);
  CAF_CHECK(contains(format.err, "placeholder '%q'"));
  auto server = run({"topic", "list", "--server", "localhost"});
  CAF_CHECK_EQUAL(server.code, 2);
  CAF_CHECK(contains(server.err, "'localhost' is not a valid address: use HOST:PORT"));
  auto partition = run({"log", "dump", "/tmp", "--topic-partition", "orders-0"});
  CAF_CHECK_EQUAL(partition.code, 2);
  CAF_CHECK(contains(partition.err, "'orders-0' is not a valid partition"));
}

CAF_TEST(a configuration with mistakes starts nothing) {
  latest_node_options.reset();
  auto wrong = run({"node", "--set", "num_partition=3", "--listen", "0.0.0.0:9092"});
  CAF_CHECK_EQUAL(wrong.code, 2);
  CAF_CHECK(contains(wrong.err, "troupe: unknown key 'num_partition' in --set: did you mean 'num_partitions'?"));
  CAF_CHECK(contains(wrong.err, "listener 0.0.0.0:9092 is reachable from other machines"));
  CAF_CHECK(!latest_node_options.has_value());
  auto missing = run({"node", "/nonexistent.toml"});
  CAF_CHECK_EQUAL(missing.code, 2);
  CAF_CHECK_EQUAL(missing.err, "troupe: cannot read /nonexistent.toml: No such file or directory\n");
}

CAF_TEST(node runs with what it was told and gives its exit code) {
  latest_node_options.reset();
  auto started = run({"node", "--data", "/tmp/d", "--listen", "127.0.0.1:1234", "--listen", "[::1]:1235", "--set",
                      "num_partitions=4", "--set", "log_level=debug"});
  CAF_CHECK_EQUAL(started.code, 7);
  CAF_REQUIRE(latest_node_options.has_value());
  CAF_CHECK_EQUAL(latest_node_options->data_directory, "/tmp/d");
  CAF_CHECK_EQUAL(latest_node_options->listeners.size(), 2u);
  CAF_CHECK_EQUAL(latest_node_options->listeners[1].port, 1235);
  CAF_CHECK_EQUAL(latest_node_options->num_partitions, 4);
  CAF_CHECK_EQUAL(latest_node_options->log_level, "debug");
}

CAF_TEST(node runs the one of a cluster that is named) {
  const std::string file = troupe::test::source_path("config/topologies/three-nodes.toml");
  latest_node_options.reset();
  CAF_CHECK_EQUAL(run({"node", file, "--name", "n2", "--data", "/tmp/d"}).code, 7);
  CAF_REQUIRE(latest_node_options.has_value());
  CAF_CHECK_EQUAL(latest_node_options->node_id, 2);
  CAF_CHECK_EQUAL(latest_node_options->name, "n2");
  CAF_CHECK_EQUAL(latest_node_options->data_directory, "/tmp/d");
  CAF_CHECK_EQUAL(latest_node_options->voters.size(), 3u);
  latest_node_options.reset();
  auto nobody = run({"node", file, "--name", "n9"});
  CAF_CHECK_EQUAL(nobody.code, 2);
  CAF_CHECK_EQUAL(nobody.err, "troupe: there is no node 'n9' in " + file + ": there are n1, n2 and n3\n");
  auto which = run({"node", file});
  CAF_CHECK_EQUAL(which.code, 2);
  CAF_CHECK_EQUAL(which.err, "troupe: " + file
                                 + " describes several nodes: choose one with --name: n1, n2 and n3; the host name '"
                                 + troupe::config::local_host_name() + "' selects none\n");
  CAF_CHECK(!latest_node_options.has_value());
}

CAF_TEST(up refuses what it cannot run) {
  const std::string file = troupe::test::source_path("config/topologies/three-nodes.toml");
  auto nobody = run({"up", file, "--nodes", "n1,n4"});
  CAF_CHECK_EQUAL(nobody.code, 2);
  CAF_CHECK_EQUAL(nobody.err, "troupe: there is no node 'n4' in the file: there are n1, n2 and n3\n");
  auto missing = run({"up", "/nonexistent.toml"});
  CAF_CHECK_EQUAL(missing.code, 2);
  CAF_CHECK_EQUAL(missing.err, "troupe: cannot read /nonexistent.toml: No such file or directory\n");
}

CAF_TEST(checking starts nothing) {
  latest_node_options.reset();
  CAF_CHECK_EQUAL(run({"node", "--check"}).code, 0);
  CAF_CHECK(!latest_node_options.has_value());
}

CAF_TEST(nobody at the address) {
  // Port 1 is never ours.
  auto nobody = run({"topic", "list", "--server", "127.0.0.1:1"});
  CAF_CHECK_EQUAL(nobody.code, 1);
  CAF_CHECK_EQUAL(nobody.err,
                  "troupe: 127.0.0.1:1: cannot connect to the broker: Connection refused; specify another broker with "
                  "--server, or start one with `troupe node`\n");
  // A name behind the address is no address.
  CAF_CHECK_EQUAL(run({"topic", "create", "--server", "127.0.0.1:1", "orders"}).err, nobody.err);
}

CAF_TEST(a directory without data) {
  auto nothing = run({"log", "verify", "/nonexistent"});
  CAF_CHECK_EQUAL(nothing.code, 1);
  CAF_CHECK(contains(nothing.err, "troupe: cannot check /nonexistent: "));
}

CAF_TEST(flags and commands of other tools name their equivalent) {
  using words = std::vector<std::string>;
  for (const auto& [arguments, advice] : std::vector<std::pair<words, std::string>>{
           {{"group", "reset-offsets", "--group", "g", "--to-earliest"}, "use '--to earliest'"},
           {{"topic", "alter", "--topic", "t", "--delete-config", "retention.ms"}, "use '--reset NAME'"},
           {{"cluster", "config", "alter", "--delete-config=log.retention.ms"}, "use '--reset NAME'"},
           {{"topic", "--list"}, "use 'troupe topic list'"},
           {{"topic", "consume", "t"}, "use 'troupe consume'"},
           {{"cluster", "health"}, "use 'troupe cluster status'"}}) {
    auto wrong = run(arguments);
    CAF_MESSAGE(wrong.err);
    CAF_CHECK_EQUAL(wrong.code, 2);
    CAF_CHECK(contains(wrong.err, advice));
  }
}

CAF_TEST(topics and groups may be named by a flag) {
  using words = std::vector<std::string>;
  CLI::App app{"", "troupe"};
  troupe::command::invocation chosen;
  troupe::command::add_all_commands(app, chosen);
  auto read = [&](words arguments) { return troupe::command::with_positional_names(app, std::move(arguments)); };
  CAF_CHECK_EQUAL(read({"produce", "in.txt", "--topic", "t"}), (words{"produce", "t", "in.txt"}));
  CAF_CHECK_EQUAL(read({"topic", "create", "-p", "3", "--topic=t"}), (words{"topic", "create", "t", "-p", "3"}));
  CAF_CHECK_EQUAL(read({"group", "reset-offsets", "--topic", "t", "--group", "g"}),
                  (words{"group", "reset-offsets", "g", "--topic", "t"}));
  for (const auto& kept : {words{"consume", "t", "--group", "g", "-f", "--topic", "-e"},
                           words{"consume", "--", "--topic", "t"}, words{"consume", "--topic"}, words{}})
    CAF_CHECK_EQUAL(read(kept), kept);
}
