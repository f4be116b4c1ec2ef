#include "runtime/mirror/acl_plan.hpp"

#include "runtime/metadata/acl_scope.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/security/acl.hpp"
#include "runtime/security/wire_conversion.hpp"

#include <set>

namespace troupe::mirror {

namespace {

constexpr std::size_t acl_notes_max = 20;

bool is_denial_for_all(const metadata::acl_binding& acl) {
  return acl.permission == metadata::acl_permission::deny && acl.principal == "User:*";
}

bool is_write_fence(const metadata::acl_binding& acl) {
  return is_denial_for_all(acl) && acl.resource == metadata::acl_resource::topic
         && acl.operation == metadata::acl_operation::write && acl.host == "*";
}

} // namespace

bool copies_acl(const metadata::name_filter& principals, const metadata::acl_binding& acl) {
  return (principals.matches(acl.principal) || is_denial_for_all(acl)) && !is_write_fence(acl);
}

acl_plan plan_acls(const metadata::link_settings& settings, const wire::describe_acls_response& source) {
  const metadata::name_filter principals{settings.acl_principals};
  std::set<metadata::acl_binding> wanted;
  acl_plan plan;
  auto note = [&plan](std::string text) {
    if (plan.notes.size() < acl_notes_max)
      plan.notes.push_back(std::move(text));
  };
  for (const auto& resource : source.resources)
    for (const auto& entry : resource.acls) {
      auto acl = security::acl_from_wire<metadata::acl_binding>(resource, entry);
      if (!copies_acl(principals, acl) && !is_write_fence(acl))
        continue;
      if (is_write_fence(acl))
        note("the ACL that denies User:* to write to topic " + acl.name + " is not copied");
      else if (auto valid = security::validate(acl); !valid)
        note("an ACL of " + acl.principal + " on " + acl.name + " is not copied: " + valid.error().detail);
      else
        wanted.insert(std::move(acl));
    }
  plan.wanted.assign(wanted.begin(), wanted.end());
  return plan;
}

bool needs_acl_sync(const metadata::metadata_image& image, const metadata::cluster_link& link,
                    const std::vector<metadata::acl_binding>& wanted) {
  return !std::ranges::includes(wanted, link.acls)
         || !std::ranges::all_of(wanted, [&](const auto& acl) { return has_acl(image, acl); });
}

std::vector<std::string> local_right_notes(const metadata::metadata_image& image, const metadata::cluster_link& link,
                                           const std::vector<metadata::acl_binding>& wanted) {
  const metadata::name_filter principals{link.settings.acl_principals};
  const auto topics = metadata::topics_of_link(image, link.name);
  std::vector<std::string> notes;
  for (const auto& acl : image.security().find_acls(
           {.resource = metadata::acl_resource::topic, .permission = metadata::acl_permission::allow})) {
    const auto is_opened = [&](const auto& one) { return one->is_mirror() && metadata::covers_topic(acl, one->name); };
    if (notes.size() < acl_notes_max && !std::ranges::binary_search(wanted, acl)
        && !std::ranges::binary_search(link.acls, acl) && principals.matches(acl.principal)
        && std::ranges::any_of(topics, is_opened))
      notes.push_back("this cluster has an ACL on a mirror that the source lacks: " + security::to_text(acl));
  }
  return notes;
}

} // namespace troupe::mirror
