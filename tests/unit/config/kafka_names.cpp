// Files and settings as a Kafka operator types them.
#define CAF_SUITE config_kafka_names

#include "config/kafka/kafka_names.hpp"
#include "config/topology.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe::config;

namespace {

checked<topology> read_typed(std::string_view text, std::vector<std::string> settings) {
  topology_request request;
  request.changes.settings = std::move(settings);
  request.read_topic_option = [](std::string_view name, std::string_view value) -> std::expected<std::string, refusal> {
    if (name == "replicas" || name == "num.partitions")
      return std::unexpected(refusal{"unknown", {}});
    return std::string{value};
  };
  return parse_topology(text, "node.toml", request);
}

topology accepted(std::string_view text, std::vector<std::string> settings = {}) {
  auto parsed = read_typed(text, std::move(settings));
  if (!parsed)
    CAF_FAIL(parsed.error().front().message());
  return *parsed;
}

node_options first_node(std::string_view text, std::vector<std::string> settings = {}) {
  return accepted(text, std::move(settings)).nodes.front();
}

/// The hints of all errors, separated by bars.
std::string hints_for(std::string_view text, std::vector<std::string> settings = {}) {
  std::string all;
  if (auto parsed = read_typed(text, std::move(settings)); !parsed)
    for (auto& wrong : parsed.error())
      all.append(all.empty() ? "" : " | ").append(wrong.hint);
  return all;
}

using config_pairs = std::vector<std::pair<std::string, std::string>>;

} // namespace

