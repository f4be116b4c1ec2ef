#include "cli/security/security_plan.hpp"

#include "actors/admin_client/declaration_admin.hpp"
#include "actors/operations/acl_checks.hpp"
#include "actors/operations/security_changes.hpp"
#include "cli/config/actor_permissions.hpp"
#include "cli/security/acl_ownership.hpp"
#include "runtime/metadata/deleted_names.hpp"

namespace troupe::command {

namespace {

using topology::change_action;

result<std::vector<std::string>> user_differences(const security_admin& cluster, const config::user_entry& wanted,
                                                  const security_admin::user_info& known,
                                                  const security::secret& password) {
  auto is_same = [&](auto hash, const auto& stored) {
    return hash == stored.first && wanted.iterations == stored.second.iterations;
  };
  std::vector<std::string> details;
  if (!std::equal(wanted.mechanisms.begin(), wanted.mechanisms.end(), known.credentials.begin(),
                  known.credentials.end(), is_same))
    details.emplace_back("mechanisms or iterations change");
  auto differs = cluster.has_other_password(wanted.name, known, password);
  if (!differs)
    return fail(std::move(differs));
  if (*differs)
    details.emplace_back("password changes");
  return details;
}

step quota_step(security_admin cluster, const security::quota_entity& entity,
                const security_admin::quota_table::mapped_type& from,
                const security_admin::quota_table::mapped_type& to) {
  auto action = from.empty() ? change_action::create : to.empty() ? change_action::remove : change_action::update;
  topology::change shown{action, "quota", security::to_text(entity)};
  shown.deletion_name = metadata::deletion_name(entity);
  std::vector<security::quota_record> changes;
  for (auto key : security::quota_names) {
    auto type = *security::parse_quota_type(key);
    auto value = [type](const auto& in) { return in.contains(type) ? std::optional{in.at(type)} : std::nullopt; };
    auto text = [&](const auto& in) { return value(in) ? config::format_quota(type, *value(in)) : "unlimited"; };
    if (value(from) == value(to))
      continue;
    shown.details.push_back(std::string{key} + ": " + text(from) + " -> " + text(to));
    changes.push_back({entity, type, value(to)});
  }
  return make_step(std::move(shown), std::bind_front(&security_admin::alter_quotas, cluster, changes));
}

bool is_on_cluster(const security::acl_binding& acl) { return acl.resource == security::acl_resource::cluster; }

topology::change acl_creation(const security::acl_binding& acl, const actor_grants& grants) {
  topology::change shown{.kind = "acl", .name = security::to_text(acl), .deletion_name = metadata::deletion_name(acl)};
  if (const auto grant = grants.find(acl); grant != grants.end())
    for (const auto& actor : grant->second)
      shown.details.push_back("granted to actor " + actor);
  return shown;
}

/// Runs or checks the steps of one plan, in their order.
class acl_changer {
public:
  acl_changer(admin_client& admin, const config::topology& file, std::set<security::acl_binding> existing)
      : admin_(admin), file_(file), existing_(std::move(existing)) {}

  /// The first ACL on the cluster closes it to the caller, so its step adds all of them in one request.
  result<void> add(const security::acl_binding& acl, bool is_dry_run) {
    if (!is_on_cluster(acl))
      return operations::check_new_acls({acl}).and_then(
          [&](const auto& acls) { return operations::add_acls(admin_, acls, is_dry_run); });
    if (!added_.empty())
      return {};
    operations::acl_list missing;
    std::ranges::copy_if(file_.acls, std::back_inserter(missing),
                         [&](const auto& one) { return is_on_cluster(one) && !existing_.contains(one); });
    return operations::add_acls(admin_, missing, is_dry_run).transform([&] { added_ = missing; });
  }

