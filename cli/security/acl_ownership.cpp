#include "cli/security/acl_ownership.hpp"

#include "runtime/metadata/topic_owner.hpp"
#include "runtime/security/acl.hpp"

namespace troupe::command {

acl_ownership::acl_ownership(const planning& plan, const admin_requests::actors_by_name& stored)
    : plan_(plan), stored_(stored) {
  for (const auto& name : plan.ownership.dropped("actor"))
    dropped_actors_.insert(metadata::actor_owner(name));
  for (const auto& entry : plan.file.actors) {
    const auto& name = entry.definition.name;
    // Another file that declares the same actor may be the one with grant_acls.
    if (plan.file.granted_actors.contains(name)
        || !plan.ownership.has_other_file(metadata::declared_entry("actor", name)))
      declared_actors_[metadata::actor_owner(name)] = &entry.definition;
    if (stored.contains(entry.renamed_from))
      renamed_actors_.insert(metadata::actor_owner(entry.renamed_from));
  }
}

bool acl_ownership::owns_any() const {
  auto has_grants = [this](const std::string& owner) { return !plan_.ownership.entries_of(owner).empty(); };
  return !plan_.ownership.dropped("acl").empty() || std::ranges::any_of(dropped_actors_, has_grants)
         || std::ranges::any_of(renamed_actors_, has_grants)
         || std::ranges::any_of(declared_actors_, [&](const auto& actor) { return has_grants(actor.first); });
}

void acl_ownership::add_grants(const actor_grants& grants, const std::set<security::acl_binding>& existing) {
  auto& ownership = plan_.ownership;
  // An actor from before metadata.version 16 has its ACLs already, with no record of them. It adopts those.
  std::set<std::string> adopting;
  for (const auto& entry : plan_.file.actors)
    for (const auto& name : {entry.definition.name, entry.renamed_from})
      if (stored_.contains(name) && !ownership.was_recorded(metadata::declared_entry("actor", name))
          && ownership.entries_of(metadata::actor_owner(name)).empty())
        adopting.insert(entry.definition.name);
  for (const auto& [acl, actors] : grants) {
    const auto entry = metadata::declared_entry(acl);
    const auto is_adopted = ownership.was_recorded(metadata::copied_acl_entry(acl))
                            || std::ranges::any_of(actors, [&](const auto& name) { return adopting.contains(name); });
    const auto is_by_hand = existing.contains(acl) && ownership.owners_of(entry).empty() && !is_adopted;
    if (is_by_hand)
      continue;
    for (const auto& name : actors)
      ownership.add(entry, metadata::actor_owner(name));
  }
}

std::optional<bool> acl_ownership::gives_up(const std::string& owner, const security::acl_binding& acl,
                                            const actor_grants& grants) const {
  if (owner == plan_.ownership.owner())
    return plan_.ownership.has_dropped(metadata::declared_entry(acl)) ? std::optional{!plan_.revokes} : std::nullopt;
  if (renamed_actors_.contains(owner))
    return false;
  if (dropped_actors_.contains(owner))
    return true;
  const auto declared = declared_actors_.find(owner);
  if (declared == declared_actors_.end())
    return std::nullopt;
  const auto& actor = *declared->second;
  if (const auto grant = grants.find(acl); grant != grants.end() && grant->second.contains(actor.name))
    return std::nullopt;
  // An actor that has had grant_acls also owns the ACL for its group. Any other has taken this one over.
  const security::acl_binding on_group{.resource = security::acl_resource::group,
                                       .name = actor.name,
                                       .principal = acl.principal,
                                       .operation = security::acl_operation::read};
  if (depends_on(actor, acl) && !plan_.ownership.owners_of(metadata::declared_entry(on_group)).contains(owner))
    return std::nullopt;
  // After a change of native_principal, the nodes keep the former one until they restart. So that waits for --prune.
  const auto stored = stored_.find(actor.name);
  const auto was_explicit = stored != stored_.end() && stored->second.principal == acl.principal;
  const auto is_former_principal =
      (was_explicit || !actor.principal.empty()) && !principals_of(plan_.file, actor).contains(acl.principal);
  return !is_former_principal && !plan_.revokes;
}

bool acl_ownership::depends_on(const metadata::actor_definition& actor, const security::acl_binding& acl) const {
  return metadata::serves_named_topic(acl, actor) && principals_of(plan_.file, actor).contains(acl.principal);
}

std::optional<std::string> acl_ownership::heir_of(const security::acl_binding& acl,
                                                  const std::vector<std::string>& leaving) const {
  if (std::ranges::count(leaving, plan_.ownership.owner()) > 0) // the file has dropped the ACL itself
    return std::nullopt;
  auto actors = stored_;
  for (const auto& entry : plan_.file.actors)
    actors[entry.definition.name] = entry.definition;
  for (const auto& [name, actor] : actors) {
    auto owner = metadata::actor_owner(name);
    const auto remains = !dropped_actors_.contains(owner) && !renamed_actors_.contains(owner);
    if (remains && std::ranges::count(leaving, owner) == 0 && depends_on(actor, acl))
      return owner;
  }
  return std::nullopt;
}

std::optional<topology::change> acl_ownership::removal_of(const security::acl_binding& acl,
                                                          const actor_grants& grants) {
  const auto entry = metadata::declared_entry(acl);
  const auto owners = plan_.ownership.owners_of(entry);
  topology::change removal{topology::change_action::remove, "acl", security::to_text(acl)};
  removal.is_revocation = true;
  std::vector<std::string> leaving;
  for (const auto& owner : owners)
    if (const auto needs_prune = gives_up(owner, acl, grants)) {
      leaving.push_back(owner);
      removal.is_revocation &= !*needs_prune;
    }
  const auto is_wanted = grants.contains(acl) || plan_.file.acls.contains(acl);
  if (!is_wanted && !owners.empty() && leaving.size() == owners.size()) {
    const auto heir = heir_of(acl, leaving);
    if (!heir)
      return removal;
    plan_.ownership.add(entry, *heir);
  }
  // The controller releases an actor when it is deleted. Until then, the actor needs the ACL.
  for (const auto& owner : leaving)
    if (declared_actors_.contains(owner))
      plan_.ownership.release(entry, owner);
  return std::nullopt;
}

} // namespace troupe::command
