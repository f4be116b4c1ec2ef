#include "runtime/metadata/controller/declaration_control.hpp"

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/metadata/topic_owner.hpp"

namespace troupe::metadata {

namespace {

error check_declared_owner(const std::string& entry, const std::string& owner) {
  if (entry.empty() || std::max(entry.size(), owner.size()) > declaration_text_max_bytes)
    return {errc::invalid_request,
            "an entry and its owner must each have 1 to " + std::to_string(declaration_text_max_bytes) + " bytes"};
  const auto is_grant = owner.starts_with(actor_owner_prefix) && entry.starts_with(declared_entry("acl", ""));
  if (!is_grant && !owner.starts_with(file_owner_prefix))
    return {errc::invalid_request, "an owner must be 'file NAME' or, for an ACL, 'actor NAME'"};
  return {};
}

/// Empty if the actor runs as the principal of its node.
std::string explicit_principal(const config_overrides& actor) {
  const auto found = actor.find("principal");
  return found == actor.end() ? "" : found->second;
}

bool is_maintained_by_link(const metadata_image& image, const acl_binding& acl) {
  return std::ranges::any_of(image.links(), [&](const auto& one) {
    return !one.second->is_promoted && std::ranges::binary_search(one.second->acls, acl);
  });
}

/// The other actors that run as `principal`. The controller does not know the principal of the nodes, so an actor
/// without a principal matches only the grant of another such actor.
std::vector<actor_definition> possible_heirs(const metadata_image& image, const std::string& grantee,
                                             const std::string& grantee_principal, const std::string& principal) {
  std::vector<actor_definition> actors;
  for (const auto& [name, configs] : image.actors()) {
    const auto own = explicit_principal(configs);
    const auto has_principal = own.empty() ? grantee_principal.empty() : own == principal;
    if (!has_principal || name == grantee)
      continue;
    if (auto actor = parse_actor(name, configs))
      actors.push_back(std::move(*actor));
  }
  return actors;
}

} // namespace

error declaration_control::alter(const altered_resource& wanted) {
  if (image().level() < metadata_level::recorded_owners)
    return {errc::invalid_request, "owners require metadata.version 16: " + std::string{finalize_upgrade_hint}};
  if (wanted.replace)
    return {errc::invalid_request, "owners can be changed only with IncrementalAlterConfigs"};
  const auto* known = image().declarations().find(wanted.name);
  auto owners = known ? *known : owner_set{};
  std::vector<record> records;
  for (const auto& change : wanted.changes) {
    if (auto wrong = check_declared_owner(wanted.name, change.key); wrong != errc::none)
      return wrong;
    const auto adds = change.operation == config_operation::set;
    if (!adds && change.operation != config_operation::remove)
      return {errc::invalid_request, "an owner can only be set or deleted"};
    const auto is_change = adds ? owners.insert(change.key).second : owners.erase(change.key) > 0;
    if (is_change)
      records.emplace_back(declaration_record{wanted.name, change.key, adds});
  }
  if (owners.size() > entry_owners_max)
    return {errc::policy_violation, "a resource can have at most " + std::to_string(entry_owners_max) + " owners"};
  if (!known && !owners.empty() && image().declarations().size() >= declared_entries_max)
    return {errc::policy_violation,
            "a cluster can have at most " + std::to_string(declared_entries_max) + " declared resources"};
  add(std::move(records));
  return {};
}

void declaration_control::end_grants(const std::string& actor, const config_overrides& before,
                                     const config_overrides& after) {
  const auto is_deleted = after.empty();
  const auto former = explicit_principal(before);
  const auto current = explicit_principal(after);
  // `apply` records the grants of a new actor or principal before it changes the definition, so those must stay.
  if (before.empty() || (!is_deleted && former == current))
    return;
  auto ends = [&](const acl_binding& acl) {
    if (is_deleted)
      return true;
    return current.empty() ? acl.principal == former : acl.principal != current;
  };
  const auto owner = actor_owner(actor);
  std::map<std::string, std::vector<actor_definition>> heirs_by_principal;
  std::vector<record> records;
  for (const auto& entry : image().declarations().grants_of(actor)) {
    const auto acl = declared_acl(entry);
    if (!acl || !has_acl(image(), *acl)) { // it was never created
      if (is_deleted)
        records.emplace_back(declaration_record{entry, owner, false});
      continue;
    }
    if (!ends(*acl))
      continue;
    if (image().declarations().find(entry)->size() > 1 || is_maintained_by_link(image(), *acl)) {
      records.emplace_back(declaration_record{entry, owner, false});
      continue;
    }
    if (!heirs_by_principal.contains(acl->principal))
      heirs_by_principal[acl->principal] = possible_heirs(image(), actor, former, acl->principal);
    const auto& heirs = heirs_by_principal.at(acl->principal);
    const auto heir = std::ranges::find_if(heirs, [&](const auto& other) { return serves_named_topic(*acl, other); });
    if (heir == heirs.end()) { // the ACL ends with the last actor that needs it
      records.emplace_back(acl_record{*acl, false});
      continue;
    }
    records.emplace_back(declaration_record{entry, actor_owner(heir->name), true});
    records.emplace_back(declaration_record{entry, owner, false});
  }
  add(std::move(records));
}

} // namespace troupe::metadata