  result<void> remove(const security::acl_binding& acl, bool is_dry_run) {
    if (!is_dry_run || !is_on_cluster(acl))
      return operations::remove_acls(admin_, {acl}, is_dry_run).transform([](const auto&) {});
    removed_.push_back(acl);
    return operations::check_acl_change(admin_, added_, removed_);
  }

private:
  admin_client& admin_;
  const config::topology& file_;
  std::set<security::acl_binding> existing_;
  // On the cluster. They decide whether a later step leaves an administrator.
  operations::acl_list added_;
  operations::acl_list removed_;
};

/// Of the actor that this changes, renames or deletes, or else null.
const metadata::actor_definition* former_definition(const topology::change& what, const config::topology& file,
                                                    const std::map<std::string, metadata::actor_definition>& stored) {
  if (what.kind != "actor" || (what.action != change_action::update && what.action != change_action::remove))
    return nullptr;
  for (const auto& entry : file.actors)
    if (entry.definition.name == what.name && stored.contains(entry.renamed_from))
      return &stored.at(entry.renamed_from);
  return stored.contains(what.name) ? &stored.at(what.name) : nullptr;
}

} // namespace

result<std::vector<step>> plan_users(const planning& plan) {
  auto& admin = plan.admin;
  const auto& file = plan.file;
  const auto dropped = plan.ownership.dropped("user");
  std::vector<step> steps;
  if (file.users.empty() && dropped.empty())
    return steps;
  security_admin cluster{admin};
  auto existing = cluster.list_users();
  if (!existing)
    return fail(std::move(existing));
  for (const auto& [name, user] : file.users) {
    auto password = user.read_password();
    if (!password)
      return fail(
          errc::invalid_config,
          config::mistake{user.where, "no password for user '" + name + "'", password.error().detail}.message());
    const auto known = existing->contains(name) ? existing->at(name) : security_admin::user_info{};
    auto set = [&admin, known, wanted = user, given = *password](bool is_dry_run) {
      return operations::dropped_mechanisms(wanted, known).and_then([&](const auto&) {
        return operations::write_user(admin, wanted, given, is_dry_run);
      });
    };
    if (!existing->contains(name))
      steps.push_back(make_step({change_action::create, "user", name}, set));
    else if (auto details = user_differences(cluster, user, known, *password); !details)
      return fail(std::move(details));
    else if (!details->empty())
      steps.push_back(make_step({change_action::update, "user", name, std::move(*details)}, set));
  }
  for (const auto& [name, user] : *existing)
    if (dropped.contains(name) && !user.is_essential)
      steps.push_back(
          make_step({.action = change_action::remove, .kind = "user", .name = name, .is_revocation = plan.revokes},
                    std::bind_front(operations::delete_user, std::ref(admin), name)));
  plan.ownership.release_missing("user", *existing);
  return steps;
}

// New DENYs come first and old ones go last, so that no intermediate state lifts a restriction.
result<std::vector<step>> plan_acls(const planning& plan) {
  auto& admin = plan.admin;
  const auto& file = plan.file;
  std::vector<step> steps;
  const auto has_actors = !file.actors.empty() || !plan.ownership.dropped("actor").empty();
  auto stored = has_actors ? admin_requests::list_actors(admin) : admin_requests::actors_by_name{};
  if (!stored)
    return fail(std::move(stored));
  acl_ownership owners{plan, *stored};
  const auto wants_any = !file.acls.empty() || !file.granted_actors.empty();
  if (!wants_any && !owners.owns_any())
    return steps;
  auto listed = security_admin{admin}.list_acls();
  if (!listed && !wants_any && listed.error() == errc::security_disabled)
    return steps;
  if (!listed)
    return fail(std::move(listed));
  const std::set existing(listed->begin(), listed->end());
  auto grants = granted_acls(plan, *stored);
  if (auto withheld = withhold_foreign_topics(plan, existing, grants); !withheld)
    return fail(std::move(withheld));
  owners.add_grants(grants, existing);
  auto wanted = file.acls;
  for (const auto& [acl, actors] : grants)
    wanted.insert(acl);
  const auto changer = std::make_shared<acl_changer>(admin, file, existing);
  for (const auto on_cluster : {false, true}) // last, because they may end the caller's permission to add more
    for (auto permission : {security::acl_permission::deny, security::acl_permission::allow})
      for (const auto& acl : wanted)
        if (acl.permission == permission && is_on_cluster(acl) == on_cluster && !existing.contains(acl))
          steps.push_back(make_step(acl_creation(acl, grants), std::bind_front(&acl_changer::add, changer, acl)));
  for (auto permission : {security::acl_permission::allow, security::acl_permission::deny})
    for (const auto& acl : existing)
      if (auto removal = acl.permission == permission ? owners.removal_of(acl, grants) : std::nullopt)
        steps.push_back(make_step(std::move(*removal), std::bind_front(&acl_changer::remove, changer, acl)));
  std::set<std::string> existing_names;
  for (const auto& acl : existing)
    existing_names.insert(metadata::deletion_name(acl));
  plan.ownership.release_missing("acl", existing_names);
  return steps;
}

std::vector<step> plan_renewed_grants(const planning& plan,
                                      const std::map<std::string, metadata::actor_definition>& stored) {
  std::vector<step> steps;
  for (const auto& entry : plan.file.actors) {
    const auto& actor = entry.definition;
    const auto former = stored.find(stored.contains(entry.renamed_from) ? entry.renamed_from : actor.name);
    if (former == stored.end() || !actor.principal.empty()
        || !principals_of(plan.file, actor).contains(former->second.principal))
      continue;
    const auto owner = metadata::actor_owner(actor.name);
    operations::acl_list acls;
    metadata::owners_by_entry owners;
    for (const auto& [acl, actors] : granted_acls(plan, stored))
      if (actors.contains(actor.name) && plan.ownership.owners_of(metadata::declared_entry(acl)).contains(owner)) {
        acls.push_back(acl);
        owners[metadata::declared_entry(acl)] = {owner};
      }
    auto renew = [&admin = plan.admin, acls, owners] {
      return admin_requests::alter_declarations(admin, owners).and_then([&] {
        return operations::add_acls(admin, acls, false);
      });
    };
    if (!acls.empty())
      steps.push_back(
          {{change_action::update, "actor", actor.name, {"keeps its ACLs as the nodes' principal"}}, renew});
  }
  return steps;
}

void defer_acl_removals(std::vector<step>& steps, const config::topology& file,
                        const std::map<std::string, metadata::actor_definition>& stored) {
  auto removes = [](const step& one, security::acl_permission permission, const std::string& principal_prefix) {
    return one.change.kind == "acl" && one.change.action == change_action::remove
           && one.change.name.starts_with(std::string{security::acl_name(permission)} + ' ' + principal_prefix);
  };
  if (std::ranges::any_of(steps, [&](const step& one) { return removes(one, security::acl_permission::deny, ""); }))
    return;
  std::set<std::string> principals;
  auto actor_steps_end = steps.begin();
  for (auto one = steps.begin(); one != steps.end(); ++one)
    if (const auto* former = former_definition(one->change, file, stored)) {
      principals.merge(principals_of(file, *former));
      actor_steps_end = std::next(one);
    }
  std::stable_partition(steps.begin(), actor_steps_end, [&](const step& one) {
    return std::ranges::none_of(principals, [&](const std::string& principal) {
      return removes(one, security::acl_permission::allow, principal + ' ');
    });
  });
}

result<std::vector<step>> plan_quotas(const planning& plan) {
  const auto& file = plan.file;
  const auto dropped = plan.ownership.dropped("quota");
  std::vector<step> steps;
  if (file.quotas.empty() && dropped.empty())
    return steps;
  security_admin cluster{plan.admin};
  auto existing = cluster.list_quotas();
  if (!existing)
    return fail(std::move(existing));
  for (const auto& [entity, values] : file.quotas)
    if (const auto& current = (*existing)[entity]; current != values)
      steps.push_back(quota_step(cluster, entity, current, values));
  std::set<std::string> existing_names;
  for (const auto& [entity, values] : *existing) {
    const auto name = metadata::deletion_name(entity);
    existing_names.insert(name);
    if (!dropped.contains(name))
      continue;
    steps.push_back(quota_step(cluster, entity, values, {}));
    steps.back().change.is_revocation = plan.revokes;
  }
  plan.ownership.release_missing("quota", existing_names);
  return steps;
}

} // namespace troupe::command
