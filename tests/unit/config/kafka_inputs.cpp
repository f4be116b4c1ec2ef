// Properties files and environment variables.
#define CAF_SUITE config_kafka_inputs

#include "config/node/environment.hpp"
#include "config/options/effective_options.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe::config;

namespace {

/// A file, the environment and the command line of one start.
struct start_inputs {
  start_inputs() {
    request.host_name = "Kafka-2.example";
    request.selects_node = true;
    request.variables = [this](const std::string& name) {
      return request.environment.contains(name) ? std::optional{request.environment.at(name)} : std::nullopt;
    };
  }

  /// The errors.
  std::string load(const std::string& text, const std::string& source = "server.properties") {
    auto parsed = parse_topology(text, source, request);
    file = parsed.value_or(topology{});
    return parsed ? "" : joined(parsed.error());
  }

  static std::string joined(const mistakes& all) {
    std::string text;
    for (const auto& one : all)
      text += one.message() + '\n';
    return text;
  }

  effective_option effective(const std::string& name) const {
    CAF_REQUIRE(file.find(file.selected) != nullptr);
    for (auto& one : effective_options(file, *file.find(file.selected)))
      if (one.name == name)
        return one;
    return {};
  }

  std::string shown(const std::string& name) const { return effective(name).text; }

  static void check_contains(const std::string& text, const std::string& part) {
    CAF_CHECK_EQUAL(text.find(part) == text.npos ? text : part, part);
  }

  const std::string two_listeners = "listeners=PLAINTEXT://:9092,CONTROLLER://:9093\n";
  topology_request request = with_topic_checks({});
  topology file;
};

using text_cases = std::vector<std::pair<std::string, std::string>>;

} // namespace

CAF_TEST_FIXTURE_SCOPE(kafka_inputs, start_inputs)

CAF_TEST(properties are read as Java reads them) {
  CAF_CHECK_EQUAL(load("\xEF\xBB\xBF! caf\xE9\r\nNum.Partitions : 2\r\nnum.partitions 3 \r\nlog.dirs=\"/data/a#b\"\r\n"
                       "log.cleanup.policy=Compact,\\\r\n  delete\r\ndelete.topic.enable=FALSE\r\nlog.level=WARN"),
                  "");
  for (auto& [name, value] : text_cases{{"num_partitions", "3"},
                                        {"data_directory", "/data/a#b"},
                                        {"log_cleanup_policy", "compact,delete"},
                                        {"delete_topic_enable", "false"},
                                        {"log_level", "warning"}})
    CAF_CHECK_EQUAL(shown(name), value);
  CAF_CHECK_EQUAL(effective("log_cleanup_policy").source, "server.properties:5");
  CAF_CHECK_EQUAL(load(two_listeners + "node.id=4\nlog.dirs=/data", "kafka.conf"), "");
  CAF_CHECK_EQUAL(shown("node_id"), "4");
}

CAF_TEST(an unprotected listener leaves loopback only when that is allowed) {
  CAF_CHECK_EQUAL(load(two_listeners), "");
  CAF_CHECK_EQUAL(shown("listeners"), "PLAINTEXT://127.0.0.1:9092");
  check_contains(joined(file.warnings), "local connections only");
  check_contains(load(two_listeners + "advertised.listeners=PLAINTEXT://b.example:1"), "allow.insecure.listeners=true");
  CAF_CHECK_EQUAL(load(two_listeners + "allow.insecure.listeners=true"), "");
  CAF_CHECK_EQUAL(shown("listeners"), "PLAINTEXT://0.0.0.0:9092");
  CAF_CHECK_EQUAL(shown("advertised_listeners"), "PLAINTEXT://Kafka-2.example:9092");
  CAF_CHECK_EQUAL(shown("peer_listener"), "127.0.0.1:9093");
}

