// Checks what the source's clients rely on besides topics: groups, ACLs, users and quotas.
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/link/check_steps.hpp"
#include "actors/operations/link/link_groups.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/mirror/acl_plan.hpp"
#include "runtime/mirror/group_plan.hpp"
#include "runtime/mirror/source_access.hpp"
#include "runtime/security/wire_conversion.hpp"

#include <charconv>
#include <set>
#include <troupe/security_admin.hpp>

namespace troupe::operations {

namespace {

void check_group_configs(link_check& check, const std::string& group) {
  const admin_client::resource resource{admin_client::resource_type::group, group};
  using entries = std::vector<admin_client::config_entry>;
  auto here = check.destination.describe_configs(resource).value_or(entries{});
  const auto there = check.source.describe_configs(resource);
  if (!there && admin_requests::is_unavailable(there.error()))
    check.add(finding_severity::warning, "group", group, "its configs could not be checked: " + there.error().detail);
  for (const auto& entry : there.value_or(entries{}))
    if (auto own = std::ranges::find(here, entry.name, &admin_client::config_entry::name);
        entry.source == admin_client::config_source::group && (own == here.end() || own->value != entry.value))
      check.add(finding_severity::warning, "group", group,
                "its config " + entry.name + " is not copied; set it here if you need it");
}

/// Kafka's default if the user may not read the brokers' configs.
std::int64_t offset_metadata_limit(admin_client& admin) {
  std::int64_t max_bytes = 4'096;
  auto brokers = admin.describe_cluster().value_or(admin_client::cluster_info{}).brokers;
  auto active = std::ranges::find_if(brokers, [](const auto& one) { return !one.is_fenced; });
  if (active == brokers.end())
    return max_bytes;
  if (auto entries = admin.describe_configs({admin_client::resource_type::broker, std::to_string(active->id)}))
    for (const auto& entry : *entries)
      if (entry.name == "offset.metadata.max.bytes" && entry.value)
        std::from_chars(entry.value->data(), entry.value->data() + entry.value->size(), max_bytes);
  return max_bytes;
}

/// The longest metadata of the group's offsets for the selected topics; nothing if it has no such offsets.
result<std::optional<std::size_t>> read_selected_offsets(link_check& check, const admin_client::group_listing& group) {
  std::optional<std::size_t> longest;
  auto take = [&](const std::string& topic, std::size_t size_bytes) {
    if (std::ranges::binary_search(check.topics, topic, {}, [](const checked_topic& one) { return one.info.name; }))
      longest = std::max(longest.value_or(0), size_bytes);
  };
  if (group.is_share())
    return offsets_of_group(check.source, group).transform([&](const admin_client::topic_offsets& starts) {
      for (const auto& [topic, partitions] : starts)
        take(topic, 0);
      return longest;
    });
  return fetch_group_commits(check.source, group.name, false).transform([&](const client::offset_map& commits) {
    for (const auto& [partition, commit] : commits)
      take(partition.topic, commit.metadata.size());
    return longest;
  });
}

/// `local`: this cluster's group of that name, or null.
void check_group_offsets(link_check& check, const admin_client::group_listing& group,
                         const admin_client::group_listing* local, std::int64_t metadata_max_bytes) {
  auto longest = read_selected_offsets(check, group).transform_error(at_the_source);
  if (!longest && is_denied(longest.error()))
    return check.add(finding_severity::error, "permission", group.name,
                     "the link's user may not read the group's offsets, which stops a promotion: give it Describe on "
                     "the group, or use --exclude-groups");
  if (!check.checked(longest, "the offsets of group " + group.name) || !*longest)
    return;
  if (std::cmp_greater(**longest, metadata_max_bytes))
    check.add(finding_severity::warning, "group", group.name,
              mirror::long_metadata_text(**longest, metadata_max_bytes));
  if (local && local->is_share() != group.is_share())
    check.add(finding_severity::error, "group", group.name,
              "only one of the clusters has it as a share group, which stops a promotion: delete it here, or use "
              "--exclude-groups");
}

/// A cluster without an authorizer has no ACLs.
result<std::optional<wire::describe_acls_response>> read_all_acls(admin_client& admin) {
  const wire::describe_acls_request request{security::acl_to_wire<wire::acl_filter_fields>(security::acl_filter{})};
  auto response = admin.call_any<wire::describe_acls_response>(request);
  if (!response)
    return fail(std::move(response));
  if (response->error_code == wire::number(wire::error_code::security_disabled))
    return std::nullopt;
  return kafka_result(response->error_code).transform([&] { return std::optional{std::move(*response)}; });
}

std::set<security::acl_binding> bindings_of(const wire::describe_acls_response& response) {
  std::set<security::acl_binding> all;
  for (const auto& resource : response.resources)
    for (const auto& entry : resource.acls)
      all.insert(security::acl_from_wire<security::acl_binding>(resource, entry));
  return all;
}

void check_source_acls(link_check& check) {
  auto there = read_all_acls(check.source).transform_error(at_the_source);
  auto is_wanted = !check.settings.acl_principals.empty();
  if (!there && is_wanted)
    return check.add(finding_severity::error, "permission", "", "cannot copy ACLs: " + there.error().detail);
  if (!check.checked(there, "ACLs") || !*there)
    return;
  auto here = read_all_acls(check.destination);
  if (!check.checked(here, "ACLs"))
    return;
  if (!*here && !(*there)->resources.empty())
    check.add(finding_severity::warning, "acl", "",
              "the source has ACLs, but this cluster has no authorizer and permits everything");
  auto covered = *here ? bindings_of(**here) : std::set<security::acl_binding>{};
  auto plan = is_wanted ? mirror::plan_acls(check.settings, **there) : mirror::acl_plan{};
  covered.insert(plan.wanted.begin(), plan.wanted.end());
  for (auto& note : plan.notes)
    check.add(finding_severity::warning, "acl", "", std::move(note));
  if (plan.wanted.size() > metadata::link_acls_max)
    check.add(finding_severity::error, "acl", "",
              counted(plan.wanted.size(), "ACL") + " are selected, and a link copies at most "
                  + with_commas(metadata::link_acls_max));
  const metadata::name_filter selected{check.settings.acl_principals};
  std::map<std::string, std::int64_t> missing;
  for (const auto& acl : bindings_of(**there))
    if (!covered.contains(acl) && !selected.matches(acl.principal))
      ++missing[acl.principal];
  for (const auto& [principal, count] : missing)
    check.add(finding_severity::warning, "acl", principal,
              counted(count, "ACL") + " would be missing here: select the principal with --acls");
}

/// Reports the entries of a table that only the source has. A source without the API has none.
template <class Table, class Report>
void report_missing(link_check& check, result<Table> (security_admin::*list)() const, const std::string& what,
                    Report report) {
  auto there = (security_admin{check.source}.*list)().transform_error(at_the_source);
  if ((!there && there.error() == errc::unsupported_version) || !check.checked(there, what) || there->empty())
    return;
  auto here = (security_admin{check.destination}.*list)();
  if (!check.checked(here, what))
    return;
  for (const auto& entry : *there)
    if (!here->contains(entry.first))
      report(entry.first);
}

} // namespace

void check_source_groups(link_check& check) {
  auto there = check.source.list_groups().transform_error(at_the_source);
  auto here = there ? check.destination.list_groups() : there;
  if (!check.checked(here, "groups"))
    return;
  const metadata::name_filter filter{check.settings.groups, check.settings.excluded_groups};
  auto metadata_max_bytes = offset_metadata_limit(check.destination);
  for (const auto& group : *there) {
    if (!filter.matches(group.name))
      continue;
    ++check.groups;
    check.shown->show([&] { return "checked " + counted(check.groups, "group"); });
    if (group.type != "classic")
      check_group_configs(check, group.name);
    auto local = std::ranges::equal_range(*here, group.name, {}, &admin_client::group_listing::name);
    check_group_offsets(check, group, local.empty() ? nullptr : &local.front(), metadata_max_bytes);
    if (!local.empty())
      check.add(finding_severity::warning, "group", group.name,
                "it exists here already, and gets no offsets if it has members or has committed here");
  }
  if (auto others = std::ssize(*there) - check.groups; others > 0)
    check.add(finding_severity::note, "group", "", "the offsets of " + counted(others, "group") + " are not selected");
}

void check_source_security(link_check& check) {
  auto cluster = check.source.call_any<wire::describe_cluster_response>(
      wire::describe_cluster_request{.include_cluster_authorized_operations = true});
  if (auto warning = cluster ? mirror::hidden_groups_warning(*cluster) : "";
      !warning.empty() && !check.settings.groups.empty())
    check.add(finding_severity::warning, "permission", "", std::move(warning));
  check_source_acls(check);
  report_missing(check, &security_admin::list_users, "SCRAM users", [&](const std::string& user) {
    check.add(finding_severity::warning, "user", user, "passwords cannot be copied: run `troupe user create`");
  });
  report_missing(check, &security_admin::list_quotas, "quotas", [&](const security::quota_entity& entity) {
    check.add(finding_severity::warning, "quota", security::to_text(entity),
              "quotas are not copied: run `troupe quota set`");
  });
}

} // namespace troupe::operations
