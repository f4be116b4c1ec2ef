// Reads and changes actor definitions, which are config resources.
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/command_pause.hpp"
#include "runtime/worker/placement/report.hpp"

#include <troupe/admin.hpp>

namespace troupe::admin_requests {

using actors_by_name = std::map<std::string, metadata::actor_definition>;

/// Both are empty on a cluster without support for actors.
result<actors_by_name> list_actors(admin_client& admin);
result<std::vector<worker::node_report>> list_workers(admin_client& admin);

result<metadata::actor_definition> find_actor(admin_client& admin, const std::string& name);
/// actor_definition::incarnation, which the functions above leave at 0.
result<std::int64_t> find_incarnation(admin_client& admin, const std::string& name);
/// Likewise the stored configs with these keys. Empty for an actor that does not exist.
result<metadata::actor_configs> find_actor_configs(admin_client& admin, const std::string& name,
                                                   const std::vector<std::string>& keys);
/// Likewise the configs of its version. Empty for version 0.
result<metadata::actor_configs> find_version_stamp(admin_client& admin, const std::string& name);

/// The unfinished records of a queue actor's present inputs, under worker::no_instance.
result<std::map<std::int32_t, std::int64_t>> queue_lag(admin_client& admin, const metadata::actor_definition& actor);

/// For each actor whose group is stable while an instance runs on no node, a sentence that says so. It takes a second
/// if there is one, because reports lag behind a rebalance.
std::vector<std::string> unassigned_instances(admin_client& admin, const actors_by_name& actors,
                                              const std::vector<worker::node_report>& workers);

/// Why it is paused. Empty if it is not.
result<metadata::actor_pause> read_pause(admin_client& admin, const metadata::actor_definition& actor);
/// Pauses it for that reason.
result<void> store_pause(admin_client& admin, const metadata::actor_definition& actor,
                         const metadata::actor_pause& pause, bool validate_only = false);

enum class actor_control : std::uint8_t { pause, resume, restart };

result<void> control_actor(admin_client& admin, const std::string& name, actor_control control,
                           bool validate_only = false);

/// Creates the actor if it does not exist.
result<void> alter_actor(admin_client& admin, const std::string& name, const admin_client::config_changes& changes,
                         bool validate_only = false);
/// Pauses it, and deletes its offsets.
result<void> delete_actor_groups(admin_client& admin, const std::string& name);
/// Deletes its consumer group, then its definition, so that an interrupted deletion can be repeated.
result<void> delete_actor(admin_client& admin, const std::string& name);
/// Its instances commit and stop. Its offsets and topics stay.
result<void> delete_actor_definition(admin_client& admin, const std::string& name);

} // namespace troupe::admin_requests
