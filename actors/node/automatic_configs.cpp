// The broker configs whose value depends on the machine or the cluster, as DescribeConfigs reports them.
#include "actors/node/node_listeners.hpp"
#include "actors/node/node_memory.hpp"
#include "actors/node/node_system.hpp"
#include "actors/node/node_wiring.hpp"
#include "runtime/metadata/partition_queries.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <algorithm>

namespace troupe {

namespace {

metadata::config_overrides with_cluster_configs(metadata::config_overrides configs, const config::node_options& options,
                                                const metadata::metadata_image& image) {
  const auto brokers = static_cast<std::int32_t>(metadata::undrained_broker_count(image));
  const auto configured = options.default_replication_factor;
  const auto factor =
      std::clamp(brokers, options.joins() ? 1 : configured,
                 std::max(configured, options.default_replication_factor_grows ? config::replicas_by_default : 1));
  configs["default.replication.factor"] = std::to_string(factor);
  if (options.min_insync_replicas == 0) // a majority: every topic gets at least that of one replica
    configs["min.insync.replicas"] = "1";
  auto add_topic = [&](const std::string& prefix, std::string_view name, std::int32_t replicas, bool is_set) {
    if (const auto* topic = image.find_topic(name)) {
      configs[prefix + ".num.partitions"] = std::to_string(topic->partitions.size());
      replicas = topic->partitions.front().replication_factor();
    } else if (!is_set && replicas == config::replicas_by_default) {
      replicas = std::clamp(brokers, 1, replicas);
    }
    configs[prefix + ".replication.factor"] = std::to_string(replicas);
  };
  add_topic("offsets.topic", metadata::offsets_topic_name, options.offsets_topic_replication_factor,
            options.offsets_topic_replication_factor_is_set);
  add_topic("transaction.state.log", metadata::transaction_topic_name, options.transaction_state_log_replication_factor,
            options.transaction_state_log_replication_factor_is_set);
  return configs;
}

} // namespace

void add_automatic_configs(const node_parts& parts, kafka::session_options& to) {
  const auto& plan = parts.ports.pools->plan;
  const auto connections = static_cast<std::size_t>(parts.options.connections_max);
  const metadata::config_overrides from_machine{
      {"cache.bytes", std::to_string(plan.cache_bytes)},
      {"log.cleaner.dedupe.buffer.size", std::to_string(plan.cleaner_bytes)},
      {"max.connections", std::to_string(std::min(connections, parts.ports.descriptors.client_connections))},
      {"memory.bytes", std::to_string(plan.budget_bytes)},
      {"num.io.threads", std::to_string(worker_threads_for(parts.options.num_io_threads))},
      {"num.network.threads", std::to_string(client_threads_of(parts.options).network)}};
  to.automatic_configs = [from_machine, options = parts.options](const metadata::metadata_image& image) {
    return with_cluster_configs(from_machine, options, image);
  };
}

} // namespace troupe
