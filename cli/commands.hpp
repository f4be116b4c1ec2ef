// The subcommands, one file each. Each adds itself to the command line and says what to run when it is named.
#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

void add_node_command(CLI::App& app, invocation& chosen);
void add_up_command(CLI::App& app, invocation& chosen);
void add_recover_command(CLI::App& app, invocation& chosen);
void add_bootstrap_command(CLI::App& app, invocation& chosen);
void add_restore_command(CLI::App& app, invocation& chosen);
void add_tier_commands(CLI::App& app, invocation& chosen);
void add_verify_command(CLI::App& tier, invocation& chosen);
void add_topology_commands(CLI::App& app, invocation& chosen);
void add_actor_commands(CLI::App& app, invocation& chosen);
void add_cluster_commands(CLI::App& app, invocation& chosen);
void add_reassign_command(CLI::App& cluster, invocation& chosen); ///< one of these
void add_upgrade_command(CLI::App& cluster, invocation& chosen);  ///< another
void add_elect_command(CLI::App& cluster, invocation& chosen);
void add_refill_command(CLI::App& cluster, invocation& chosen);
void add_stop_command(CLI::App& cluster, invocation& chosen);
void add_balance_commands(CLI::App& cluster, invocation& chosen);
void add_broker_config_commands(CLI::App& cluster, invocation& chosen);
void add_transaction_commands(CLI::App& app, invocation& chosen);
void add_topic_commands(CLI::App& app, invocation& chosen);
void add_schema_commands(CLI::App& app, invocation& chosen);
void add_group_commands(CLI::App& app, invocation& chosen);
void add_link_commands(CLI::App& app, invocation& chosen);
void add_produce_command(CLI::App& app, invocation& chosen);
void add_consume_command(CLI::App& app, invocation& chosen);
void add_trace_command(CLI::App& app, invocation& chosen);
void add_log_commands(CLI::App& app, invocation& chosen);
void add_bench_commands(CLI::App& app, invocation& chosen);
void add_init_command(CLI::App& app, invocation& chosen);
void add_user_commands(CLI::App& app, invocation& chosen);
void add_acl_commands(CLI::App& app, invocation& chosen);
void add_quota_commands(CLI::App& app, invocation& chosen);
void add_cert_commands(CLI::App& app, invocation& chosen);
void add_config_show_command(CLI::App& config, invocation& chosen);
void add_config_commands(CLI::App& app, invocation& chosen);
void add_status_command(CLI::App& app, invocation& chosen);
void add_doctor_command(CLI::App& app, invocation& chosen);
void add_debug_commands(CLI::App& app, invocation& chosen);
void add_profile_commands(CLI::App& app, invocation& chosen);
void add_help_commands(CLI::App& app, invocation& chosen);
/// All of these.
void add_all_commands(CLI::App& app, invocation& chosen);

/// `troupe completion candidates WORD...` is for the shell only, takes words as they come, half options too, and is
/// not parsed as a command: these find and do it.
bool wants_candidates(const std::vector<std::string>& arguments);
int print_candidates(const CLI::App& app, const std::vector<std::string>& arguments, const streams& to);

} // namespace troupe::command
