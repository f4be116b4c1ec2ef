// What `troupe recover` and `troupe bootstrap` share: both change the data directory of one node of a file.
#pragma once

#include "cli/common/arguments.hpp"
#include "config/topology.hpp"

#include <troupe/admin.hpp>

namespace troupe::command {

struct directory_arguments {
  std::string file;
  config::topology_request request;
  bool is_confirmed = false;
  bool is_dry_run = false;
  bool is_json = false;

  void add_to(CLI::App& app);
  /// With --yes, or if the user types yes, and never in a dry run. Otherwise reports that nothing was changed.
  bool confirm(const streams& to, const std::string& prompt) const;
};

/// Files that another user creates would be unwritable for the node. A missing directory counts as its parent.
result<void> check_directory_owner(const std::string& directory);

struct active_quorum {
  std::int32_t controller = -1;
  std::string cluster_id; ///< empty: not known
  std::optional<std::vector<admin_client::topic_info>> topics{};
};

/// What the file's brokers report; nothing if none names an active controller within two seconds.
std::optional<active_quorum> find_active_quorum(const config::topology& file, const std::string& path);

} // namespace troupe::command
