#include "actors/admin_client/declaration_admin.hpp"

#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/wire/alter_configs.hpp"

namespace troupe::admin_requests {

namespace {

constexpr auto declaration_resource = static_cast<std::int8_t>(metadata::resource_kind::declaration);
constexpr std::size_t entries_per_request = 500;

} // namespace

result<metadata::owners_by_entry> list_declarations(admin_client& admin) {
  const auto configs = admin.describe_configs({admin_client::resource_type{declaration_resource}, ""});
  // Apache Kafka, an older release and a cluster below the level all refuse the type of resource.
  if (!configs && configs.error() == errc::invalid_request)
    return fail(errc::unsupported_version,
                "only a Troupe cluster at metadata.version 16 records what a file has declared; "
                    + std::string{metadata::finalize_upgrade_hint});
  if (!configs)
    return fail(configs.error().code, configs.error().detail);
  metadata::owners_by_entry all;
  for (const auto& one : *configs)
    all[one.name].insert(one.value.value_or(""));
  return all;
}

result<void> alter_declarations(admin_client& admin, const metadata::owners_by_entry& added,
                                const metadata::owners_by_entry& removed) {
  using metadata::config_operation;
  std::map<std::string, std::map<std::string, config_operation>> changes;
  for (const auto& [table, operation] :
       {std::pair{&removed, config_operation::remove}, {&added, config_operation::set}})
    for (const auto& [entry, owners] : *table)
      for (const auto& owner : owners)
        changes[entry][owner] = operation;
  result<void> outcome;
  for (auto next = changes.begin(); next != changes.end();) {
    wire::incremental_alter_configs_request request;
    for (; next != changes.end() && request.resources.size() < entries_per_request; ++next) {
      request.resources.push_back({declaration_resource, next->first, {}});
      for (const auto& [owner, operation] : next->second)
        request.resources.back().configs.push_back({owner, static_cast<std::int8_t>(operation), std::string{}});
    }
    auto response = admin.call_any<wire::incremental_alter_configs_response>(request);
    if (!response)
      return fail(std::move(response));
    for (const auto& one : response->responses) {
      auto done = kafka_result(one.error_code, one.error_message);
      if (done)
        continue;
      if (done.error() != errc::permission_denied && done.error() != errc::topic_authorization_failed)
        return done;
      outcome = fail(errc::permission_denied,
                     "that needs Delete on a topic, AlterConfigs on a group, AlterConfigs on the cluster for a quota, "
                     "and otherwise Alter on the cluster");
    }
  }
  return outcome;
}

} // namespace troupe::admin_requests
