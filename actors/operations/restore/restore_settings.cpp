// Restores ACLs, users, quotas and the configs of everything but topics.
#include "actors/admin_client/declaration_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/restore/restore_steps.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/security_image.hpp"

#include <troupe/security_admin.hpp>

namespace troupe::operations {

namespace {

template <class T>
result<void> in_portions(const std::vector<T>& all, std::size_t& count,
                         const std::function<result<void>(const std::vector<T>&)>& send) {
  constexpr std::ptrdiff_t portion = 1'000;
  for (auto first = all.begin(); first != all.end();) {
    const std::vector<T> items{first, first + std::min(portion, all.end() - first)};
    if (auto sent = send(items); !sent)
      return sent;
    count += items.size();
    first += std::ssize(items);
  }
  return {};
}

result<void> restore_acls(const security_admin& security, std::vector<metadata::acl_binding> acls, std::size_t& count) {
  auto listed = acls.empty() ? acls : security.list_acls();
  if (!listed)
    return fail(std::move(listed));
  const std::set<metadata::acl_binding> existing{listed->begin(), listed->end()};
  std::erase_if(acls, [&](const auto& one) { return existing.contains(one); });
  return in_portions<metadata::acl_binding>(acls, count, [&](const auto& some) { return security.create_acls(some); });
}

result<void> restore_users(admin_client& admin, const restore_plan& plan, std::size_t& count) {
  const auto& saved = plan.snapshot.image->security();
  if (saved.users().size() == 0)
    return {};
  auto existing = security_admin{admin}.list_users();
  auto outcome = existing.transform([](const auto&) {});
  saved.users().for_each([&](const std::string& user, const auto& verifiers) {
    if (outcome && !existing->contains(user) && !plan.deleted_users.contains(user))
      outcome = admin_requests::set_verifiers(admin, user, verifiers).transform([&] { ++count; });
  });
  return outcome;
}

result<void> restore_quotas(const security_admin& security, const metadata::security_image& saved, std::size_t& count) {
  auto existing = saved.quotas().size() == 0 ? security_admin::quota_table{} : security.list_quotas();
  if (!existing)
    return fail(std::move(existing));
  std::vector<metadata::quota_record> missing;
  saved.quotas().for_each([&](const metadata::quota_entity& entity, const auto& values) {
    for (auto [type, value] : values)
      if (!(*existing)[entity].contains(type))
        missing.push_back({entity, type, value});
  });
  return in_portions<metadata::quota_record>(missing, count,
                                             [&](const auto& some) { return security.alter_quotas(some); });
}

/// The entries of the ACLs, users and quotas that the cluster has, of the kinds that the restore brings back.
result<std::vector<std::string>> existing_entries(admin_client& admin, const restore_plan& plan) {
  const security_admin security{admin};
  const auto& saved = plan.snapshot.image->security();
  const auto is_whole = plan.choices.is_whole_cluster();
  std::vector<std::string> entries;
  auto listed = result<void>{};
  if (!plan.acls.empty())
    listed = security.list_acls().transform([&](const auto& acls) {
      for (const auto& acl : acls)
        entries.push_back(metadata::declared_entry(acl));
    });
  if (listed && is_whole && saved.users().size() > 0)
    listed = security.list_users().transform([&](const auto& users) {
      for (const auto& [name, user] : users)
        entries.push_back(metadata::declared_entry("user", name));
    });
  if (listed && is_whole && saved.quotas().size() > 0)
    listed = security.list_quotas().transform([&](const auto& quotas) {
      for (const auto& [entity, values] : quotas)
        entries.push_back(metadata::declared_entry("quota", metadata::deletion_name(entity)));
    });
  return listed.transform([&] { return entries; });
}

/// Single topics of another cluster arrive without owners, because a file or an actor here only shares their name. An
/// ACL, a user or a quota that was made here by hand stays without one too.
result<void> leave_out_foreign_owners(admin_client& admin, const restore_plan& plan,
                                      const metadata::owners_by_entry& present, metadata::owners_by_entry& saved) {
  if (!plan.choices.is_whole_cluster()) {
    auto cluster = admin.describe_cluster();
    if (!cluster)
      return fail(std::move(cluster));
    if (cluster->id != plan.snapshot.image->cluster_id())
      saved.clear();
  }
  if (saved.empty())
    return {};
  return existing_entries(admin, plan).transform([&](const std::vector<std::string>& existing) {
    for (const auto& entry : existing)
      if (!present.contains(entry))
        saved.erase(entry);
  });
}

/// A right on a topic's copy under another name ends no later than the right that it was copied from.
void add_owners_of_renamed_acls(const restore_plan& plan, metadata::owners_by_entry& saved) {
  for (const auto& topic : plan.topics) {
    if (topic.name == topic.source_name)
      continue;
    for (const auto& acl : plan.acls) {
      auto original = acl;
      original.name = topic.source_name;
      const auto* owners = plan.snapshot.image->declarations().find(metadata::declared_entry(original));
      if (owners != nullptr && acl.name == topic.name && acl.permission == metadata::acl_permission::allow)
        saved[metadata::declared_entry(acl)] = *owners;
    }
  }
}

/// The owners of what the restore brings back, so that a grant still ends with its actor and a file can still prune.
result<void> restore_declarations(admin_client& admin, const restore_plan& plan, restore_outcome& outcome) {
  std::set<std::string> entries;
  for (const auto& acl : plan.acls)
    entries.insert(metadata::declared_entry(acl));
  for (const auto& topic : plan.topics)
    if (topic.is_restored() && topic.name == topic.source_name)
      entries.insert(metadata::declared_entry("topic", topic.name));
  for (const auto& actor : plan.actors)
    entries.insert(metadata::declared_entry("actor", actor.name));
  const auto& image = *plan.snapshot.image;
  const auto is_whole = plan.choices.is_whole_cluster();
  image.security().users().for_each([&](const std::string& user, const auto&) {
    if (is_whole && !plan.deleted_users.contains(user))
      entries.insert(metadata::declared_entry("user", user));
  });
  metadata::owners_by_entry saved;
  image.declarations().for_each([&](const std::string& entry, const metadata::owner_set& owners) {
    const auto is_setting = entry.starts_with("quota ") || entry.starts_with("schema ") || entry.starts_with("group ");
    if (entries.contains(entry) || (is_whole && is_setting))
      saved[entry] = owners;
  });
  add_owners_of_renamed_acls(plan, saved);
  if (saved.empty())
    return {};
  auto restored =
      admin_requests::list_declarations(admin)
          .and_then([&](const auto& present) { return leave_out_foreign_owners(admin, plan, present, saved); })
          .and_then([&] { return saved.empty() ? result<void>{} : admin_requests::alter_declarations(admin, saved); });
  if (restored || (restored.error() != errc::unsupported_version && restored.error() != errc::permission_denied))
    return restored;
  outcome.notes.push_back("the record of what each topology file has declared is not restored: "
                          + sentence_of(restored.error()));
  return {};
}

/// `own` is the source that DescribeConfigs reports for what is set on the resource itself.
result<void> restore_configs(admin_client& admin, const admin_client::resource& of, admin_client::config_source own,
                             metadata::config_overrides configs, bool validate_only, std::size_t& count) {
  auto existing = configs.empty() ? std::vector<admin_client::config_entry>{} : admin.describe_configs(of);
  if (!existing)
    return fail(std::move(existing));
  for (const auto& one : *existing)
    if (one.source == own)
      configs.erase(one.name);
  if (configs.empty())
    return {};
  return admin.alter_configs(of, {configs.begin(), configs.end()}, validate_only)
      .and_then(&admin_client::outcome::to_result)
      .transform([&] { count += configs.size(); });
}

} // namespace

void restore_settings(admin_client& admin, const restore_plan& plan, bool validate_only, restore_outcome& outcome) {
  using type = admin_client::resource_type;
  using source = admin_client::config_source;
  auto step = [&](const std::string& what, const std::function<result<void>()>& run) {
    if (auto done = outcome.problems.empty() ? run() : result<void>{}; !done)
      outcome.problems.push_back("cannot restore " + what + ": " + sentence_of(done.error()));
  };
  const security_admin security{admin};
  const auto& image = *plan.snapshot.image;
  if (plan.choices.is_whole_cluster()) {
    step("the broker configs", [&] {
      return restore_configs(admin, {type::broker}, source::cluster, plan.broker_configs, validate_only,
                             outcome.configs);
    });
    image.group_configs().for_each([&](const std::string& group, const auto& configs) {
      step("the configs of group '" + group + "'", [&] {
        return restore_configs(admin, {type::group, group}, source::group, configs, validate_only, outcome.configs);
      });
    });
    const type subscription{static_cast<std::int8_t>(metadata::resource_kind::client_metrics)};
    image.client_metrics().for_each([&](const std::string& name, const auto& configs) {
      step("client metrics subscription '" + name + "'", [&] {
        return restore_configs(admin, {subscription, name}, source::unknown, configs, validate_only, outcome.configs);
      });
    });
  }
  if (validate_only) // Kafka's requests for the rest cannot; RestoreTopic needs the same permission as users and ACLs
    return;
  step("the owners", [&] { return restore_declarations(admin, plan, outcome); });
  if (plan.choices.is_whole_cluster()) {
    step("the users", [&] { return restore_users(admin, plan, outcome.users); });
    step("the quotas", [&] { return restore_quotas(security, image.security(), outcome.quotas); });
  }
  step("the ACLs", [&] { return restore_acls(security, plan.acls, outcome.acls); });
}

} // namespace troupe::operations
