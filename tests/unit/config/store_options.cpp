// The options for the object store.
#define CAF_SUITE config_store_options

#include "config/node/broker_settings.hpp"
#include "config/topology.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe::config;

namespace {

struct store_file {
  /// The errors.
  std::string load(const std::string& text, const std::string& source = "node.toml") {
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

  static void check_contains(const std::string& text, const std::string& part) {
    CAF_CHECK_EQUAL(text.find(part) == std::string::npos ? text : part, part);
  }

  const std::string bucket = "object_store = 's3://logs/a'\n";
  topology_request request = with_topic_checks({});
  topology file;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(store_options, store_file)

CAF_TEST(an invalid value is reported at its line) {
  check_contains(load("\nobject_store = 'gs://logs'"), "'object_store' is 'gs://logs' at line 2");
  check_contains(load("object_store = 'file://tmp/a'"), "three slashes");
  check_contains(load(bucket + "object_store_endpoint = 'minio:9000'"), "is 'minio:9000' at line 2");
  check_contains(load(bucket + "\nobject_store_credentials = 'file'"), "is 'file' at line 3");
  check_contains(load(bucket + "object_store_kms_key = 'arn:a'"), "is 'arn:a' at line 2");
  auto said = load("object_store = 's3://key:hunter2@logs'");
  CAF_CHECK(!said.empty() && said.find("hunter2") == std::string::npos);
}

CAF_TEST(options without effect are warned of) {
  CAF_CHECK_EQUAL(load("object_store_region = 'eu-west-1'\nremote_upload_interval_ms = '1s'"), "");
  check_contains(joined(file.warnings), "'object_store_region' has no effect at line 1");
  check_contains(joined(file.warnings), "'remote_upload_interval_ms' has no effect at line 2");
  CAF_CHECK_EQUAL(load("object_store = 'file:///mnt/a'\nobject_store_region = 'eu-west-1'"), "");
  check_contains(joined(file.warnings), "applies to s3://");
  CAF_CHECK_EQUAL(load(bucket + "object_store_region = 'eu-west-1'\nremote_upload_interval_ms = '1s'"), "");
  CAF_CHECK_EQUAL(joined(file.warnings), "");
}

CAF_TEST(a directory must lie outside the data directories) {
  const std::string data = "data_directory = '/data/a'\nextra_data_directories = ['/data/b']\n";
  for (const std::string path : {"/data/a", "/data/a/objects/", "/data/c/../b/objects"})
    check_contains(load(data + "object_store = 'file://" + path + "'"), "inside the data directory /data/");
  CAF_CHECK_EQUAL(load(data + "object_store = 'file:///data/ab'"), "");
}

CAF_TEST(the brokers and controllers of a file have one store) {
  CAF_CHECK_EQUAL(load(bucket + "[[node]]\n[[node]]\nobject_store = 's3://logs/a/'"), "");
  check_contains(load(bucket + "[[node]]\n[[node]]\nobject_store = 's3://logs/b'"), "same 'object_store' at line 4");
  check_contains(load("[[node]]\nroles = 'controller'\n[[node]]\n" + bucket), "same 'object_store' at line 1");
  CAF_CHECK_EQUAL(load("[[node]]\n" + bucket + "[[node]]\nroles = 'worker'"), "");
  request.name = "n2";
  request.changes.settings = {"object_store=s3://logs/a"};
  CAF_CHECK_EQUAL(load("[[node]]\n[[node]]"), "");
}

CAF_TEST(a tiered topic is checked against the nodes of its file) {
  const std::string topic = "[[topic]]\nname = 'a'\nremote.storage.enable = true\n";
  check_contains(load("[[node]]\n" + topic), "set object_store");
  check_contains(load(bucket + topic + "cleanup.policy = 'compact'"), "compacted topic cannot be tiered");
  check_contains(load(bucket + topic + "local.retention.ms = '30d'"), "no more than retention.ms");
  CAF_CHECK_EQUAL(load(bucket + topic + "local.retention.ms = '1d'"), "");
  CAF_CHECK_EQUAL(load(topic), "");
}

CAF_TEST(the keys of Kafka and its plugins are honoured or explained) {
  const std::string enabled = "remote.log.storage.system.enable=true\n";
  const std::string store = "object.store=s3://logs\n";
  check_contains(load("\n" + enabled, "a.properties"), "without an object store at line 2");
  check_contains(load(enabled + "[[node]]\n[[node]]"), "without an object store at line 1");
  CAF_REQUIRE_EQUAL(load(enabled + store + "rsm.config.storage.s3.region=a\nrlmm.config.a=1", "a.properties"), "");
  check_contains(joined(file.ignored), "S3 and directories are built in");
  check_contains(joined(file.ignored), "manifests in the object store");
  CAF_CHECK_EQUAL(troupe::broker_settings_of(file.nodes.at(0)).set.at("remote.log.storage.system.enable"), "true");
  check_contains(load(store + "rsm.config.encryption.enabled=true", "a.properties"), "does not encrypt objects");
  CAF_CHECK_EQUAL(load("remote.log.storage.system.enable=false\nrsm.config.encryption.enabled=true", "a.properties"),
                  "");
  CAF_CHECK_EQUAL(load(store + "remote.upload.interval=5", "a.properties"), "");
  check_contains(joined(file.warnings), "remote_upload_interval_ms");
}

CAF_TEST_FIXTURE_SCOPE_END()
