// The options of commands that read the object store themselves.
#pragma once

#include "actors/operations/tier/cluster_store.hpp"
#include "cli/common/arguments.hpp"

namespace troupe::command {

struct store_arguments {
  objects::store_settings given{
      .url = {}, .addressing = {}, .credentials = {}, .encryption = {}}; ///< empty members: not given
  std::string config_file{};
  std::string cluster{};

  void add_to(CLI::App& app);
};

struct store_choice {
  objects::store_settings settings;
  std::vector<std::string> servers{}; ///< the brokers of the --config file
  std::string command_config{};       ///< its client_properties_file, if this user can read that
};

/// The flags, before the file, before the defaults. Reports what is wrong with them.
std::optional<store_choice> choose_store(const streams& to, const store_arguments& arguments);

/// `given`, or else the brokers and the login of the --config file.
connection_arguments connection_for(const store_choice& chosen, connection_arguments given);

/// Opens the store, and connects to the brokers of the --config file unless `connection` names others.
int with_store_and_client(const streams& to, const store_arguments& store, connection_arguments connection,
                          const std::function<int(const operations::opened_store&, admin_client&)>& run);

} // namespace troupe::command
