// What `troupe group` can do, one function for each of its subcommands. All give an exit code.
#pragma once

#include "actors/admin_client/start_point.hpp"
#include "cli/common/arguments.hpp"
#include "cli/topic/discard_prompt.hpp"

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
  std::optional<std::int64_t> shift;
  std::string model_group; // --to-group
  std::string file;        // --to-file
  bool is_confirmed = false;

  discard_prompt prompt() const { return {is_confirmed, only_shows, is_json}; }
};

/// One row for each group, with its members and total lag.
int summarize_groups(const std::vector<admin_client::group_listing>& groups, const streams& to, admin_client& client,
                     bool is_json = false);

int show_group_offsets(const group_arguments& arguments, const streams& to, admin_client& client);
int show_groups(const group_arguments& arguments, const streams& to, admin_client& client);
int describe_groups(const group_arguments& arguments, const streams& to, admin_client& client);
int delete_groups(const group_arguments& arguments, const streams& to, admin_client& client);
int configure_group(const group_arguments& arguments, const streams& to, admin_client& client);
int delete_offsets(const group_arguments& arguments, const streams& to, admin_client& client);
int reset_offsets(const group_arguments& arguments, const streams& to, admin_client& client);

} // namespace troupe::command
