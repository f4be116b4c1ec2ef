// What `troupe group` can do, one function for each of its subcommands. All give an exit code.
#pragma once

#include "cli/common/arguments.hpp"

#include <string>
#include <vector>

namespace troupe::command {

/// What the subcommands of `troupe group` can be told; each looks at its own part.
struct group_arguments {
  connection_arguments connection;
  std::vector<std::string> groups;
  std::vector<std::string> topics;           // --topic, empty: all that the group has read
  std::vector<std::int32_t> only_partitions; // --partition, empty: all
  std::string where;                         // --to
  bool only_shows = false;                   // --dry-run
  bool is_json = false;
  bool is_detailed = false;
  bool is_queue = false;
  std::vector<std::string> settings; // --config
  std::vector<std::string> resets;
};

/// Errors: not_found; group_not_empty.
result<admin_client::group_info> check_without_members(admin_client& client, const std::string& group);
/// One row for each group, with its members and total lag.
int summarize_groups(const std::vector<admin_client::group_listing>& groups, const streams& to, admin_client& client);

int show_groups(const group_arguments& arguments, const streams& to, admin_client& client);
int describe_groups(const group_arguments& arguments, const streams& to, admin_client& client);
int delete_groups(const group_arguments& arguments, const streams& to, admin_client& client);
int configure_group(const group_arguments& arguments, const streams& to, admin_client& client);
int delete_offsets(const group_arguments& arguments, const streams& to, admin_client& client);
int reset_offsets(const group_arguments& arguments, const streams& to, admin_client& client);

} // namespace troupe::command
