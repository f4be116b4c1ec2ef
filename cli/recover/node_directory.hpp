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
  bool assumes_no_quorum = false;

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

/// Without `active`, the cluster is known to have no quorum only as far as both lists are empty.
struct quorum_search {
  std::optional<active_quorum> active{};
  std::vector<std::string> unknown{};     ///< for each node that runs but could not be asked, the cause
  std::vector<std::string> unreachable{}; ///< the addresses that accept no connection
  bool has_response = false;              ///< of any broker

  /// For a step that would harm a working quorum. Reports what is not known, and returns whether the step may go on.
  bool rules_out_quorum(const directory_arguments& arguments, const streams& to) const;
};

/// Asks the file's brokers.
quorum_search search_quorum(const config::topology& file, const std::string& path);
/// Dedicated controllers have no Kafka listener. If a majority of them runs and no broker responds, they are `unknown`.
void add_running_controllers(const config::topology& file, quorum_search& search);

} // namespace troupe::command