CAF_TEST(a time keeps its unit in every spelling and place) {
  for (const std::string key : {"log.retention.hours", "\"log.retention.hours\"", "log_retention_hours"})
    for (const auto& text : {key + " = 2", "[[node]]\n" + key + " = 2", key + " = 2\n[[node]]"})
      CAF_CHECK_EQUAL(first_node(text).log_retention_ms, 7'200'000);
  CAF_CHECK_EQUAL(first_node("", {"log.retention.hours=2"}).log_retention_ms, 7'200'000);
  CAF_CHECK_EQUAL(first_node("log_retention_minutes = 10").log_retention_ms, 600'000);
  CAF_CHECK_EQUAL(first_node("log.retention.hours = -1").log_retention_ms, -1);
  CAF_CHECK_EQUAL(first_node("log.roll.hours = 1").log_roll_ms, 3'600'000);
  CAF_CHECK_EQUAL(first_node("log.roll.jitter.hours = 1").log_roll_jitter_ms, 3'600'000);
  CAF_CHECK(first_node("log_roll_hours = 1").broker_configs == (config_pairs{{"log.roll.hours", "1"}}));
}

CAF_TEST(every numeric option can be written with dots) {
  for (const auto& row : node_option_table()) {
    auto value = " = " + std::to_string(row.most);
    if (auto expected = read_typed(std::string{row.name} + value, {}))
      CAF_CHECK(first_node(with_dots(row.name) + value) == expected->nodes.front());
  }
}

CAF_TEST(the finer unit wins in any order) {
  CAF_CHECK_EQUAL(first_node("log.retention.minutes = 1\nlog_retention_hours = 1").log_retention_ms, 60'000);
  CAF_CHECK_EQUAL(first_node("log.retention.hours = 1\nlog.retention.ms = -1").log_retention_ms, -1);
  CAF_CHECK_EQUAL(first_node("", {"log.retention.ms=5", "log.retention.minutes=1"}).log_retention_ms, 5);
}

CAF_TEST(a node and the command line override the file in any unit) {
  auto cluster = accepted("log.retention.ms = 5\n[[node]]\nlog.retention.hours = 1\n[[node]]");
  CAF_CHECK_EQUAL(cluster.nodes[0].log_retention_ms, 3'600'000);
  CAF_CHECK_EQUAL(cluster.nodes[1].log_retention_ms, 5);
  CAF_CHECK_EQUAL(first_node("log.retention.ms = 5", {"log.retention.hours=1"}).log_retention_ms, 3'600'000);
}

CAF_TEST(renamed options are accepted) {
  auto node = first_node("node.id = 7\nbroker.id = 7\nbroker.rack = 'r'\nlog.dirs = '/a'\nlog.dir = '/b'\n"
                         "max.connections = 9\nprocess.roles = ['broker', 'controller']");
  CAF_CHECK_EQUAL(node.node_id, 7);
  CAF_CHECK_EQUAL(node.rack, "r");
  CAF_CHECK_EQUAL(node.data_directory, "/a");
  CAF_CHECK_EQUAL(node.connections_max, 9);
  CAF_CHECK_EQUAL(first_node("[[node]]\nnode.id = 4").node_id, 4);
  CAF_CHECK(first_node("offsets.topic.replication.factor = 3\n[[node]]").offsets_topic_replication_factor_is_set);
}

CAF_TEST(log dirs lists several data directories) {
  for (const auto* text : {"log.dirs = '/a, /b,/c'", "log.dirs = ['/a', '/b', '/c']\nlog.dir = '/d'",
                           "extra_data_directories = '/b,/c'\nlog.dirs = '/a'", "[[node]]\nlog.dirs = '/a,/b,/c'"}) {
    CAF_CHECK_EQUAL(first_node(text).data_directory, "/a");
    CAF_CHECK_EQUAL(first_node(text).extra_data_directories, "/b,/c");
  }
  CAF_CHECK_EQUAL(first_node("log.dirs = '/a,/b'", {"log.dirs=/c"}).extra_data_directories, "");
  CAF_CHECK_EQUAL(first_node("data_directory = '/a,b'").data_directory, "/a,b");
  CAF_CHECK_EQUAL(first_node("log.dirs = '/a,/b'\n[[node]]\n[[node]]").extra_data_directories, "/b/n1");
  CAF_CHECK_EQUAL(hints_for("[[node]]\nlog.dirs = '/a,/b'\n[[node]]\nlog.dirs = '/c,/b'"),
                  "node 'n1' at line 1 has that directory; give one of them another");
}

CAF_TEST(bad and contradictory values are refused) {
  for (const std::string value : {"0", "'7d'", "true", "2147483648"})
    CAF_CHECK_EQUAL(hints_for("log.retention.hours = " + value),
                    "it must be a whole number of hours from 1 to 2147483647, or -1 for no limit");
  CAF_CHECK_EQUAL(hints_for("log.dirs = '/a,/a/b'"), "list one directory for each disk");
  CAF_CHECK_EQUAL(hints_for("log.roll.ms = 1\nlog_roll_ms = 2"), "line 1 gives it another value under another name");
  CAF_CHECK_EQUAL(hints_for("[[node]]\nid = 1\nnode.id = 2"), "remove this one or 'id'");
}

CAF_TEST(topic options and their defaults take underscores and lists and fractions) {
  auto file = accepted("log_cleanup_policy = ['compact', 'delete']\n[[topic]]\nname = 'a'\nreplication.factor = 1\n"
                       "cleanup.policy = []\nmin_cleanable_dirty_ratio = 0.1");
  CAF_CHECK(file.nodes[0].broker_configs == (config_pairs{{"log.cleanup.policy", "compact,delete"}}));
  CAF_CHECK(file.topics.at(0).options == (config_pairs{{"cleanup.policy", ""}, {"min.cleanable.dirty.ratio", "0.1"}}));
}

CAF_TEST(following a hint keeps the meaning of the value) {
  CAF_CHECK_EQUAL(hints_for("log.retention.days = 7"), "did you mean 'log_retention_ms=604800000'?");
  CAF_CHECK_EQUAL(hints_for("", {"log_retention_gb=2"}), "did you mean 'log_retention_bytes=2000000000'?");
  CAF_CHECK_EQUAL(hints_for("retention.hours = 7"), "did you mean 'log_retention_hours'?");
  CAF_CHECK_EQUAL(hints_for("offsets_retention_ms = 120000"), "did you mean 'offsets_retention_minutes=2'?");
  CAF_CHECK_EQUAL(hints_for("log_retention = 7"), "did you mean 'log_retention_ms'? Its value is in milliseconds");
  CAF_CHECK_EQUAL(hints_for("log.remote.retention.ms = 7"), "`troupe config list` lists all of them");
}

CAF_TEST(common slips name their fix) {
  CAF_CHECK_EQUAL(hints_for("log_retention_ms = 7d # a week"), "write log_retention_ms = \"7d\"");
  CAF_CHECK_EQUAL(hints_for("delete_topic_enable = False"), "write delete_topic_enable = false");
  CAF_CHECK(hints_for("data_directory = '~alice/troupe'").starts_with("write the full path"));
  CAF_CHECK_EQUAL(hints_for("[[topic]]\nname = 'a'\nreplicas = 1\nnum.partitions = 1"),
                  "did you mean 'replication_factor'? | did you mean 'partitions'?");
  CAF_CHECK_EQUAL(hints_for("[[node]]\nhost = 'localhost:1'"),
                  "write host = \"localhost\" and listen = \"localhost:1\"");
  CAF_CHECK_EQUAL(hints_for("[[listeners]]\nhost = '[::1]:1'"), "write host = \"::1\" and set 'port'");
  CAF_CHECK_EQUAL(hints_for("listen = '127.0.0.1:1'\n[[node]]"), "write it under a [[node]]");
  CAF_CHECK_EQUAL(hints_for(std::string{"\xFF\xFEn\0", 4}), "it contains a NUL byte, as UTF-16 does; save it as UTF-8");
  auto from_windows = first_node("\xEF\xBB\xBFlisten = '127.0.0.1:30092'\r\n");
  CAF_CHECK_EQUAL(from_windows.listeners.at(0).port, 30092);
}

CAF_TEST(more replicas than brokers is a warning) {
  auto alone = accepted("default_replication_factor = 3");
  CAF_CHECK_EQUAL(alone.warnings.at(0).what, "'default_replication_factor' is 3 with only 1 broker");
  CAF_CHECK_EQUAL(accepted("offsets_topic_replication_factor = 3\n[[node]]\n[[node]]").warnings.size(), 1U);
}

CAF_TEST(a properties file named as TOML is recognised) {
  CAF_CHECK_EQUAL(hints_for("# Kafka\nlisteners=PLAINTEXT://localhost:1\nlog.dirs=./logs\r\nlog.retention.hours=168\n"
                            "background.threads=8\n"),
                  "give it the extension .properties");
}

CAF_TEST(allowed hosts are a list or a text) {
  CAF_CHECK_EQUAL(first_node("admin_allowed_hosts = ['A.example', 'b']").admin_allowed_hosts, "a.example,b");
  CAF_CHECK_EQUAL(first_node("", {"admin_allowed_hosts=a, *,"}).admin_allowed_hosts, "a,*");
  for (const std::string host : {"a:9644", "http://a", "*.example"})
    CAF_CHECK(hints_for("", {"admin_allowed_hosts=" + host}).starts_with("write whole host names"));
}
