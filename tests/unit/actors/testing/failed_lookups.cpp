#define CAF_SUITE failed_lookups
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/permission_check.hpp"
#include "actors/operations/tier/attached_offsets.hpp"
#include "actors/operations/topic_changes.hpp"
#include "runtime/simulated/simulated_object_store.hpp"

#include <troupe/test_cluster.hpp>

using namespace troupe;

namespace {

struct silent_cluster : operations::progress_sink {
  silent_cluster() { nodes.kill("n1"); }
  void warn(const std::string& text) override { warnings += text; }

  testing::test_cluster nodes;
  admin_client admin{nodes.client().access(), {.timeout_ms = 1'000}};
  std::string warnings;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(outage, silent_cluster)

CAF_TEST(a permission is neither granted nor denied) {
  using on = security::acl_resource;
  for (auto resource : {on::topic, on::group, on::cluster, on::transactional_id}) {
    const auto allowed = operations::check_permissions(admin, {{security::acl_operation::read, resource, "name"}});
    CAF_REQUIRE(!allowed);
    CAF_CHECK(allowed.error() != errc::permission_denied);
    CAF_CHECK(allowed.error().detail.starts_with("cannot check the ACL Read"));
  }
}

CAF_TEST(more partitions may affect an unknown actor) {
  CAF_CHECK(operations::partition_discards(admin, "t", 2).at(0).starts_with("It is unknown"));
}

CAF_TEST(an attachment warns of the offsets that it cannot save) {
  objects::simulated_bucket bucket{1, [](std::int64_t, const std::function<void()>& step) { step(); }};
  operations::opened_store store;
  store.objects = std::make_unique<objects::simulated_object_store>(bucket);
  operations::live_store live;
  live.cluster_id = "c";
  // Only a broker writes to the store, so the step after the warning fails too.
  const auto saved = operations::save_group_offsets({{}, store, admin}, live, *this);
  CAF_CHECK(!saved && admin_requests::is_unavailable(saved.error()));
  CAF_CHECK(warnings.starts_with("cannot read the current group offsets"));
}

CAF_TEST_FIXTURE_SCOPE_END()
