#include "config/kafka/kafka_keys.hpp"

#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"

namespace troupe::config {

namespace {

constexpr kafka_key_rule key_rules[] = {
    {"zookeeper.connect", "", "there is no ZooKeeper mode; list the controllers in controller.quorum.voters"},
    {"bootstrap.servers", "", "it belongs to a client's configuration"},
    {"config.providers", "", "there are no config providers; pass such values in TROUPE_* variables"},
    {"*.policy.class.name client.quota.callback.class", "", "Java plug-ins cannot run; use ACLs and quotas"},
    {"principal.builder.class", "*.defaultkafkaprincipalbuilder",
     "principals are named by SASL or by ssl.principal.mapping.rules"},
    {"replica.selector.class", "*.rackawarereplicaselector *.leaderselector",
     "consumers with client.rack always fetch from the nearest replica"},
    {"remote.log.storage.system.enable", "true false", "object_store turns tiered storage on; true requires it"},
    {"remote.storage.enable log.remote.storage.enable", "*", "set remote.storage.enable on each topic"},
    {"rsm.config.encryption.*", "*",
     "objects are not encrypted before their upload, so true is refused with object_store; see "
     "object_store_encryption"},
    {"remote.log.storage.manager.* rsm.*", "*",
     "S3 and directories are built in; set object_store and the object_store_* options"},
    {"remote.log.metadata.* rlmm.*", "*", "the metadata log and manifests in the object store track tiered records"},
    {"remote.log.*.max.bytes.per.second", "*", "uploads and downloads have no rate limit; use client quotas"},
    {"remote.log.* remote.fetch.* remote.list.*", "*",
     "it tunes Kafka's remote log manager; see remote_upload_interval_ms and object_store_timeout_ms"},
    {"group.share.dlq.manager.class.name", "*.defaultsharegroupdlqmanager", "dead letters are built in"},
    {"internal.metadata.*", "*", "it is for Kafka's own tests"},
    {"group.streams.assignors", "sticky *.stickytaskassignor", "sticky is the only task assignor"},
    {"group.streams.topology.description.plugin.class", "", "Java plug-ins cannot run"},
    {"group.streams.*.warmup.replicas group.streams.*task.offset.interval.ms group.streams.acceptable.recovery.lag",
     "*", "there are no warm-up tasks"},
    {"log.cleaner.enable", "true", "topics with cleanup.policy=compact are always compacted"},
    {"transaction.two.phase.commit.enable", "false", "there is no two-phase commit"},
    {"transaction.state.log.min.isr share.coordinator.state.topic.min.isr", "1 2",
     "internal topics follow min.insync.replicas, by default a majority"},
    {"delegation.token.secret.key delegation.token.master.key", "", "there are no delegation tokens"},
    {"*ssl.keystore.type *ssl.truststore.type", "pem pkcs12 jks", "PEM, PKCS #12 and JKS are recognized by content"},
    {"*.oauthbearer.sasl.server.callback.handler.class", "*.oauthbearervalidatorcallbackhandler",
     "tokens are always validated against sasl.oauthbearer.jwks.endpoint.url"},
    {"sasl.oauthbearer.jwt.validator.class", "*.defaultjwtvalidator *.brokerjwtvalidator",
     "Java plug-ins cannot run; token validation is built in"},
    {"sasl.oauthbearer.allow.unverified.*", "false",
     "tokens are always checked against sasl.oauthbearer.expected.issuer and sasl.oauthbearer.expected.audience"},
    {"*.oauthbearer.sasl.jaas.config", "*.oauthbearerloginmodule*", "the sasl.oauthbearer.* keys configure OAuth"},
    {"*ssl.enabled.protocols", "*tlsv1.2*", "listeners accept TLS 1.2 and 1.3"},
    {"*.scram-sha-*.sasl.jaas.config sasl.mechanism.inter.broker.protocol sasl.mechanism.controller.protocol "
     "security.inter.broker.protocol *ssl.endpoint.identification.algorithm ssl.protocol sasl.login.*",
     "*", "nodes use their peer listeners, with mutual TLS beyond loopback"},
    {"*sasl.jaas.config", "",
     "only user_NAME entries of PlainLoginModule are read; create other users with bootstrap_user and `troupe user "
     "create`"},
    {"sasl.kerberos.* delegation.token.* zookeeper.* config.providers.* password.encoder.*", "*",
     "it tunes a feature that Troupe does not have"},
    {"ssl.*manager.algorithm ssl.secure.random.implementation ssl.allow.*.changes sasl.oauthbearer.assertion.* "
     "sasl.oauthbearer.jwt.retriever.class sasl.oauthbearer.scope.claim.name "
     "sasl.oauthbearer.jwks.endpoint.retry.*",
     "*", "it tunes Java's security libraries"},
    {"listener.name.*", "", "only the key store, the trust store and ssl.client.auth can be set per listener"},
    {"ssl.* sasl.* security.* authorizer.* super.*", "",
     "ignoring a security setting could expose data; `troupe config list` shows the supported ones"},
    {"background.threads num.re*.threads* num.replica.fetchers queued.max.* socket.*.buffer.bytes "
     "socket.listen.backlog.size socket.connection.setup.* *.purgatory.purge.interval.requests *.load.buffer.size "
     "log.cleaner.io.buffer.* log.cleaner.backoff.ms log.flush.*.interval.ms log.initial.task.delay.ms "
     "log.dir.failure.timeout.ms replica.fetch.* replica.socket.* replica.high.watermark.* follower.fetch.* "
     "request.timeout.ms max.request.partition.size.limit",
     "*", "it tunes the JVM broker's threads, buffers or timers"},
    {"metric.reporters metrics.*sample* metrics.recording.level kafka.metrics.* auto.include.jmx.reporter log4j.*", "*",
     "metrics are served at /metrics, and log_level controls the log"},
    {"metadata.log.dir", "*", "the metadata log is in the first data directory"},
    {"cluster.id inter.broker.protocol.version log.message.format.version log.message.downconversion.enable "
     "unstable.*.enable broker.id.generation.enable reserved.broker.max.id",
     "*", "a cluster formats its own storage and negotiates its versions"},
    {"controller.quorum.*.ms controller.quorum.*.bytes controller.quorum.auto.join.enable controller.socket.* "
     "controller.performance.* metadata.log.* metadata.max.* controlled.shutdown.* leader.imbalance.* "
     "unclean.leader.election.interval.ms initial.broker.registration.timeout.ms server.max.startup.time.ms "
     "early.start.listeners *quota.window.*",
     "*", "elections, snapshots and quota windows are not configurable"},
    {"group.coordinator.* share.coordinator.* group.share.enable group.share.assignors group.share.persister.* "
     "group.*.assignment.interval.ms group.*.assignor.offload.enable group.*.initialize.retry.interval.ms "
     "group.consumer.regex.* offsets.commit.* offsets.topic.compression.codec "
     "offsets.topic.segment.bytes transaction.state.log.segment.bytes transaction.*.cleanup.interval.ms "
     "transaction.partition.verification.enable add.partitions.to.txn.* producer.id.expiration.check.interval.ms "
     "telemetry.max.bytes",
     "*", "it tunes the internals of Kafka's coordinators"},
};

} // namespace

bool kafka_key_rule::ignores(std::string_view value) const {
  return value.empty() || matches_any(ignored_values, strings::lower(value));
}

std::span<const kafka_key_rule> kafka_key_rules() noexcept { return key_rules; }

const kafka_key_rule* find_kafka_key_rule(const std::string& key) {
  for (const auto& rule : key_rules)
    if (matches_any(rule.keys, key))
      return &rule;
  return nullptr;
}

} // namespace troupe::config
