#include "actors/operations/link/check_steps.hpp"

#include "actors/admin_client/link_admin.hpp"
#include "runtime/mirror/descriptions.hpp"
#include "runtime/mirror/source_access.hpp"
#include <filesystem>

namespace troupe::operations {

namespace {

/// Every broker logs in to the source, with its own file of the same name.
void check_brokers_reach_source(link_check& check) {
  wire::alter_link_request request{.name = "link-check",
                                   .settings = mirror::convert_settings<wire::link_settings_fields>(check.settings),
                                   .validate_only = true};
  request.settings.source_config = std::filesystem::path{check.settings.source_config}.filename().string();
  if (auto valid = admin_requests::alter_link(check.destination, metadata::link_action::create, request); !valid)
    check.add(check.settings.source_config.empty() ? finding_severity::error : finding_severity::warning, "create", "",
              "`troupe link create` would fail: " + valid.error().detail);
}

} // namespace

result<void> run_link_checks(link_check& check) {
  if (auto own = admin_requests::describe_links(check.destination, {.topics = std::vector<std::string>{}}); !own)
    return fail(std::move(own));
  auto versions = check.source.call_any<wire::api_versions_response>(wire::api_versions_request{"troupe-link", "1"});
  if (!versions)
    return fail(std::move(versions).transform_error(at_the_source));
  if (auto usable = mirror::check_source_version(*versions); !usable) {
    check.add(finding_severity::error, "source_version", "",
              usable.error().detail + "; upgrade it, or use MirrorMaker");
    return {};
  }
  auto there = check.source.describe_cluster().transform_error(at_the_source);
  auto here = there ? check.destination.describe_cluster() : there;
  if (!here)
    return fail(std::move(here));
  if (there->id == here->id)
    return fail(errc::wrong_cluster, "--source and --server are the same cluster, " + here->id);
  check.source_cluster_id = there->id;
  return check_source_topics(check).and_then([&] { return check_new_mirrors(check); }).transform([&] {
    check_source_partitions(check);
    check_disk_space(check);
    check_source_groups(check);
    check_source_security(check);
    check_brokers_reach_source(check);
  });
}

} // namespace troupe::operations
