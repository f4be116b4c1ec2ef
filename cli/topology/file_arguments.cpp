#include "cli/topology/file_arguments.hpp"

#include "cli/config/cluster_file.hpp"
#include "cli/config/container.hpp"
#include "config/node/listener.hpp"

#include <filesystem>

namespace troupe::command {

void add_overlay_option(CLI::App& app, config::topology_request& request) {
  auto add = [&request](const std::vector<std::string>& paths) {
    for (auto& path : paths)
      request.overlays.push_back({path});
  };
  app.add_option_function<std::vector<std::string>>(
         "--overlay", add, "A file whose values override or extend those of FILE; may be repeated")
      ->type_name("FILE")
      ->allow_extra_args(false);
}

void add_node_options(CLI::App& app, std::string& file, config::topology_request& request) {
  file = image_config_file();
  app.add_option("FILE,--config", file, "A TOML configuration file, or Kafka's server.properties");
  app.add_option("--name", request.name,
                 "The node to run, if the file defines several; by default the one named like this host")
      ->type_name("NAME");
  add_overlay_option(app, request);
  auto& changes = request.changes;
  app.add_option("--data", changes.data_directory, "The data directory")->type_name("DIR");
  app.add_option("--listen", changes.listeners,
                 "Kafka listener, replacing those in the file; may be repeated. For a non-loopback address: "
                 "HOST:PORT,insecure")
      ->type_name("HOST:PORT[,insecure][,advertised=HOST:PORT]")
      ->allow_extra_args(false);
  app.add_option("--set,--override", changes.settings, "Set one option of the node; may be repeated")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
}

connection_arguments connection_to(const std::vector<config::node_options>& nodes, const std::string& path) {
  connection_arguments connection;
  for (auto& node : nodes) {
    auto listener = std::ranges::find_if(node.listeners, [](auto& one) { return one.port != 0; });
    if (listener != node.listeners.end() && !config::is_unspecified(listener->host))
      connection.servers.push_back(client_address(node)->to_string());
    else if (listener != node.listeners.end())
      connection.servers.push_back(config::written_address(
          listener->advertised_host, listener->advertised_port != 0 ? listener->advertised_port : listener->port));
    if (connection.command_config.empty() && !node.client_properties_file.empty())
      connection.command_config = std::filesystem::path{path}.parent_path() / node.client_properties_file;
  }
  return connection;
}

} // namespace troupe::command
