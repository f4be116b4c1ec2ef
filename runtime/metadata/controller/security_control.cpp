#include "runtime/metadata/controller/security_control.hpp"

#include "runtime/metadata/acl_rules.hpp"
#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metadata/security_image.hpp"

namespace troupe::metadata {

namespace {

error exceeded_security_limit(const security_image& image, const alter_security& what) {
  auto limit = [](std::size_t most, const char* of) {
    return error{errc::policy_violation, "a cluster can have at most " + std::to_string(most) + " " + of};
  };
  if (image.acl_count() + what.new_acls.size() > acls_max)
    return limit(acls_max, "ACLs");
  auto users = image.users().size();
  for (const auto& change : what.credentials)
    if (change.credential && !image.users().find(change.user) && ++users > users_max)
      return limit(users_max, "users");
  auto entities = image.quotas().size();
  for (const auto& change : what.quotas)
    if (change.value && !image.quotas().find(change.entity) && ++entities > quota_entities_max)
      return limit(quota_entities_max, "quota entities");
  return {};
}

std::vector<record> security_records(const security_image& image, const alter_security& what,
                                     alter_security_reply& answer) {
  // New values come first. An entity that had no quota in between would lose its owners (declarations.hpp).
  auto quotas = what.quotas;
  std::ranges::stable_partition(quotas, [](const quota_record& one) { return one.value.has_value(); });
  std::vector<record> records(quotas.begin(), quotas.end());
  for (const auto& acl : what.new_acls)
    records.emplace_back(acl_record{acl, true});
  for (const auto& filter : what.acl_deletions) {
    if (records.size() > security_changes_max)
      break;
    for (const auto& acl : answer.deleted_acls.emplace_back(image.find_acls(filter)))
      records.emplace_back(acl_record{acl, false});
  }
  std::set<std::string> not_found;
  for (const auto& change : what.credentials)
    if (!change.credential && !image.find_credential(change.user, change.hash))
      not_found.insert(change.user);
  for (const auto& change : what.credentials)
    if (!not_found.contains(change.user))
      records.emplace_back(change);
  answer.users_not_found.assign(not_found.begin(), not_found.end());
  return records;
}

/// An ACL that is added by hand, and so without a declaration, is no longer a link's to delete.
void release_from_links(const metadata_image& image, const std::vector<acl_binding>& acls, std::vector<record>& into) {
  const std::set<acl_binding> created{acls.begin(), acls.end()};
  const auto is_created = [&](const acl_binding& acl) {
    return created.contains(acl) && image.declarations().find(declared_entry(acl)) == nullptr;
  };
  for (const auto& [name, link] : image.links())
    if (std::ranges::any_of(link->acls, is_created)) {
      auto changed = *link;
      std::erase_if(changed.acls, is_created);
      into.emplace_back(link_record{std::move(changed)});
    }
  for (const auto& acl : created)
    if (const auto* sources = image.declarations().find(copied_acl_entry(acl)); sources != nullptr && is_created(acl))
      for (const auto& source : *sources)
        into.emplace_back(declaration_record{copied_acl_entry(acl), source, false});
}

} // namespace

fencing_reply security_control::decide(const report_acl_rules& what) {
  if (auto refusal = check_broker(what.node, what.epoch); refusal != errc::none)
    return {std::move(refusal)};
  std::optional<acl_rules> rules;
  if (what.is_enabled)
    rules = acl_rules{what.super_users, what.allows_if_no_acl};
  if (const auto changes = acl_rule_changes(image(), what.node, rules); !changes.empty())
    add(std::vector<record>(changes.begin(), changes.end()));
  return {};
}

alter_security_reply security_control::decide(const alter_security& what) {
  if (auto refused = exceeded_security_limit(image().security(), what); refused != errc::none)
    return {refused};
  alter_security_reply answer;
  auto records = security_records(image().security(), what, answer);
  if (records.size() > security_changes_max)
    return {
        {errc::policy_violation, "a request can make at most " + std::to_string(security_changes_max) + " changes"}};
  release_from_links(image(), what.new_acls, records);
  add(std::move(records));
  return answer;
}

void security_control::bootstrap_users() {
  const auto& credentials = config().bootstrap_credentials;
  if (!credentials.empty() && !image().cluster_id().empty() && !image().security().had_users())
    add(std::vector<record>(credentials.begin(), credentials.end()));
}

} // namespace troupe::metadata
