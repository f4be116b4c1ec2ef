#include "actors/kafka/access/permissions.hpp"

#include "actors/kafka/handlers/cluster_facts.hpp"
#include "runtime/metadata/configs/config_value.hpp"
#include "runtime/metadata/copied_records.hpp"
#include "runtime/metadata/grant_scope.hpp"
#include "runtime/metadata/permission_text.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/security/authorizer.hpp"
#include "runtime/wire/error_code.hpp"

namespace troupe::kafka {

namespace {

/// An actor must go on reading its own topics after it has lost the ACL of a former input.
bool is_topic_of_client(const session_environment& session, const metadata::metadata_image& image,
                        std::string_view topic) {
  const auto* actor = image.actors().find(std::string{topic.substr(0, topic.rfind('-'))});
  if (actor == nullptr)
    return false;
  const auto stated = metadata::value_or_empty(*actor, "principal");
  const auto native = metadata::value_or_empty(session.options->defaults.node().built_in, "native.principal");
  return session.principal.name == (stated.empty() ? native : stated);
}

} // namespace

bool permissions::authorize(acl_operation operation, acl_resource resource, std::string_view name,
                            std::string_view request) const {
  const auto& node = environment_->security;
  if (!node || !node->acls())
    return true;
  // The topic has the definitions of actors, so its readers are those who may list them, whatever the topics' ACLs say.
  if (resource == acl_resource::topic && name == metadata::actor_history_topic_name
      && (operation == acl_operation::read || operation == acl_operation::describe))
    return authorize(acl_operation::describe_configs, acl_resource::cluster, {}, request);
  auto allows = [&](std::string_view subject) {
    // An actor must see a topic in order to adopt it.
    const auto may_be_granted = resource == acl_resource::topic && operation != acl_operation::describe
                                && operation != acl_operation::describe_configs && operation != acl_operation::create;
    const auto reduced = may_be_granted ? metadata::without_foreign_grants(*image_, subject) : std::nullopt;
    return node->authorize(reduced ? *reduced : image_->security(), environment_->principal, operation, resource,
                           subject, request);
  };
  if (resource != acl_resource::topic || (operation != acl_operation::read && operation != acl_operation::write))
    return allows(name);
  // Troupe has copied records there by itself, which must not open them to more clients.
  auto decide = [&] {
    const auto* topic = image_->find_topic(name);
    if (const auto is_allowed = allows(name); !is_allowed || topic == nullptr)
      return is_allowed;
    using enum metadata::topic_role;
    const auto role = metadata::role_of_owner(metadata::value_or_empty(topic->configs, metadata::owner_key));
    const auto& acls = image_->security();
    const auto& client = environment_->principal;
    const auto has_acl = security::authorizer{{}, false}.allows(acls, client, operation, resource, name);
    // An ACL for a prefix or for `*` need not be meant for copies of the input. State is a result, as an output is.
    const auto is_granted = role == changelog
                                ? has_acl
                                : role && security::authorizer::allows_by_name(acls, client, operation, resource, name);
    const auto is_its_actor = [&] {
      return role != failed && metadata::is_owned(*topic) && is_topic_of_client(*environment_, *image_, name);
    };
    if (operation == acl_operation::read && !is_granted
        && !std::ranges::all_of(metadata::originals_of(*image_, *topic), allows) && !is_its_actor())
      return false;
    if (has_acl || (role != failed && role != replay))
      return true;
    const auto inputs = metadata::inputs_copied_into(*image_, topic->configs);
    // No ACL applies to it. A source and a cluster::run() must still be able to write their letters.
    if (inputs.empty())
      return operation == acl_operation::write || authorize(acl_operation::alter, acl_resource::cluster, {}, request);
    // The actor itself writes NAME-failed, and may only read its inputs.
    const auto needed = role == failed ? acl_operation::read : operation;
    return std::ranges::all_of(inputs, [&](std::string_view input) {
      return node->authorize(acls, client, needed, resource, input, request);
    });
  };
  auto& grants = operation == acl_operation::read ? environment_->readable : environment_->writable;
  return grants.allows(image_->version(), environment_->principal, name, decide);
}

bool permissions::check(acl_operation operation, acl_resource resource, std::string_view name) const {
  checked_ = {operation, resource};
  return authorize(operation, resource, name, wire::info(api_).name);
}

bool permissions::has(acl_operation operation, acl_resource resource, std::string_view name) const {
  return authorize(operation, resource, name, {});
}

bool permissions::has_on_some_topic(acl_operation operation) const {
  auto* acls = environment_->security ? environment_->security->acls() : nullptr;
  return !acls || acls->allows_some(image_->security(), environment_->principal, operation, acl_resource::topic);
}

bool permissions::check_create(std::string_view topic) const {
  return has(acl_operation::create, acl_resource::cluster) || check(acl_operation::create, acl_resource::topic, topic);
}

std::int32_t permissions::operations(acl_resource resource, std::string_view name) const {
  if (resource != acl_resource::group && (!environment_->security || !environment_->security->acls()))
    return resource == acl_resource::topic ? all_topic_operations : all_cluster_operations;
  std::int32_t bits = 0;
  if (resource != acl_resource::cluster || has(acl_operation::describe, resource))
    for (auto operation : security::operations_of(resource))
      if (has(operation, resource, name))
        bits |= 1 << static_cast<int>(operation);
  return bits;
}

std::int32_t permissions::charge_mutations(std::string_view client_id, std::int64_t partitions) const {
  if (!environment_->security)
    return 0;
  return environment_->security->charge(image_->security(), security::quota_type::controller_mutation_rate,
                                        environment_->principal, client_id, static_cast<double>(partitions));
}

std::int64_t permissions::default_partitions() const {
  const auto& configured = environment_->options->defaults.node().set;
  auto found = configured.find("num.partitions");
  return found == configured.end() ? 1 : metadata::to_int64(found->second).value_or(1);
}

std::function<bool(const std::string&)> describable_topics(const operation_context& context) {
  if (!permissions::are_enforced(context))
    return nullptr;
  return [node = context.environment.security, client = context.environment.principal,
          image = context.view.image](const std::string& topic) {
    return node->authorize(image->security(), client, acl_operation::describe, acl_resource::topic, topic);
  };
}

std::int16_t denial_code(acl_resource resource) {
  switch (resource) {
  case acl_resource::topic:
    return wire::number(wire::error_code::topic_authorization_failed);
  case acl_resource::group:
    return wire::number(wire::error_code::group_authorization_failed);
  case acl_resource::transactional_id:
    return wire::number(wire::error_code::transactional_id_authorization_failed);
  default:
    return wire::number(wire::error_code::cluster_authorization_failed);
  }
}

std::string permissions::message_for(std::int16_t code) const {
  const auto [operation, resource] = checked_;
  return wire::name(wire::error_code{code})
         + (code == denial_code(resource) ? ": this needs " + permission_text(operation, resource) : "");
}

} // namespace troupe::kafka
