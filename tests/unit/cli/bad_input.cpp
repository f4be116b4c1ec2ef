// Every option of the command line that takes a value, with values that it cannot take.
#define CAF_SUITE bad_input

#include "cli/command_line.hpp"
#include "cli/commands.hpp"

#include "config/options/option_table.hpp"
#include "tests/support/paths.hpp"
#include "tests/unit/cli/run_node.hpp"
#include "tests/unit/cli/temporary_file.hpp"

#include "caf/test/unit_test.hpp"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>

#include <unistd.h>

namespace {

using words = std::vector<std::string>;

struct outcome {
  int code;
  std::string out;
  std::string err;
};

outcome run(words arguments) {
  std::ostringstream out;
  std::ostringstream err;
  auto code = troupe::command::run_command_line(std::move(arguments), {out, err});
  return {code, out.str(), err.str()};
}

bool contains(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

/// An option of a command and what it cannot be.
struct refusals {
  words command;
  std::string option;
  words values;
};

// What none of these is.
const words no_duration{"", "soon", "-1s", "1 month", "5MiB", "1e3", "99999999999999999999"};
const words no_size{"", "big", "-1", "1h", "1.5.1", "99999999999999999999TiB"};
const words no_count{"", "-1", "0", "x", "1.5", "99999999999999999999"};
const words no_address{"", "localhost", ":1", "host:", "host:port", "host:65536", "host:-1", "a b:1", "::1:9092"};
const words no_setting{"", "retention.ms", "=1"};
const words no_place{"", "yesterday", "@", "@-1", "@2026-13-01", "@2026-02-30", "@2026-01-01T25:00:00Z", "1.5"};
const words no_codec{"", "rar", "ZSTD", "gzip "};
const words no_acks{"", "2", "-2", "some"};

const refusals client_refusals[] = {
    {{"consume", "x"}, "--until", {"yesterday", "@-soon"}},
    {{"consume", "x", "--queue"}, "--acknowledge", {"", "renew"}},
    {{"consume", "x", "--queue", "--exec=:cat"}, "--parallel", {"0", "-1", "257", "x"}},
    {{"consume", "x", "--queue", "--exec=:cat"}, "--rate", {"0", "-1", "x", "1e300", "nan"}},
    {{"consume", "x", "--queue", "--exec=:cat"}, "--job-timeout", no_duration},
    {{"consume", "x", "--queue", "--exec=:cat"}, "--retry-for", no_duration},
    {{"actor", "replay", "x"}, "--where", {"total", "=1"}},
    {{"actor", "replay", "x"}, "--count", {"-1", "x", "1.5"}},
    {{"group", "replay", "x"}, "--where", {"total", "=1"}},
    {{"group", "replay", "x"}, "--count", {"-1", "x", "1.5"}},
    {{"actor", "skip", "x"}, "--partition", {"x"}},
    {{"actor", "skip", "x"}, "--offset", {"x"}},
    {{"actor", "get", "x"}, "--instance", {"x", "-1"}},
    {{"actor", "get", "x"}, "--limit", {"x", "0"}},
    {{"actor", "close-windows", "x"}, "--until", {"", "end", "17"}},
    {{"actor", "wait"}, "--give-up", no_duration},
    {{"actor", "close-windows", "x"}, "--give-up", no_duration},
    {{"try", "x"}, "--limit", {"x", "0"}},
    {{"try", "x"}, "--input-format", {"", "xml"}},
    {{"actor", "reset", "x"}, "--to", {"never"}},
    {{"actor", "reset", "x"}, "--from", {"never"}},
    {{"actor", "reset", "x"}, "--until", {"never"}},
    {{"actor", "reset", "x"}, "--where", {"total", "=1"}},
    {{"trace", "x"}, "--offset", {"x", "-1"}},
    {{"trace", "x", "--offset=0"}, "--partition", {"x", "-1"}},
    {{"trace", "x", "--offset=0"}, "--search", {"x", "0"}},
    {{"trace", "x", "--key=k"}, "--at", {"yesterday"}},
    {{"actor", "rescale", "x"}, "--partitions", {"x", "0"}},
    {{"actor", "rescale", "x"}, "--keep", {"ada", "ada=x"}},
    {{"actor", "rescale", "x"}, "--leave", {"state"}},
    {{"actor", "ask", "x", "k"}, "--idempotency-key", {""}},
    {{"actor", "tell", "x", "k"}, "--idempotency-key", {""}},
    {{"group", "config", "x"}, "--config", no_setting},
    {{"consume", "x"}, "--isolation", {"", "serializable"}},
    {{"produce", "x"}, "--input-format", {"", "xml"}},
    {{"produce", "x"}, "--key-format", {"int7"}},
    {{"produce", "x"}, "--value-format", {"int7"}},
    {{"consume", "x"}, "--key-format", {"int7"}},
    {{"consume", "x"}, "--value-format", {"int7"}},
    {{"group", "reset-offsets", "x"}, "--shift-by", {"x"}},
    {{"group", "reset-offsets", "x"}, "--to-file", {"/nonexistent"}},
    {{"group", "reset-offsets", "x"}, "--to-group", {""}},
    {{"topic", "list"}, "--command-config", {"/nonexistent.properties"}},
    {{"topic", "list"}, "--config", {"/nonexistent.properties"}},
    {{"topic", "list"}, "--profile", {"", "../x", "no-such-profile"}},
    {{"debug", "bundle"}, "--admin", {"nowhere"}},
    {{"debug", "bundle"}, "--log", {"/nonexistent"}},
    {{"debug", "bundle"}, "--config", {"/nonexistent.toml"}},
    {{"doctor"}, "--config", {"/nonexistent.toml"}},
    {{"node"}, "--config", {"/nonexistent.toml"}},
    {{"up"}, "--config", {"/nonexistent.toml"}},
    {{"recover"}, "--config", {"/nonexistent.toml"}},
    {{"bootstrap"}, "--config", {"/nonexistent.toml"}},
    {{"plan"}, "--config", {"/nonexistent.toml"}},
    {{"apply"}, "--config", {"/nonexistent.toml"}},
    {{"topology", "draw"}, "--config", {"/nonexistent.toml"}},
    {{"config", "show"}, "--config", {"/nonexistent.toml"}},
    {{"config", "show"}, "--set", {"nonsense=1"}},
    {{"config", "show"}, "--listen", {"9092"}},
    {{"config", "show"}, "--name", {"nobody"}},
    {{"config", "show"}, "--overlay", {"/nonexistent.toml"}},
    {{"cluster", "elect-leaders"}, "--partition", {"-1", "x"}},
    {{"cluster", "ok-to-stop", "1"}, "--wait", no_duration},
    {{"cluster", "drain", "1"}, "--give-up", no_duration},
    {{"cluster", "drain", "1"}, "--directory", {""}},
    {{"cluster", "undrain", "1"}, "--directory", {""}},
    {{"cluster", "pin", "t"}, "--partition", {"-1", "x"}},
    {{"cluster", "unpin", "t"}, "--partition", {"-1", "x"}},
    {{"cluster", "config", "describe"}, "--broker", {"-1", "x"}},
    {{"cluster", "config", "alter", "--reset=x"}, "--broker", {"-1", "x"}},
    {{"cluster", "config", "alter"}, "--config", no_setting},
    {{"transaction", "list"}, "--state", {"Sleeping"}},
    {{"transaction", "list"}, "--older-than", no_duration},
    {{"transaction", "abort", "--topic=x", "--start-offset=0"}, "--partition", {"-1", "x"}},
    {{"transaction", "abort", "--topic=x", "--partition=0"}, "--start-offset", {"-1", "x"}},
};

std::vector<refusals> with_security_refusals(std::vector<refusals> all) {
  all.push_back({{"cert", "server", "/dev/null/x", "--host=a"}, "--days", {"0", "x"}});
  all.push_back({{"cert", "client", "/dev/null/x", "--user=a"}, "--days", {"0", "x"}});
  all.push_back({{"cert", "client", "/dev/null/x"}, "--user", {"", "../a"}});
  for (auto verb : {"create", "alter"}) {
    all.push_back({{"user", verb, "a", "--generate"}, "--mechanism", {"", "PLAIN", "MD5"}});
    all.push_back({{"user", verb, "a", "--generate"}, "--iterations", {"4095", "16385", "x"}});
  }
  all.push_back({{"user", "reset-password", "a", "--generate"}, "--config", {"/nonexistent.toml"}});
  for (auto verb : {"add", "remove"}) {
    all.push_back({{"acl", verb, "--user=a", "--group=g"}, "--operation", {"write", "any", "x"}});
    all.push_back({{"acl", verb, "--user=a", "--group=g", "--consumer"}, "--host", {"example.com", "10.0.0.0/33"}});
  }
  for (auto port : {"--kafka-port", "--peer-port", "--admin-port"})
    all.push_back({{"init", "/dev/null/x"}, port, {"0", "65536", "x"}});
  all.push_back({{"init", "/dev/null/x", "--secure"}, "--hosts", {"a b", "0.0.0.0"}});
  return all;
}

std::vector<refusals> with_recovery_refusals(std::vector<refusals> all, const std::string& file) {
  for (auto command : {words{"recover"}, words{"bootstrap"}, words{"doctor"}, words{"debug", "bundle"},
                       words{"user", "reset-password", "a", "--generate"}}) {
    all.push_back({command, "--listen", {"9092"}});
    all.push_back({command, "--set", {"nonsense=1"}});
    all.push_back({command, "--name", {"nobody"}});
    command.push_back(file);
    all.push_back({command, "--overlay", {"/nonexistent.toml"}});
  }
  return all;
}

std::vector<refusals> with_store_refusals(std::vector<refusals> all) {
  for (auto command : {words{"restore"}, words{"tier", "verify"}, words{"tier", "own"}, words{"tier", "repair"},
                       words{"tier", "clean"}, words{"tier", "attach"}}) {
    all.push_back({command, "--from", {"", "bucket", "ftp://host/x", "s3://"}});
    command.emplace_back("--from=file:///nonexistent");
    all.push_back({command, "--config", {"/nonexistent.toml"}});
    all.push_back({command, "--addressing", {"x"}});
    all.push_back({command, "--credentials", {"x"}});
    all.push_back({command, "--encryption", {"x"}});
    all.push_back({command, "--kms-key", {"without-encryption"}});
    all.push_back({command, "--endpoint", {"ftp://127.0.0.1:1"}});
  }
  all.push_back({{"restore"}, "--stall-timeout", no_duration});
  all.push_back({{"tier", "copy"}, "--stall-timeout", no_duration});
  all.push_back({{"restore"}, "--writer", {"x", "-1", "99999999999"}});
  all.push_back({{"tier", "attach", "--from=file:///nonexistent"}, "--writer", {"x", "-1", "99999999999"}});
  all.push_back({{"tier", "attach", "--from=file:///nonexistent"}, "--keep", {"", "both"}});
  all.push_back({{"recover"}, "--keep", {"", "both"}});
  return all;
}

std::vector<refusals> with_link_refusals(std::vector<refusals> all) {
  for (const auto& command : {words{"link", "create", "x", "--source=a:1"}, words{"link", "alter", "x"},
                              words{"link", "check", "--source=a:1"}}) {
    for (const auto* option : {"--topics", "--exclude-topics", "--groups", "--exclude-groups", "--acls"})
      all.push_back({command, option, {"*", "a("}});
    all.push_back({command, "--rate-limit", {"fast", "-1", "1h", "5MB/h"}});
    all.push_back({command, "--replicas", {"x", "32768"}});
    all.push_back({command, "--sync-interval", no_duration});
  }
  for (const auto* verb : {"status", "verify", "pause", "resume", "promote", "failover", "repair", "failback"})
    all.push_back({{"link", verb, "x"}, "--topics", {"", ",", "*"}});
  for (const auto* verb : {"status", "promote", "failover", "repair", "failback"})
    all.push_back({{"link", verb, "x"}, "--give-up", no_duration});
  for (const auto* verb : {"repair", "failback"})
    all.push_back({{"link", verb, "x"}, "--export", {""}});
  return all;
}

std::vector<refusals> with_schema_refusals(std::vector<refusals> all) {
  all.push_back({{"schema", "list"}, "--registry", {"", "ftp://127.0.0.1:1", "http://"}});
  all.push_back({{"schema", "get"}, "--id", no_count});
  all.push_back({{"schema", "compatibility"}, "--level", {"", "strict"}});
  for (const auto* verb : {"register", "check"}) {
    all.push_back({{"schema", verb, "s", "s.avsc"}, "--type", {"", "thrift"}});
    all.push_back({{"schema", verb, "s", "s.avsc"}, "--reference", {"", "name", "=s", "name=", "name=s@0"}});
    all.push_back({{"schema", verb, "s", "s.avsc"}, "--compatibility", {"", "strict"}});
  }
  for (const auto* option : {"--schema", "--key-schema"})
    all.push_back({{"produce", "x"}, option, {"", "@1", "s@0", "s@-1", "s@99999999999"}});
  all.push_back({{"consume", "x"}, "--filter", {"(", "a{2,1}"}});
  all.push_back({{"consume", "x"}, "--where", {"", "total", "=1", "a=>1", "a[0]=1"}});
  return all;
}

std::vector<refusals> with_bench_refusals(std::vector<refusals> all) {
  for (auto kind : {"produce", "consume", "latency"})
    all.push_back({{"bench", kind}, "--seconds", {"", "0", "-1", "x", "1e300", "nan"}});
  all.push_back({{"bench", "latency"}, "--size", {"0", "7"}}); // the time when a record is due does not fit
  for (auto kind : {"produce", "latency"}) {
    words command{"bench", kind};
    all.push_back({command, "--rate", {"", "-1", "x", "1e300", "nan"}});
    all.push_back({command, "--size", no_size});
    all.push_back({command, "--partitions", no_count});
    all.push_back({command, "--partitions", {"20001"}});
    all.push_back({command, "--producers", no_count});
    all.push_back({command, "--producers", {"65"}});
    all.push_back({command, "--acks", no_acks});
    all.push_back({command, "--compression", no_codec});
    all.push_back({command, "--batch-size", no_size});
    all.push_back({command, "--linger", no_duration});
    all.push_back({command, "--warmup", no_duration});
  }
  return all;
}

std::vector<refusals> all_refusals() {
  std::vector<refusals> all{
      {{"topic", "list"}, "--timeout", no_duration},
      {{"topic", "list"}, "--wait", no_duration},
      {{"topic", "list"}, "--server", no_address},
      {{"status"}, "--admin", {"nowhere", "host:", "host:65536"}},
      {{"topic", "create", "x"}, "--partitions", no_count},
      {{"topic", "create", "x"}, "--partitions", {"20001"}},
      {{"topic", "create", "x"}, "--replication-factor", {"0", "-1", "32768", "x"}},
      {{"topic", "create", "x"}, "--option", no_setting},
      {{"topic", "create", "x"}, "--config", no_setting},
      {{"topic", "alter", "x"}, "--option", no_setting},
      {{"topic", "alter", "x"}, "--partitions", no_count},
      {{"topic", "offsets", "x"}, "--partition", {"-1", "x", "99999999999"}},
      {{"topic", "offsets", "x"}, "--at", {"yesterday", "@", "@2026-13-01"}},
      {{"cluster", "reassign"}, "--without", {"-1", "x", "1,x", "99999999999"}},
      {{"cluster", "reassign"}, "--replication-factor", {"0", "-1", "32768", "x"}},
      {{"cluster", "reassign"}, "--give-up", no_duration},
      {{"cluster", "refill", "x", "--node=1"}, "--partition", {"-1", "x"}},
      {{"cluster", "refill", "x", "--partition=0"}, "--node", {"-1", "x"}},
      {{"cluster", "refill", "x", "--partition=0", "--node=1"}, "--give-up", no_duration},
      {{"topic", "delete-records", "x"}, "--before", no_place},
      {{"topic", "delete-records", "x", "--before=1"}, "--partition", {"-1", "x", "99999999999"}},
      {{"group", "reset-offsets", "x"}, "--to", no_place},
      {{"group", "reset-offsets", "x", "--to=1"}, "--partition", {"-1", "x", "99999999999"}},
      {{"produce", "x"}, "--partition", {"-1", "x"}},
      {{"produce", "x"}, "--header", {"", "name"}},
      {{"produce", "x"}, "--compression", no_codec},
      {{"produce", "x"}, "--acks", no_acks},
      {{"produce", "x"}, "--batch-size", no_size},
      {{"produce", "x"}, "--linger", no_duration},
      {{"produce", "x"}, "--delivery-timeout", no_duration},
      {{"consume", "x"}, "--from", no_place},
      {{"consume", "x"}, "--partition", {"-1", "x"}},
      {{"consume", "x"}, "--count", {"-1", "x", "1.5"}},
      {{"consume", "x"}, "--give-up", no_duration},
      {{"consume", "x"}, "--format", {"%", "%q", "\\", "\\x1", "\\q"}},
      {{"cert", "node", "/tmp"}, "--node", {"", "-1", "x", "99999999999"}},
      {{"cert", "node", "/tmp", "--node=1"}, "--days", {"", "0", "-1", "x", "99999999"}},
      {{"cert", "authority", "/tmp"}, "--days", {"", "0", "-1", "x", "99999999"}},
      {{"log", "dump", "/tmp"}, "--topic-partition", {"orders-0", "-0", "x", "AAAAAAAAAAAAAAAAAAAAAA--1"}},
      {{"node", "--check"}, "--listen", {"", "9092", "host:x", "127.0.0.1:1,secure", "127.0.0.1:1,advertised=x"}},
      {{"node", "--check"}, "--set", {"", "=", "node_id", "nonsense=1"}},
      {{"node", "--check"}, "--name", {"nobody"}},
      {{"up", troupe::test::source_path("config/topologies/three-nodes.toml")}, "--nodes", {"nobody", "n1,nobody"}},
  };
  auto file = troupe::test::source_path("config/topologies/single.toml");
  for (const auto& command : {words{"node", "--check"}, words{"up", file}, words{"plan", file}, words{"apply", file},
                              words{"topology", "draw", file}, words{"try", file}})
    all.push_back({command, "--overlay", {"/nonexistent.toml"}});
  all.push_back({{"apply", file}, "--give-up", no_duration});
  all.push_back({{"topology", "draw", file}, "--format", {"png"}});
  all.insert(all.end(), std::begin(client_refusals), std::end(client_refusals));
  all = with_schema_refusals(with_link_refusals(with_bench_refusals(std::move(all))));
  return with_recovery_refusals(with_store_refusals(with_security_refusals(std::move(all))), file);
}

/// Options for which every text is a value, as far as a command can know without a node.
const std::vector<refusals> free_options{
    {{"doctor"}, "--data", {}},
    {{"debug"}, "--data", {}},
    {{"debug"}, "--output", {}},
    {{"produce"}, "--key", {}},
    // These depend on the profile's other settings; see tests/system/cli/profile_test.py.
    {{"profile"}, "--server", {}},
    {{"profile"}, "--config", {}},
    {{"profile"}, "--user", {}},
    {{"profile"}, "--password-file", {}},
    {{"profile"}, "--password-env", {}},
    {{"profile"}, "--ca-file", {}},
    {{"profile"}, "--set", {}},
    {{"profile"}, "--reset", {}},
    {{"node"}, "--data", {}},
    {{"up"}, "--data", {}},
    {{"recover"}, "--data", {}},
    {{"bootstrap"}, "--data", {}},
    {{"config", "show"}, "--data", {}},
    {{"config", "check"}, "--config", {}},
    {{"config", "check"}, "--overlay", {}},
    {{"plan"}, "--renamed-from", {}},
    {{"apply"}, "--renamed-from", {}},
    {{"actor", "skip"}, "--topic", {}},
    {{"try"}, "--topic", {}},
    {{"try"}, "--table", {}},
    {{"try"}, "--key-separator", {}},
    {{"actor", "rescale"}, "--move", {}},
    {{"actor", "reset"}, "--key", {}},
    {{"actor", "reset"}, "--forget", {}},
    {{"actor", "reset"}, "--leave", {}},
    {{"trace"}, "--key", {}},
    // These are looked up in the history.
    {{"actor", "history"}, "--diff", {}},
    {{"actor", "history"}, "--show", {}},
    {{"actor", "ask"}, "--type", {}},
    {{"actor", "tell"}, "--type", {}},
    {{"actor", "ask"}, "--traceparent", {}},
    {{"actor", "tell"}, "--traceparent", {}},
    {{"actor", "get"}, "--store", {}},
    {{"actor", "get"}, "--from", {}},
    {{"actor", "get"}, "--to", {}},
    {{"actor", "replay"}, "--key", {}},
    {{"group", "replay"}, "--key", {}},
    {{"actor", "calls"}, "--id", {}},
    {{"actor", "calls"}, "--key", {}},
    {{"actor", "calls"}, "--task", {}},
    {{"actor", "cancel"}, "--id", {}},
    {{"actor", "cancel"}, "--key", {}},
    {{"actor", "cancel"}, "--task", {}},
    {{"topic", "alter"}, "--reset", {}},
    {{"group", "reset-offsets"}, "--topic", {}},
    {{"group", "delete-offsets"}, "--topic", {}},
    {{"group", "config"}, "--reset", {}},
    {{"cluster", "config"}, "--reset", {}},
    {{"transaction"}, "--topic", {}},
    {{"link"}, "--source", {}},
    {{"link"}, "--source-config", {}},
    {{"link"}, "--group", {}},
    {{"consume"}, "--group", {}},
    {{"produce"}, "--key-separator", {}},
    {{"produce"}, "--message", {}},
    {{"produce"}, "--key-message", {}},
    {{"schema", "list"}, "--prefix", {}},
    {{"bench"}, "--topic", {}},
    {{"cert", "authority"}, "--name", {}},
    {{"cert", "node"}, "--host", {}},
    {{"cert", "server"}, "--host", {}},
    {{"user"}, "--data", {}},
    {{"user"}, "--password-file", {}},
    {{"user"}, "--password-env", {}},
    {{"acl"}, "--principal", {}},
    {{"acl"}, "--topic", {}},
    {{"acl"}, "--group", {}},
    {{"acl"}, "--transactional-id", {}},
    {{"quota"}, "--user", {}},
    {{"quota"}, "--client-id", {}},
    {{"quota"}, "--ip", {}},
    {{"quota", "traffic"}, "--interval", no_duration},
    {{"restore"}, "--as", {}},
    {{"restore"}, "--topic", {}},
    {{"restore"}, "--cluster", {}},
    {{"restore"}, "--region", {}},
    {{"restore"}, "--ca-file", {}},
    {{"restore"}, "--credentials-file", {}},
    {{"tier"}, "--topic", {}},
    {{"tier"}, "--cluster", {}},
    {{"tier", "own"}, "--source", {}},
    {{"tier"}, "--region", {}},
    {{"tier"}, "--ca-file", {}},
    {{"tier"}, "--credentials-file", {}},
};

/// Whether an entry is about this option of the command that these words name.
bool is_about(const refusals& entry, const words& command, const CLI::Option& option) {
  auto shared = std::min(entry.command.size(), command.size());
  auto same_command =
      std::equal(command.begin(), command.begin() + static_cast<std::ptrdiff_t>(shared), entry.command.begin());
  // Those of the connection are declared in one place for all commands.
  return option.check_name(entry.option)
         && (same_command || (option.get_group() == "Connection" && !entry.values.empty()));
}

/// Calls `f(command, option)` for each option that takes a value.
template <class F>
void for_each_valued_option(const CLI::App& app, const words& command, F&& f) {
  for (auto* option : app.get_options())
    if (option->nonpositional() && option->get_items_expected_max() > 0)
      f(command, *option);
  for (auto* child : app.get_subcommands([](const CLI::App*) { return true; })) {
    auto longer = command;
    longer.push_back(child->get_name());
    for_each_valued_option(*child, longer, f);
  }
}

/// A file that is gone at the end.
} // namespace

CAF_TEST(a value that an option cannot have is wrong usage and one sentence) {
  for (auto& [command, option, values] : all_refusals())
    for (auto& value : values) {
      auto arguments = command;
      // Behind a bare '=' the parser takes the next word.
      if (value.empty())
        arguments.insert(arguments.end(), {option, value});
      else
        arguments.push_back(option + "=" + value);
      // Nobody listens there: what gets past the check fails with 1.
      auto is_local = command[0] == "log" || command[0] == "cert" || command[0] == "node" || command[0] == "up"
                      || command[0] == "recover" || command[0] == "bootstrap" || command[0] == "doctor"
                      || (command[0] == "tier" && command[1] == "verify")
                      || (command[0] == "user" && command[1] == "reset-password");
      if (!is_local && command[0] != "topology" && command[0] != "init" && command[0] != "config"
          && option != "--server")
        arguments.insert(arguments.end(), {"--server", "127.0.0.1:1"});
      auto wrong = run(arguments);
      if (wrong.code != 2)
        CAF_FAIL(command[0] << " ... " << option << "='" << value << "' gave " << wrong.code << ": " << wrong.err);
      CAF_MESSAGE(wrong.err);
      CAF_CHECK_EQUAL(wrong.out, "");
      CAF_CHECK(wrong.err.starts_with("troupe"));
    }
}

CAF_TEST(every option that takes a value is in one of the lists) {
  CLI::App app{"", "troupe"};
  troupe::command::invocation chosen;
  troupe::command::add_all_commands(app, chosen);
  auto refused = all_refusals();
  auto& free = free_options;
  std::size_t options = 0;
  for_each_valued_option(app, {}, [&](const words& command, const CLI::Option& option) {
    auto fits = [&](auto& entry) { return is_about(entry, command, option); };
    auto count = std::count_if(refused.begin(), refused.end(), fits) > 0 ? 1 : 0;
    count += std::count_if(free.begin(), free.end(), fits) > 0 ? 1 : 0;
    std::string named = "troupe";
    for (auto& word : command)
      named += ' ' + word;
    if (count != 1)
      CAF_ERROR(named << ' ' << option.get_name() << " is in " << count << " of the lists");
    ++options;
  });
  CAF_CHECK_GREATER(options, 60u);
}

CAF_TEST(altering needs something to alter) {
  auto nothing = run({"topic", "alter", "x", "--server", "127.0.0.1:1"});
  CAF_CHECK_EQUAL(nothing.code, 2);
  CAF_CHECK_EQUAL(nothing.err, "troupe: nothing to alter: give --option, --reset or --partitions\n");
}

CAF_TEST(options that exclude each other) {
  CAF_CHECK_EQUAL(run({"config", "list", "--json", "--markdown"}).code, 2);
  CAF_CHECK_EQUAL(run({"topic", "delete-records", "x"}).code, 2);
  CAF_CHECK_EQUAL(run({"config", "check"}).code, 2);
  CAF_CHECK_EQUAL(run({"completion", "fish"}).code, 2);
}

CAF_TEST(checking a file names every mistake with its place) {
  temporary_file bad{"node_id = -1\nnum_partition = 3\n[[listeners]]\nport = 'x'\n"};
  auto text = run({"config", "check", bad.path()});
  CAF_CHECK_EQUAL(text.code, 1);
  CAF_CHECK_EQUAL(text.out, "");
  CAF_MESSAGE(text.err);
  for (auto part :
       {"troupe: 'node_id' is -1 at line 1, column 11 of ", "unknown key 'num_partition' at line 2, column 1",
        "'port' is \"x\" at line 4, column 8", "did you mean 'num_partitions'?"})
    CAF_CHECK(contains(text.err, part));
  auto json = run({"config", "check", bad.path(), "--json"});
  CAF_CHECK_EQUAL(json.code, 1);
  CAF_CHECK_EQUAL(json.err, "");
  std::istringstream lines{json.out};
  unsigned due[] = {1, 2, 4};
  auto count = 0;
  for (std::string line; std::getline(lines, line) && count < 3; ++count) {
    auto wrong = nlohmann::json::parse(line);
    CAF_CHECK_EQUAL(wrong["line"].get<unsigned>(), due[count]);
    CAF_CHECK_EQUAL(wrong["file"].get<std::string>(), bad.path());
    CAF_CHECK(!wrong["ok"].get<bool>());
  }
  CAF_CHECK_EQUAL(count, 3);
}

CAF_TEST(checking a good file and one that is not there) {
  latest_node_options.reset();
  temporary_file good{"node_id = 3\n"};
  auto well = run({"config", "check", good.path()});
  CAF_CHECK_EQUAL(well.code, 0);
  CAF_CHECK_EQUAL(well.out, good.path() + " is good.\n");
  auto missing = run({"config", "check", "/nonexistent.toml"});
  CAF_CHECK_EQUAL(missing.code, 1);
  CAF_CHECK_EQUAL(missing.err, "troupe: cannot read /nonexistent.toml: No such file or directory\n");
  CAF_CHECK(!latest_node_options.has_value());
}

CAF_TEST(checking the file of a cluster) {
  temporary_file even{"roles = 'both'\n[[node]]\n[[node]]\n[[topic]]\nname = 'a'\nretention.ms = '7d'\n"};
  auto well = run({"config", "check", even.path()});
  CAF_CHECK_EQUAL(well.code, 0);
  CAF_CHECK_EQUAL(well.out, even.path() + " is good.\n");
  CAF_CHECK(contains(well.err, "troupe: warning: an even number of controllers, 2 at line 3, column 1 of "));
  temporary_file bad{"[[node]]\n[[topic]]\nname = 'a'\nretention.mss = '7d'\nsegment.bytes = 'x'\n"};
  auto wrong = run({"config", "check", bad.path()});
  CAF_CHECK_EQUAL(wrong.code, 1);
  CAF_MESSAGE(wrong.err);
  CAF_CHECK(contains(wrong.err, "retention.mss"));
  CAF_CHECK(contains(wrong.err, "did you mean retention.ms?"));
  CAF_CHECK(contains(wrong.err, "at line 4, column 11 of "));
  CAF_CHECK(contains(wrong.err, "at line 5, column 9 of "));
}

CAF_TEST(listing options that there are and that there are not ) {
  auto all = run({"config", "list"});
  CAF_CHECK_EQUAL(all.code, 0);
  for (auto& row : troupe::config::node_option_table())
    CAF_CHECK(contains(all.out, "\n" + std::string{row.name} + "  "));
  CAF_CHECK(contains(run({"config", "list", "num.partitions"}).out, "\nnum_partitions  "));
  auto none = run({"config", "list", "no-such-option"});
  CAF_CHECK_EQUAL(none.code, 1);
  CAF_CHECK_EQUAL(none.err, "troupe: no option's name contains 'no-such-option'\n");
}
