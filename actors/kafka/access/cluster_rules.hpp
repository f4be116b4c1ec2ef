// The authorization rules of the APIs that need a permission on the cluster.
#pragma once

#include "actors/kafka/access/partition_errors.hpp"
#include "runtime/wire/acls.hpp"
#include "runtime/wire/alter_link.hpp"
#include "runtime/wire/alter_replica_log_dirs.hpp"
#include "runtime/wire/client_quotas.hpp"
#include "runtime/wire/describe_log_dirs.hpp"
#include "runtime/wire/describe_quorum.hpp"
#include "runtime/wire/elect_leaders.hpp"
#include "runtime/wire/list_config_resources.hpp"
#include "runtime/wire/partition_reassignments.hpp"
#include "runtime/wire/raft_voters.hpp"
#include "runtime/wire/scram_credentials.hpp"
#include "runtime/wire/unregister_broker.hpp"
#include "runtime/wire/unregister_controller.hpp"
#include "runtime/wire/update_features.hpp"

#include <set>

namespace troupe::kafka::rules {

inline void describe_log_dirs(guard<wire::describe_log_dirs_request, wire::describe_log_dirs_response>& call) {
  call.require(op::describe, on::cluster);
}

inline void
alter_replica_log_dirs(guard<wire::alter_replica_log_dirs_request, wire::alter_replica_log_dirs_response>& call) {
  if (!call.require(op::alter, on::cluster))
    for (const auto& directory : call.request.dirs)
      fail_topics(directory.topics, call.refusal->results, call.code);
}

inline void elect_leaders(guard<wire::elect_leaders_request, wire::elect_leaders_response>& call) {
  if (!call.require(op::alter, on::cluster) && call.request.topics)
    fail_topics(*call.request.topics, call.refusal->results, call.code);
}

inline void alter_partition_reassignments(
    guard<wire::alter_partition_reassignments_request, wire::alter_partition_reassignments_response>& call) {
  if (!call.require(op::alter, on::cluster))
    fail_topics(call.request.topics, call.refusal->responses, call.code);
}

inline void list_partition_reassignments(
    guard<wire::list_partition_reassignments_request, wire::list_partition_reassignments_response>& call) {
  call.require(op::describe, on::cluster);
}

inline void describe_quorum(guard<wire::describe_quorum_request, wire::describe_quorum_response>& call) {
  call.require(op::describe, on::cluster);
}

inline void add_raft_voter(guard<wire::add_raft_voter_request, wire::add_raft_voter_response>& call) {
  call.require(op::alter, on::cluster);
}

inline void remove_raft_voter(guard<wire::remove_raft_voter_request, wire::remove_raft_voter_response>& call) {
  call.require(op::alter, on::cluster);
}

inline void unregister_broker(guard<wire::unregister_broker_request, wire::unregister_broker_response>& call) {
  call.require(op::alter, on::cluster);
}

inline void
unregister_controller(guard<wire::unregister_controller_request, wire::unregister_controller_response>& call) {
  call.require(op::alter, on::cluster);
}

inline void alter_link(guard<wire::alter_link_request, wire::alter_link_response>& call) {
  call.require(op::alter, on::cluster);
}

inline void describe_links(guard<wire::describe_links_request, wire::describe_links_response>& call) {
  call.require(op::describe, on::cluster);
}

inline void update_features(guard<wire::update_features_request, wire::update_features_response>& call) {
  call.require(op::alter, on::cluster);
}

inline void
list_config_resources(guard<wire::list_config_resources_request, wire::list_config_resources_response>& call) {
  call.require(op::describe_configs, on::cluster);
}

inline void describe_acls(guard<wire::describe_acls_request, wire::describe_acls_response>& call) {
  const auto is_dry_run = !call.request.planned_creations.empty() || !call.request.planned_deletions.empty();
  call.require(is_dry_run ? op::alter : op::describe, on::cluster);
}

inline void create_acls(guard<wire::create_acls_request, wire::create_acls_response>& call) {
  if (!call.require(op::alter, on::cluster))
    call.refusal->results.assign(call.request.creations.size(), {call.code});
}

inline void delete_acls(guard<wire::delete_acls_request, wire::delete_acls_response>& call) {
  if (!call.require(op::alter, on::cluster))
    call.refusal->filter_results.assign(call.request.filters.size(), {call.code});
}

inline void
describe_client_quotas(guard<wire::describe_client_quotas_request, wire::describe_client_quotas_response>& call) {
  call.require(op::describe_configs, on::cluster);
}

inline void alter_client_quotas(guard<wire::alter_client_quotas_request, wire::alter_client_quotas_response>& call) {
  if (!call.require(op::alter_configs, on::cluster))
    for (const auto& entry : call.request.entries)
      call.refusal->entries.push_back({call.code, {}, entry.entity});
}

inline void describe_user_scram_credentials(
    guard<wire::describe_user_scram_credentials_request, wire::describe_user_scram_credentials_response>& call) {
  call.require(op::describe, on::cluster);
  if (call.request.users)
    for (const auto& user : *call.request.users)
      if (!user.stored_keys.empty()) // only who may set a password may test one
        call.require(op::alter, on::cluster);
}

inline void alter_user_scram_credentials(
    guard<wire::alter_user_scram_credentials_request, wire::alter_user_scram_credentials_response>& call) {
  if (call.require(op::alter, on::cluster))
    return;
  std::set<std::string> users;
  for (const auto& deletion : call.request.deletions)
    users.insert(deletion.name);
  for (const auto& upsertion : call.request.upsertions)
    users.insert(upsertion.name);
  for (const auto& user : users)
    call.refusal->results.push_back({user, call.code});
}

} // namespace troupe::kafka::rules
