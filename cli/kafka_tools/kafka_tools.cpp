#include "cli/kafka_tools/kafka_tools.hpp"

#include "actors/operations/moment.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/wire/api_versions.hpp"

#include <array>
#include <ostream>

namespace troupe::command {

namespace {

constexpr std::string_view tool_server_options = "--bootstrap-server --broker-list --bootstrap_broker_list -b";
constexpr std::string_view tool_config_options = "--command-config --producer.config --consumer.config -c";
/// Init steps rely on Kafka's tools to wait this long for a broker that is starting.
constexpr std::int64_t tool_patience_ms = 60'000;
constexpr std::int64_t ready_poll_ms = 200;

result<void> print_api_versions(const tool_call& /*call*/, session& connected, const streams& to) {
  auto cluster = connected.admin().describe_cluster();
  auto versions = cluster.and_then([&](const auto&) {
    return connected.admin().call_any<wire::api_versions_response>(
        wire::api_versions_request{"troupe", TROUPE_VERSION});
  });
  if (!versions)
    return fail(std::move(versions));
  const auto lines = strings::join(versions->api_keys, ",\n", [](const auto& one) {
    const auto* api = wire::find_api(one.api_key);
    const auto most = std::to_string(one.max_version);
    return '\t' + std::string{api != nullptr ? api->name : "UNKNOWN"} + '(' + std::to_string(one.api_key)
           + "): " + (one.min_version == one.max_version ? "" : std::to_string(one.min_version) + " to ") + most
           + " [usable: " + most + ']';
  });
  for (const auto& broker : cluster->brokers)
    if (!broker.is_fenced)
      to.out << printable(broker.host) << ':' << broker.port << " (id: " << broker.id
             << " rack: " << printable(broker.rack.value_or("null")) << " isFenced: false) -> (\n"
             << lines << "\n)\n";
  return {};
}

result<void> print_cluster_id(const tool_call& call, session& connected, const streams& to) {
  if (call.positionals() != std::vector<std::string>{"cluster-id"})
    throw std::invalid_argument{"only cluster-id is supported"};
  return connected.admin().describe_cluster().transform(
      [&](const auto& cluster) { to.out << "Cluster ID: " << printable(cluster.id) << '\n'; });
}

result<void> await_ready_brokers(const tool_call& call, session& connected, const streams& /*to*/) {
  const auto& words = call.positionals();
  const auto is_known = words.size() == 3 && words[0] == "kafka-ready";
  const auto wanted = is_known ? strings::to_number<std::size_t>(words[1]) : std::nullopt;
  const auto seconds = is_known ? strings::to_number<std::int32_t>(words[2]) : std::nullopt;
  if (!wanted || !seconds)
    throw std::invalid_argument{"only `cub kafka-ready -b SERVERS BROKERS SECONDS` is supported"};
  for (const auto end_ms = operations::monotonic_ms() + std::int64_t{*seconds} * 1'000;;
       operations::sleep_ms(ready_poll_ms)) {
    admin_client admin{connected.admin().access(),
                       {.timeout_ms = std::max(end_ms - operations::monotonic_ms(), ready_poll_ms)}};
    const auto live = admin.live_brokers();
    if (live && live->size() >= *wanted)
      return {};
    if (operations::monotonic_ms() >= end_ms)
      return fail(errc::timed_out,
                  "Expected " + words[1] + " brokers but found only "
                      + (live ? std::to_string(live->size()) : "0: " + operations::sentence_of(live.error())));
  }
}

struct kafka_tool {
  std::string_view name;
  std::string_view equivalent;
  result<void> (*run)(const tool_call&, session&, const streams&) = nullptr;
  tool_call::syntax syntax{};
};

constexpr auto kafka_tools = std::to_array<kafka_tool>({
    {"kafka-topics",
     "topic",
     run_topics_tool,
     {"--list --create --describe --delete --alter --if-exists --if-not-exists --exclude-internal",
      "--topic --partitions --replication-factor --config"}},
    {"kafka-broker-api-versions", "status", print_api_versions},
    {"kafka-cluster", "cluster", print_cluster_id},
    {"cub", "status", await_ready_brokers},
    {"kafka-console-producer",
     "produce",
     run_console_producer,
     {"--sync", "--topic --property --reader-property --request-required-acks --compression-codec"}},
    {"kafka-console-consumer",
     "consume",
     run_console_consumer,
     {"--from-beginning", "--topic --group --partition --offset --max-messages --timeout-ms --isolation-level "
                          "--property --formatter-property"}},
    {"kafka-acls", "acl"},
    {"kafka-configs", "topic alter`, `troupe cluster config`, `troupe quota` or `troupe user"},
    {"kafka-console-share-consumer", "consume --queue"},
    {"kafka-consumer-groups", "group"},
    {"kafka-consumer-perf-test", "bench consume"},
    {"kafka-delete-records", "topic delete-records"},
    {"kafka-dump-log", "log dump"},
    {"kafka-features", "cluster upgrade"},
    {"kafka-get-offsets", "topic offsets"},
    {"kafka-leader-election", "cluster elect-leaders"},
    {"kafka-log-dirs", "status"},
    {"kafka-metadata-quorum", "cluster status"},
    {"kafka-producer-perf-test", "bench produce"},
    {"kafka-reassign-partitions", "cluster reassign"},
    {"kafka-server-start", "node"},
    {"kafka-share-groups", "group"},
    {"kafka-storage", "node"},
    {"kafka-transactions", "transaction"},
});

result<void> run_tool(const kafka_tool& tool, const std::vector<std::string>& words, const streams& to) {
  try {
    if (tool.run == nullptr)
      throw std::invalid_argument{"this tool is not included"};
    const tool_call call{words, tool.syntax};
    auto connection = call.connection();
    if (tool.run != print_api_versions) // which fails at once, as Kafka's does
      connection.wait_ms = tool_patience_ms;
    return session::open(connection).and_then([&](const auto& connected) { return tool.run(call, *connected, to); });
  } catch (const std::invalid_argument& mistake) {
    return fail(errc::invalid_argument, std::string{mistake.what()} + "; Troupe's own command is `troupe "
                                            + std::string{tool.equivalent} + '`');
  }
}

} // namespace

tool_call::tool_call(const std::vector<std::string>& words, const syntax& known) {
  for (auto word = words.begin() + 1; word != words.end(); ++word) {
    const auto written = word->substr(0, word->find('='));
    const auto name = config::matches_any(tool_server_options, written)   ? "--bootstrap-server"
                      : config::matches_any(tool_config_options, written) ? "--command-config"
                                                                          : written;
    if (!word->starts_with('-'))
      positionals_.push_back(*word);
    else if (config::matches_any(known.flags, *word))
      given_.emplace(name, "");
    else if (!config::matches_any(std::string{known.options} + " --bootstrap-server --command-config", name))
      throw std::invalid_argument{written + " is not supported"};
    else if (written != *word)
      given_.emplace(name, word->substr(written.size() + 1));
    else if (++word != words.end())
      given_.emplace(name, *word);
    else
      throw std::invalid_argument{written + " needs a value"};
  }
}

std::string tool_call::text(const std::string& name, const std::optional<std::string>& fallback) const {
  if (!has(name) && !fallback)
    throw std::invalid_argument{name + " must be specified"};
  return has(name) ? std::prev(given_.upper_bound(name))->second : fallback.value_or("");
}

std::int64_t tool_call::number(const std::string& name, std::int64_t fallback) const {
  if (!has(name))
    return fallback;
  if (const auto value = strings::to_number<std::int32_t>(text(name)))
    return *value;
  throw std::invalid_argument{name + " must be an integer"};
}

std::map<std::string, std::string> tool_call::pairs(std::string_view names, const char* known) const {
  std::map<std::string, std::string> all;
  for (const auto& [name, pair] : given_) {
    const auto key = pair.substr(0, pair.find('='));
    if (!config::matches_any(names, name))
      continue;
    if (key == pair || !config::matches_any(known, key))
      throw std::invalid_argument{
          (name + ' ').append(key).append(key == pair ? " is not NAME=VALUE" : " is not supported")};
    all[key] = pair.substr(key.size() + 1);
  }
  return all;
}

connection_arguments tool_call::connection() const {
  const auto servers = parse_servers(text("--bootstrap-server"));
  if (!servers)
    throw std::invalid_argument{servers.error().detail};
  return {.servers = *servers, .command_config = text("--command-config", "")};
}

int run_kafka_tool(const std::vector<std::string>& words, const streams& to) {
  if (words.empty()) {
    for (const auto& tool : kafka_tools)
      to.out << tool.name << '\n';
    return exit_done;
  }
  const auto* const tool = std::ranges::find(kafka_tools, words.front(), &kafka_tool::name);
  if (tool == kafka_tools.end())
    return report(to, "there is no tool '" + words.front() + "'; `troupe kafka-tool` lists them");
  const auto done = run_tool(*tool, words, to);
  if (!done)
    to.err << tool->name << ": " << printable(operations::sentence_of(done.error())) << '\n';
  return to.out.flush() && done ? exit_done : exit_failed;
}

} // namespace troupe::command
