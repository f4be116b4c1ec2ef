#include "config/node/broker_settings.hpp"

#include "config/node/data_directories.hpp"
#include "config/node/listener.hpp"
#include "config/node/listener_security.hpp"
#include "runtime/metadata/configs/option_tables.hpp"

namespace troupe {

metadata::config_overrides config::listener_configs(const node_options& options) {
  metadata::config_overrides configs{
      {"listeners", ""}, {"advertised.listeners", ""}, {"listener.security.protocol.map", ""}};
  auto add = [&](const std::string& name, const std::string& entry) {
    configs[name] += (configs[name].empty() ? "" : ",") + entry;
  };
  for (const auto& one : effective_listeners(options)) {
    add("listeners", one.name + "://" + to_string(one));
    add("advertised.listeners", one.name + "://"
                                    + written_address(one.advertised_host.empty() ? one.host : one.advertised_host,
                                                      one.advertised_port == 0 ? one.port : one.advertised_port));
    add("listener.security.protocol.map", one.name + ':' + one.protocol);
  }
  return configs;
}

metadata::broker_settings broker_settings_of(const config::node_options& options) {
  const config::node_options defaults;
  metadata::broker_settings settings{config::listener_configs(options), {}};
  for (const auto& option : metadata::broker_options_table()) {
    const auto& source = metadata::source_of(option);
    if (!source.node)
      continue;
    const std::string name{option.is.name};
    auto value = metadata::read_member(source.node->member, options);
    auto by_default = metadata::read_member(source.node->member, defaults);
    auto is_identity = source.access == metadata::config_access::identity;
    if (is_identity || value != by_default)
      settings.set[name] = value;
    if (!is_identity && !option.topic)
      settings.built_in[name] = by_default;
  }
  settings.built_in["native.principal"] = options.native_principal; // for ACLs; it is no config that clients see
  for (auto paths = config::data_directories_of(options); const auto& path : std::span{paths}.subspan(1))
    settings.set["log.dirs"] += "," + path;
  if (!options.rack.empty())
    settings.set["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
  if (!options.object_store.empty())
    settings.set["remote.log.storage.system.enable"] = "true";
  if (!options.is_worker_only()) // Kafka has no such role
    settings.set["process.roles"] =
        options.is_broker() && options.is_controller() ? "broker,controller" : options.roles;
  settings.set.insert(options.broker_configs.begin(), options.broker_configs.end());
  return settings;
}

} // namespace troupe
