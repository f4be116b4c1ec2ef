// Applies the dynamic broker configs for threads, connections, the log cleaner and logging to a running broker.
#pragma once

#include "actors/kafka/server/client_network.hpp"
#include "actors/kafka/server/connection_limits.hpp"
#include "actors/storage/log_cleaner.hpp"
#include "runtime/metadata/image.hpp"
#include <troupe/node_options.hpp>

namespace troupe {

/// Used by the broker actor alone; the limits that it hands out are thread-safe.
class dynamic_configs {
public:
  dynamic_configs(caf::actor_system& system, const config::node_options& options)
      : dynamic_configs(system, options, std::make_shared<kafka::connection_limits>()) {}
  dynamic_configs(caf::actor_system& system, const config::node_options& options,
                  std::shared_ptr<kafka::connection_limits> limits);

  /// Cheap if no broker config has changed. `network` is null without listeners.
  void apply(const metadata::metadata_image& image, kafka::client_network* network);

  const std::shared_ptr<kafka::connection_limits> connections;
  const std::shared_ptr<cleaner_limits> cleaner = std::make_shared<cleaner_limits>();

private:
  void publish_limits();
  void resize_threads(const config::node_options& before, kafka::client_network* network);

  caf::actor_system& system_;
  const config::node_options configured_;
  config::node_options current_;
  metadata::config_overrides of_this_broker_;
  metadata::config_overrides of_all_brokers_;
};

/// For controller_config::check_broker_config.
error check_dynamic_config(const std::string& key, const std::string& value);

} // namespace troupe
