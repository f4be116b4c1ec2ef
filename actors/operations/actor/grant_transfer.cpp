#include "actors/operations/actor/grant_transfer.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/declaration_admin.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "runtime/metadata/acl_scope.hpp"
#include "runtime/topology/actor_acls.hpp"

#include <troupe/security_admin.hpp>

#include <ranges>

namespace troupe::operations {

namespace {

using grant_set = std::set<metadata::acl_binding>;

/// What any type of actor could need under the new name, without a principal.
result<std::vector<topology::needed_acl>> needs_after_rename(admin_client& admin, const std::string& from,
                                                             const std::string& to) {
  auto stored = admin_requests::list_actors(admin);
  if (!stored)
    return fail(std::move(stored));
  if (!stored->contains(from))
    return fail(errc::not_found, "there is no actor '" + from + "'");
  topology::profiled_actors actors;
  for (const auto& [name, definition] : *stored)
    if (name != from)
      actors[name] = {definition};
  actors[to] = {stored->at(from)};
  actors[to].definition.name = to;
  auto needs = topology::needed_acls(to, actors, {});
  for (const auto role : metadata::topic_roles) { // no grant is made on somebody else's topic
    const auto topic = metadata::owned_topic(to, role);
    const auto standing = standing_of(admin, actors[to].definition, role);
    if (!standing)
      return fail(standing.error().code, standing.error().detail);
    if (standing->may_be_foreign() && !metadata::names_topic(actors[to].definition, topic))
      std::erase_if(needs, [&](const topology::needed_acl& need) {
        return need.acl.resource == metadata::acl_resource::topic && need.acl.name == topic;
      });
  }
  return needs;
}

/// Whether `granted` serves the old name as `need` would serve the new one.
bool is_counterpart(const metadata::acl_binding& granted, const metadata::acl_binding& need, const std::string& from,
                    const std::string& to) {
  if (granted.resource != need.resource || granted.operation != need.operation)
    return false;
  // The prefixes of transactional ids depend on the names of the other actors, so they have no fixed counterparts.
  if (need.resource == metadata::acl_resource::transactional_id || granted.name == need.name)
    return true;
  return need.name.starts_with(to) && granted.name == from + need.name.substr(to.size());
}

} // namespace

result<bool> has_grants(admin_client& admin, const std::string& actor) {
  auto recorded = admin_requests::list_declarations(admin);
  if (!recorded && recorded.error() == errc::unsupported_version)
    return false;
  return recorded.transform([owner = metadata::actor_owner(actor)](const auto& entries) {
    return std::ranges::any_of(entries, [&](const auto& entry) { return entry.second.contains(owner); });
  });
}

result<void> copy_grants(admin_client& admin, const std::string& from, const std::string& to) {
  const auto recorded = admin_requests::list_declarations(admin);
  if (!recorded)
    return recorded.error() == errc::unsupported_version ? result<void>{}
                                                         : fail(recorded.error().code, recorded.error().detail);
  const auto former = metadata::actor_owner(from);
  if (std::ranges::none_of(*recorded, [&](const auto& entry) { return entry.second.contains(former); }))
    return {};
  const security_admin security{admin};
  auto listed = security.list_acls();
  if (!listed)
    return listed.error() == errc::security_disabled ? result<void>{} : fail(std::move(listed));
  auto needs = needs_after_rename(admin, from, to);
  if (!needs)
    return fail(std::move(needs));
  const grant_set existing(listed->begin(), listed->end());
  grant_set missing;
  metadata::owners_by_entry added;
  const auto is_granted = [&](const metadata::acl_binding& acl) {
    const auto owners = recorded->find(metadata::declared_entry(acl));
    return owners != recorded->end() && owners->second.contains(former);
  };
  std::set<std::string> principals;
  for (const auto& acl : existing | std::views::filter(is_granted))
    principals.insert(acl.principal);
  for (const auto& granted : existing) {
    // The grant relies on an equal ACL that was added by hand.
    const auto stands_in = granted.permission == metadata::acl_permission::allow && granted.host == "*"
                           && principals.contains(granted.principal) && granted.name.starts_with(from)
                           && !recorded->contains(metadata::declared_entry(granted));
    if (!is_granted(granted) && !stands_in)
      continue;
    for (const auto& need : *needs) {
      if (!is_counterpart(granted, need.acl, from, to))
        continue;
      auto acl = need.acl;
      acl.principal = granted.principal;
      const auto entry = metadata::declared_entry(acl);
      if (!existing.contains(acl))
        missing.insert(acl);
      if (!existing.contains(acl) || recorded->contains(entry)) // one that was created by hand stays so
        added[entry].insert(metadata::actor_owner(to));
    }
  }
  return admin_requests::alter_declarations(admin, added).and_then([&] {
    return missing.empty() ? result<void>{} : security.create_acls({missing.begin(), missing.end()});
  });
}

result<void> copy_denials(admin_client& admin, const std::string& from, const std::string& to) {
  const security_admin security{admin};
  auto listed = security.list_acls({.resource = metadata::acl_resource::topic,
                                    .name = from,
                                    .pattern = metadata::acl_pattern::match,
                                    .permission = metadata::acl_permission::deny});
  if (!listed)
    return listed.error() == errc::security_disabled ? result<void>{} : fail(std::move(listed));
  std::vector<metadata::acl_binding> missing;
  for (const auto& denial : *listed)
    if (!metadata::covers_topic(denial, to))
      missing.push_back(metadata::for_topic(denial, to));
  return missing.empty() ? result<void>{} : security.create_acls(missing);
}

} // namespace troupe::operations
