// The controller's decisions on ACLs, users and quotas.
#include "runtime/metadata/controller/controller_core.hpp"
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
  std::vector<record> records(what.quotas.begin(), what.quotas.end());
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

} // namespace

error check_security_level(const metadata_image& image) {
  if (image.level() >= metadata_level::large_batches)
    return {};
  return {errc::unsupported_version,
          "users, ACLs and quotas require metadata.version 8: " + std::string{finalize_upgrade_hint}};
}

decision controller_core::on(const alter_security& what) {
  for (auto& refused : {check_security_level(*tentative_), exceeded_security_limit(tentative_->security(), what)})
    if (refused != errc::none)
      return {{}, alter_security_reply{refused}};
  alter_security_reply answer;
  auto records = security_records(tentative_->security(), what, answer);
  if (records.size() > security_changes_max)
    return {{},
            alter_security_reply{{errc::policy_violation,
                                  "a request can make at most " + std::to_string(security_changes_max) + " changes"}}};
  decision made{{}, std::move(answer)};
  draft(made, std::move(records));
  return made;
}

// Only once in a cluster's life, so that a deleted user or an old password never comes back.
void controller_core::bootstrap_users(decision& into) {
  const auto& credentials = config_.bootstrap_credentials;
  if (!credentials.empty() && !tentative_->security().had_users() && check_security_level(*tentative_) == errc::none)
    draft(into, std::vector<record>(credentials.begin(), credentials.end()));
}

} // namespace troupe::metadata
