// The subcommands of `troupe link`, and what they share.
#pragma once

#include "actors/operations/link/link_poller.hpp"
#include "cli/common/client_command.hpp"

namespace troupe::command {

struct link_arguments {
  connection_arguments connection{};
  std::string name{};
  std::vector<std::function<void(wire::link_settings_fields&)>> edits{}; ///< one for each setting that was given
  std::vector<std::string> topics{};                                     ///< patterns; empty: the whole link
  std::vector<std::string> groups{};
  std::string export_directory{};
  std::int64_t give_up_ms = 60'000;
  bool is_json = false;
  bool only_shows = false;
  bool is_confirmed = false;
  bool waits = false;
  bool deletes_mirrors = false;
  bool shows_progress = false;

  operations::link_selection link() const { return {name, topics}; }
  /// The given settings on top of `base`, or of the defaults.
  wire::link_settings_fields settings(wire::link_settings_fields base = {.topics = {".*"}, .groups = {".*"}}) const;
};

/// The options of create and alter.
void add_link_settings_options(CLI::App& app, link_arguments& arguments);
/// --topics, to choose among a link's topics.
void add_link_topics_option(CLI::App& app, link_arguments& arguments);

/// `properties_file` is a path on this machine, or empty. The timeouts are those of `destination`.
result<std::unique_ptr<session>> open_source(const connection_arguments& destination, const std::string& servers,
                                             const std::string& properties_file);

int create_link(const link_arguments& arguments, const streams& to, admin_client& admin);
int reconfigure_link(const link_arguments& arguments, const streams& to, admin_client& admin);
int pause_link(const link_arguments& arguments, const streams& to, admin_client& admin);
int resume_link(const link_arguments& arguments, const streams& to, admin_client& admin);
int list_links(const link_arguments& arguments, const streams& to, admin_client& admin);
int show_link_status(const link_arguments& arguments, const streams& to, admin_client& admin);
int promote_link(const link_arguments& arguments, const streams& to, admin_client& admin);
int fail_over_link(const link_arguments& arguments, const streams& to, admin_client& admin);
int repair_link(const link_arguments& arguments, const streams& to, admin_client& admin);
int fail_back_link(const link_arguments& arguments, const streams& to, admin_client& admin);
int delete_link(const link_arguments& arguments, const streams& to, admin_client& admin);

void add_link_check(CLI::App& family, invocation& chosen);
void add_link_verify(CLI::App& family, invocation& chosen);

} // namespace troupe::command
