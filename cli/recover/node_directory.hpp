// What `troupe recover` and `troupe bootstrap` share: both change the data directory of one node of a file.
#pragma once

#include "cli/common/arguments.hpp"
#include "config/topology.hpp"

namespace troupe::command {

struct directory_arguments {
  std::string file;
  config::topology_request request;
  bool is_confirmed = false;
  bool is_json = false;

  void add_to(CLI::App& app);
  /// With --yes, or if the user types yes. Otherwise reports that nothing was changed.
  bool confirm(const streams& to, const std::string& prompt) const;
};

/// Files that another user creates would be unwritable for the node. A missing directory counts as its parent.
result<void> check_directory_owner(const std::string& directory);

/// The active controller that the file's brokers report; nothing if none does within two seconds.
std::optional<std::int32_t> find_active_controller(const config::topology& file, const std::string& path);

} // namespace troupe::command
