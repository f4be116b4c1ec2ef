#include "actors/operations/permission_check.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/routing.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/application/committed_state.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "runtime/metadata/permission_text.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/wire/describe_cluster.hpp"
#include "runtime/wire/describe_groups.hpp"
#include "runtime/wire/end_txn.hpp"
#include "runtime/wire/metadata.hpp"

namespace troupe::operations {

namespace {

/// Of the one resource in a response. A user who may not describe it has none.
template <class Entry>
result<std::int32_t> operations_in(const std::vector<Entry>& entries, std::int32_t Entry::*operations) {
  using enum wire::error_code;
  if (entries.size() != 1)
    return fail(only_entry_error(entries));
  const auto code = static_cast<wire::error_code>(entries.front().error_code);
  if (code == topic_authorization_failed || code == group_authorization_failed)
    return 0;
  if (entries.front().*operations >= 0 || code == none || code == group_id_not_found
      || code == unknown_topic_or_partition)
    return entries.front().*operations;
  return fail(only_entry_error(entries));
}

result<std::int32_t> cluster_operations(admin_client& admin) {
  return admin.call_any<wire::describe_cluster_response>(wire::describe_cluster_request{true})
      .and_then([](const auto& found) {
        return kafka_result(found.error_code, found.error_message).transform([&] {
          return found.cluster_authorized_operations;
        });
      });
}

/// A bit for each one. It is negative if the broker reports no restriction.
result<std::int32_t> allowed_operations(admin_client& admin, acl_resource resource, const std::string& name) {
  if (resource == acl_resource::cluster)
    return cluster_operations(admin);
  if (resource == acl_resource::topic) {
    using response = wire::metadata_response;
    const std::vector<wire::metadata_request::metadata_request_topic> topics{{{}, name}};
    const wire::metadata_request request{
        .topics = topics, .allow_auto_topic_creation = false, .include_topic_authorized_operations = true};
    return admin.call_any<response>(request).and_then([](const auto& found) {
      return operations_in(found.topics, &response::metadata_response_topic::topic_authorized_operations);
    });
  }
  // No request reports them for a transactional id. An EndTxn of a producer that cannot exist fails without effect.
  if (resource == acl_resource::transactional_id)
    return admin.call_any<wire::end_txn_response>(wire::end_txn_request{name, INT64_MAX})
        .transform([](const auto& ended) {
          return ended.error_code == wire::number(wire::error_code::transactional_id_authorization_failed) ? 0 : -1;
        });
  using response = wire::describe_groups_response;
  std::int32_t allowed = 0;
  auto take = [&](const response& found) {
    return operations_in(found.groups, &response::described_group::authorized_operations).transform([&](auto all) {
      allowed = all;
    });
  };
  auto asked = admin_routing{admin}.to_coordinator<response>(coordinator_type::group, name,
                                                             wire::describe_groups_request{{name}, true}, take);
  return asked || asked.error() == errc::permission_denied ? allowed : asked;
}

result<void> require_permissions(admin_client& admin, const std::vector<needed_permission>& needed) {
  for (const auto& [operation, resource, name] : needed) {
    const auto text = permission_text(operation, resource) + (name.empty() ? "" : " '" + name + "'");
    const auto bit = 1 << static_cast<int>(operation);
    auto allowed = allowed_operations(admin, resource, name);
    auto is_denied = [&] { return allowed && *allowed >= 0 && (*allowed & bit) == 0; };
    if (operation == acl_operation::create && is_denied())
      allowed = cluster_operations(admin);
    if (!allowed)
      return fail(allowed.error().code, "cannot check the ACL " + text + ": " + allowed.error().detail);
    if (is_denied())
      return fail(errc::permission_denied, "permission denied: this needs " + text);
  }
  return {};
}

} // namespace

permission_warnings::permission_warnings(std::function<void(const error&)> warn) : warn_(std::move(warn)) {
  current_ = this;
}

permission_warnings::~permission_warnings() { current_ = nullptr; }

result<void> permission_warnings::filter(result<void> allowed) {
  if (allowed || !current_)
    return allowed;
  current_->warn_(allowed.error());
  return {};
}

result<void> check_permissions(admin_client& admin, const std::vector<needed_permission>& needed) {
  return permission_warnings::filter(require_permissions(admin, needed));
}

bool is_hidden_topic(admin_client& admin, const std::string& topic) {
  const auto allowed = require_permissions(admin, {{acl_operation::describe, acl_resource::topic, topic}});
  return !allowed && allowed.error() == errc::permission_denied;
}

result<void> check_may_alter_cluster(admin_client& admin) {
  if (auto quorum = admin.describe_quorum(); !quorum && admin_requests::is_unavailable(quorum.error()))
    return fail(std::move(quorum));
  return check_permissions(admin, {{acl_operation::alter, acl_resource::cluster}});
}

result<void> check_may_change_offsets(admin_client& admin, acl_operation operation, const std::string& group,
                                      const std::vector<std::string>& topics) {
  auto allowed = check_permissions(admin, {{operation, acl_resource::group, group}});
  for (const auto& topic : topics)
    allowed = allowed ? check_permissions(admin, {{acl_operation::read, acl_resource::topic, topic}}) : allowed;
  return allowed;
}

result<void> check_may_change_actor(admin_client& admin, actor_change change, const std::string& name,
                                    const std::string& new_name) {
  using op = acl_operation;
  using on = acl_resource;
  auto target = admin_requests::find_recovery_target(admin, name);
  if (!target)
    return fail(std::move(target));
  const auto& owner = change == actor_change::rename ? new_name : name;
  const auto writes = change != actor_change::skip && change != actor_change::reset;
  std::vector<needed_permission> needed;
  auto need_if = [&](bool applies, needed_permission one) {
    if (applies)
      needed.push_back(std::move(one));
  };
  need_if(target->is_placed && !target->actor.paused, {op::alter, on::cluster});
  need_if(owner != name, {op::remove, on::group, name});
  for (const auto& id : {application_support::move_transaction(owner), application_support::move_transaction(name)})
    need_if(writes, {op::write, on::transactional_id, id});
  // A change that writes state first aborts the transactions of the instances.
  const auto instances = application_support::partitions_of(
      application_support::topic_if_any(admin, metadata::changelog_topic(name)).value_or(std::nullopt));
  for (auto instance = 0; instance < instances; ++instance)
    need_if(writes, {op::write, on::transactional_id, name + '-' + std::to_string(instance)});
  for (const auto& [topic, written] :
       {std::pair{metadata::changelog_topic(name), metadata::changelog_topic(owner)},
        std::pair{metadata::repartition_topic(name), metadata::repartition_topic(owner)}}) {
    const auto found = application_support::topic_if_any(admin, topic);
    if (!found && admin_requests::is_unavailable(found.error()))
      return fail(found.error().code, found.error().detail);
    const auto is_changelog = topic == metadata::changelog_topic(name);
    const auto is_used = found && found->has_value() && (is_changelog || change != actor_change::cancel);
    need_if(is_used && change != actor_change::skip, {writes ? op::write : op::remove, on::topic, written});
    need_if(is_used && (change == actor_change::reset || owner != name), {op::create, on::topic, written});
    need_if(change == actor_change::rescale && !is_changelog, {op::create, on::topic, written});
    need_if(change == actor_change::rescale, {op::alter, on::topic, written});
    need_if(is_used && owner != name, {op::alter_configs, on::topic, topic});
  }
  if ((change == actor_change::reset || owner != name)
      && standing_of(admin, target->actor, metadata::topic_role::replay).value_or(topic_standing{}).is_actors()) {
    const auto replays = metadata::owned_topic(name, metadata::topic_role::replay);
    needed.push_back({op::remove, on::topic, replays});
    need_if(owner != name, {op::read, on::topic, replays});
    for (const auto operation : {op::create, op::write, op::read})
      need_if(owner != name, {operation, on::topic, metadata::owned_topic(owner, metadata::topic_role::replay)});
  }
  if (owner != name && target->actor.uses_failed_topic()
      && standing_of(admin, target->actor, metadata::topic_role::failed).value_or(topic_standing{}).is_actors()) {
    for (const auto operation : {op::read, op::alter_configs})
      needed.push_back({operation, on::topic, metadata::letter_topic(target->actor)});
    for (const auto operation : {op::create, op::write})
      needed.push_back({operation, on::topic, metadata::owned_topic(owner, metadata::topic_role::failed)});
  }
  for (const auto& input : target->actor.inputs)
    need_if(change == actor_change::rescale, {op::alter, on::topic, input});
  auto committed = target->actor.inputs;
  if (change == actor_change::reset) // it stores all commits again
    for (const auto& [topic, offsets] : admin.committed_offsets(name).value_or(admin_client::topic_offsets{}))
      if (std::ranges::count(committed, topic) == 0)
        committed.push_back(topic);
  return check_permissions(admin, needed).and_then([&] {
    return check_may_change_offsets(admin, op::read, owner, committed);
  });
}

result<void> check_may_replay(admin_client& admin, const std::string& name, const std::string& group,
                              const replay_report& letters) {
  std::vector<needed_permission> needed{{acl_operation::write, acl_resource::transactional_id, name + "-replay"},
                                        {acl_operation::read, acl_resource::group, group}};
  for (const auto& topic : letters.written_topics) {
    needed.push_back({acl_operation::write, acl_resource::topic, topic});
    if (const auto found = application_support::topic_if_any(admin, topic); found && !found->has_value())
      needed.push_back({acl_operation::create, acl_resource::topic, topic});
  }
  return check_permissions(admin, needed);
}

} // namespace troupe::operations