CAF_TEST(bootstrap servers on other loopback addresses are other controllers) {
  auto controller = [&](const std::string& host, const std::string& servers) {
    return load("listeners=PLAINTEXT://localhost:9092,CONTROLLER://" + host
                + ":9093\ncontroller.quorum.bootstrap.servers=" + servers);
  };
  for (const auto* host : {"", "localhost", "127.0.0.1", "127.0.0.2"})
    check_contains(controller(host, "127.0.0.1:9093,127.0.0.2:9093,127.0.0.3:9093"), "other controllers");
  check_contains(controller("127.0.0.2", "localhost:9093"), "other controllers");
  check_contains(controller("127.0.0.1", "127.0.0.2:9093"), "other controllers");
  for (auto& [host, servers] : text_cases{{"", "localhost:9093"},
                                          {"", "127.0.0.2:9093"},
                                          {"127.0.0.1", "localhost:9093"},
                                          {"127.0.0.2", "127.0.0.2:9093"}})
    CAF_CHECK_EQUAL(controller(host, servers), "");
}

CAF_TEST(the default replication factor grows unless it is set or the quorum is in Kafka keys) {
  auto grows = [&](const std::string& text, const std::string& source) {
    CAF_REQUIRE_EQUAL(load(text, source), "");
    return file.nodes.at(0).default_replication_factor_grows;
  };
  CAF_CHECK(grows("peer_listener = '127.0.0.1:9192'", "troupe.toml"));
  CAF_CHECK(grows("[[node]]\nname = 'n1'\n[[node]]\nname = 'n2'", "troupe.toml"));
  CAF_CHECK(!grows("peer_listener = '127.0.0.1:9192'\ndefault_replication_factor = 1", "troupe.toml"));
  CAF_CHECK(!grows(two_listeners + "controller.quorum.voters=1@localhost:9093", "server.properties"));
}

CAF_TEST(security settings carry over) {
  CAF_REQUIRE_EQUAL(
      load("listeners=MY_APPS://:1\nlistener.security.protocol.map=MY_APPS:SSL\nssl.keystore.type=PEM\n"
           "listener.name.my_apps.ssl.keystore.location=k.pem\nlistener.name.my_apps.ssl.client.auth=required\n"
           "ssl.truststore.location=ca.pem\nssl.key.file=-----BEGIN PRIVATE KEY\n"
           "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
      "");
  CAF_CHECK_EQUAL(shown("listeners"), "MY_APPS://0.0.0.0:1");
  CAF_CHECK_EQUAL(file.nodes[0].listeners[0].ssl_certificate_file, "k.pem");
  CAF_CHECK_EQUAL(shown("authorizer_enable"), "true");
  CAF_CHECK_EQUAL(effective("ssl_key_file").value.text(), "(hidden)");
}

CAF_TEST(stores carry over with their passwords) {
  CAF_REQUIRE_EQUAL(load("listeners=SSL://localhost:1\nssl.keystore.type=JKS\nssl.keystore.location=server.jks\n"
                         "ssl.keystore.password=123456\nlistener.name.ssl.ssl.key.password=own"),
                    "");
  CAF_CHECK_EQUAL(file.nodes[0].ssl_keystore_password, "123456");
  CAF_CHECK_EQUAL(file.nodes[0].listeners[0].ssl_key_password, "own");
  CAF_CHECK_EQUAL(effective("ssl_keystore_password").value.text(), "(hidden)");
  auto said = load("ssl_keystore_password = 123456", "node.toml");
  CAF_CHECK(!said.empty() && said.find("123456") == said.npos);
}

CAF_TEST(only the wildcards of Kafka files take IPv6) {
  CAF_REQUIRE_EQUAL(load("listeners=PLAINTEXT://0.0.0.0:1\nadvertised.listeners=PLAINTEXT://a:1\n"
                         "allow.insecure.listeners=true"),
                    "");
  CAF_CHECK(file.nodes[0].wildcards_accept_ipv6);
  CAF_REQUIRE_EQUAL(load("listeners='PLAINTEXT://0.0.0.0:1'\nadvertised.listeners='PLAINTEXT://a:1'\n"
                         "allow_insecure_listeners=true",
                         "node.toml"),
                    "");
  CAF_CHECK(!file.nodes[0].wildcards_accept_ipv6);
}

CAF_TEST(OAuth without an audience is warned of) {
  CAF_CHECK_EQUAL(load("sasl.oauthbearer.jwks.endpoint.url=keys.json\nsasl.oauthbearer.expected.issuer=i"), "");
  check_contains(joined(file.warnings), "without an aud claim");
}

CAF_TEST(the voters make a controller or a joining broker) {
  const std::string quorum = "controller.quorum.voters=2@b:9093, 1@a:9093,3@c:9093\nallow.insecure.listeners=true\n";
  check_contains(load(two_listeners + quorum), "TLS between nodes is not configured");
  request.environment = {{"TROUPE_TLS_DIRECTORY", "tls"}};
  CAF_CHECK_EQUAL(load(two_listeners + quorum + "node.id=hostname\ndefault.replication.factor=3"), "");
  CAF_CHECK_EQUAL(joined(file.warnings), "");
  CAF_CHECK_EQUAL(shown("controller_quorum_voters"), "1@a:9093,2@b:9093,3@c:9093");
  CAF_CHECK_EQUAL(shown("peer_listener"), "0.0.0.0:9093");
  CAF_CHECK_EQUAL(shown("advertised_peer_listener"), "b:9093");
  CAF_CHECK_EQUAL(shown("tls_key_file"), "tls/node-2.key");
  CAF_CHECK_EQUAL(load(quorum + "process.roles=broker\nnode.id=4\nlisteners=PLAINTEXT://d:9092"), "");
  CAF_CHECK_EQUAL(shown("join"), "a:9093,b:9093,c:9093");
  CAF_CHECK_EQUAL(shown("peer_listener"), "d:9192");
}

CAF_TEST(what cannot be honoured safely is refused) {
  for (auto& [text, cause] :
       text_cases{{"zookeeper.connect=localhost:2181", "no ZooKeeper mode"},
                  {"authorizer.class.name=com.example.Own", "plug-ins"},
                  {"create.topic.policy.class.name=a.B", "plug-ins"},
                  {"ssl.keystore.type=PKCS11", "unsupported value"},
                  {"ssl.keystore.key=MIIE", "not PEM text"},
                  {"ssl.enabled.protocols=TLSv1.3", "unsupported value"},
                  {"ssl.clent.auth=required", "did you mean 'ssl_client_auth'"},
                  {"listener.name.other.ssl.client.auth=required", "names no listener"},
                  {"log.cleaner.enable=false", "always compacted"},
                  {"remote.log.storage.system.enable=true", "set object_store"},
                  {"transaction.state.log.min.isr=3", "min.insync.replicas"},
                  {"[[node]]", "invalid property name at line 1"},
                  {"listeners=localhost:9092", "NAME://HOST:PORT"},
                  {"listeners=INNER://:1", "no security protocol"},
                  {"listeners=CONTROLLER://:1", "no listener for clients"},
                  {"advertised.listeners=OTHER://a:1", "unknown listener"},
                  {"controller.quorum.voters=localhost:1", "ID@HOST:PORT"},
                  {"controller.quorum.voters=1@a:1,1@b:1", "repeats"},
                  {"controller.quorum.voters=2@localhost:1", "does not contain this controller"},
                  {"controller.quorum.voters=1@localhost:1\nprocess.roles=broker", "not a controller"},
                  {two_listeners + "controller.quorum.bootstrap.servers=localhost:9093,b:9093", "other controllers"},
                  {two_listeners + "listener.security.protocol.map=CONTROLLER:SSL", "secures the controller listener"},
                  {"advertised.peer.listener=localhost:1", "without 'peer_listener'"},
                  {"memory.bytes=1M", "at least 128MiB"}})
    check_contains(load(text), cause);
  auto said = load("ssl.key.password=hunter2\nsasl.jaas.config=hunter2");
  CAF_CHECK(!said.empty() && said.find("hunter2") == said.npos);
}

CAF_TEST(tuning keys are ignored and unknown ones are warned of) {
  CAF_CHECK_EQUAL(load("num.replica.fetchers=4\nlog.cleaner.enable=true\nnum.partition=3"), "");
  CAF_CHECK_EQUAL(file.ignored.size(), 2U);
  check_contains(joined(file.warnings), "did you mean 'num_partitions'");
}

CAF_TEST(settings that cannot work are warned of) {
  for (auto& [text, cause] : text_cases{{"cache.bytes=2G\nmemory.bytes=1G", "memory budget"},
                                        {"min.insync.replicas=2", "fewer replicas"},
                                        {"", "no properties"},
                                        {"log.retention.ms=168", "only 168ms"},
                                        {"group.share.min.session.timeout.ms=1h", "no group can set"},
                                        {"authorizer.enable=true", "first ACL"},
                                        {"super.users=User:a", "not enforced"},
                                        {"max.connections.per.ip=0", "no client can connect"},
                                        {"default.replication.factor=2", "stop when one is down"},
                                        {"admin.listener=127.0.0.1:9092", "listen twice"},
                                        {"advertised.listeners=PLAINTEXT://a:1", "cannot reach"},
                                        {"controller.quorum.voters=1@a:1", "runs standalone"}}) {
    CAF_CHECK_EQUAL(load(text), "");
    check_contains(joined(file.warnings), cause);
  }
}

CAF_TEST(a broker that refuses the authorizer of the others is warned of) {
  request.selects_node = false;
  CAF_CHECK_EQUAL(load("[[node]]\nauthorizer_enable = true\n[[node]]\n", "cluster.toml"), "");
  CAF_CHECK_EQUAL(joined(file.warnings).find("enforces no ACLs"), std::string::npos);
  CAF_CHECK_EQUAL(load("[[node]]\nauthorizer_enable = true\n[[node]]\nauthorizer_enable = false\n", "cluster.toml"),
                  "");
  check_contains(joined(file.warnings), "broker n2 enforces no ACLs");
}

CAF_TEST(secrets stay out of hints and effective values) {
  CAF_CHECK_EQUAL(load("ssl.key.password = Hunter2", "node.toml").find("Hunter2"), std::string::npos);
  CAF_CHECK_EQUAL(load("sasl.oauthbearer.jwks.endpoint.url=https://u:Hunter2@login.example/a@b\n"
                       "sasl.oauthbearer.expected.issuer=i\nsasl.oauthbearer.expected.audience=a"),
                  "");
  CAF_CHECK_EQUAL(shown("sasl_oauthbearer_jwks_endpoint_url"), "https://(hidden)@login.example/a@b");
  CAF_CHECK_EQUAL(load("schema.registry.url=https://a:b@one,https://a:b@two"), "");
  CAF_CHECK_EQUAL(shown("schema_registry_url"), "https://(hidden)@one,https://(hidden)@two");
}

CAF_TEST(each source overrides the one before) {
  auto retention = [&] {
    CAF_CHECK_EQUAL(load("log.retention.ms=1h"), "");
    return shown("log_retention_ms") + ' ' + effective("log_retention_ms").source;
  };
  request.environment["KAFKA_LOG_RETENTION_HOURS"] = "2";
  CAF_CHECK_EQUAL(retention(), "1h server.properties:1");
  request.environment["TROUPE_KAFKA_VARIABLES"] = "true";
  CAF_CHECK_EQUAL(retention(), "2h KAFKA_LOG_RETENTION_HOURS");
  request.environment["TROUPE_LOG_RETENTION_MS"] = "30min";
  CAF_CHECK_EQUAL(retention(), "30m TROUPE_LOG_RETENTION_MS");
  request.changes.settings = {"log.retention.minutes=5"};
  CAF_CHECK_EQUAL(retention(), "5m --set");
}

CAF_TEST(listeners in either form override each other) {
  auto advertised = [&] {
    CAF_CHECK_EQUAL(load("listen = '0.0.0.0:1,insecure,advertised=a:1'", "node.toml"), "");
    return shown("listeners") + ' ' + shown("advertised_listeners");
  };
  request.environment = {{"TROUPE_KAFKA_VARIABLES", "1"}, {"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://b:2"}};
  CAF_CHECK_EQUAL(advertised(), "PLAINTEXT://0.0.0.0:1 PLAINTEXT://b:2");
  request.environment["KAFKA_CFG_LISTENERS"] = "PLAINTEXT://localhost:3";
  CAF_CHECK_EQUAL(advertised(), "PLAINTEXT://localhost:3 PLAINTEXT://b:2");
  request.changes.listeners = {"plaintext://127.0.0.1:4"};
  CAF_CHECK_EQUAL(advertised(), "PLAINTEXT://127.0.0.1:4 PLAINTEXT://127.0.0.1:4");
  request.changes.settings = {"advertised.listeners=PLAINTEXT://c:5"};
  CAF_CHECK_EQUAL(advertised(), "PLAINTEXT://127.0.0.1:4 PLAINTEXT://127.0.0.1:4");
  check_contains(joined(file.warnings), "--listen overrides");
}

CAF_TEST(unrelated variables are left alone) {
  request.environment = {{"TROUPE_KAFKA_VARIABLES", "true"}, {"TROUPE_NODE_ID", ""}};
  for (const auto* name : {"TROUPE_BIN", "TROUPE_PEER", "TROUPE_SERVER", "TROUPE_TEST_LOG", "TROUPE_BUILD_DIR",
                           "TROUPE_SERVICE_HOST", "TROUPE_PORT", "TROUPE_ADMIN_PORT", "TROUPE_SSL_PORT_9092_TCP_ADDR",
                           "KAFKA_SERVICE_PORT_CLIENTS", "KAFKA_HEAP_OPTS"})
    request.environment[name] = "tcp://10.0.0.1:9092";
  CAF_REQUIRE_EQUAL(load("", ""), "");
  CAF_CHECK(file.nodes[0] == node_options{});
  CAF_CHECK(file.warnings.empty() && file.ignored.empty());
  request.environment = {{"TROUPE_NUM_PARTITION", "3"}, {"TROUPE_RACK", "a"}};
  CAF_CHECK_EQUAL(load("rack = \"zone-${TROUPE_RACK}\"", "node.toml"), "");
  CAF_CHECK_EQUAL(shown("rack"), "zone-a");
  check_contains(joined(file.warnings), "TROUPE_NUM_PARTITION: ignoring the unknown key 'num.partition'; did you mean");
  request.environment = {{"TROUPE_NUM_PARTITIONS", "many"}};
  CAF_CHECK(load("").starts_with("TROUPE_NUM_PARTITIONS: "));
  check_contains(load(""), "; it must be an integer");
  auto escaped = read_environment({{"TROUPE_A_B__C___D", "1"}});
  CAF_CHECK_EQUAL(escaped->troupe.at(0).name, "a.b_c-d");
}

CAF_TEST(the host name or a variable selects a node) {
  const std::string nodes =
      "tls_directory = 't'\n[[node]]\ncount = 3\nid = 0\nname = 'kafka-'\nadvertised_peer_listener = '{name}.net:1'";
  CAF_CHECK_EQUAL(load(nodes, "c.toml"), "");
  CAF_CHECK_EQUAL(file.selected, "kafka-2");
  CAF_CHECK_EQUAL(shown("controller_quorum_voters"), "0@kafka-0.net:1,1@kafka-1.net:1,2@kafka-2.net:1");
  CAF_CHECK_EQUAL(effective("default_replication_factor").source, "derived");
  for (auto& [name, value] : text_cases{{"TROUPE_NAME", "kafka-1"}, {"TROUPE_NODE_ID", "1"}}) {
    request.environment = {{name, value}};
    CAF_CHECK_EQUAL(load(nodes, "c.toml"), "");
    CAF_CHECK_EQUAL(file.selected, "kafka-1");
    request.environment = {{name, "9"}};
    check_contains(load(nodes, "c.toml"), "9");
  }
  request.host_name = "laptop.floor3";
  check_contains(load("node.id=hostname"), "gives no node id");
}

CAF_TEST(a tilde is the home directory) {
  check_contains(load("log.dirs=~/d"), "HOME is not set");
  request.environment = {{"HOME", "/home/u"}};
  CAF_CHECK_EQUAL(load("log.dirs=~/d\nfile.directories=a,~/b\naudit.log.file=~/c"), "");
  CAF_CHECK_EQUAL(shown("data_directory") + ' ' + shown("file_directories") + ' ' + shown("audit_log_file"),
                  "/home/u/d a,/home/u/b /home/u/c");
}

CAF_TEST_FIXTURE_SCOPE_END()
