#define CAF_SUITE view_changes
#include "tests/unit/actors/kafka/kafka_node.hpp"

#include "actors/kafka/handlers/idle_partitions.hpp"
#include "actors/kafka/server/latest_view.hpp"
#include "runtime/metadata/records.hpp"

using namespace troupe;

CAF_TEST_FIXTURE_SCOPE(view_changes, kafka_node)

CAF_TEST(an upload leaves fetch sessions alone and other changes do not ) {
  create("t");
  broker_view view;
  view.set_image(core.image(), {});
  auto watcher_after = [&](const metadata::record& change) {
    auto next = metadata::apply(view.image, {&change, 1}, ++version).value();
    view.set_image(next.image, next.delta);
    session->on(view_update{std::make_shared<broker_view>(view)});
    wire::fetch_request request;
    request.max_wait_ms = request.min_bytes = 1;
    return session->environment().idle->watcher_for(request);
  };
  auto first = watcher_after(metadata::feature_level_record{"metadata.version", 14});
  const metadata::tier_record upload{
      view.image->find_topic("t")->id, partition_id{0}, {metadata::tier_kind::tiered, 1}};
  CAF_CHECK_EQUAL(watcher_after(upload), first);
  CAF_CHECK_NOT_EQUAL(watcher_after(metadata::feature_level_record{"metadata.version", 15}), first);
}

CAF_TEST(a lost route interrupts requests and a new one does not ) {
  auto actor = caf::actor_cast<partition_actor>(session->environment().self);
  broker_view view;
  view.set_image(core.image(), {});
  auto interrupts = [&](const std::vector<partition_actor>& routes) {
    auto before = view;
    view.set_routes({}, std::make_shared<std::vector<partition_actor>>(routes));
    return kafka::interrupts_requests(before, view);
  };
  CAF_CHECK(!interrupts({actor, {}}));
  CAF_CHECK(!interrupts({actor, actor}));
  CAF_CHECK(interrupts({{}, actor}));
  CAF_CHECK(interrupts({}));
}

CAF_TEST_FIXTURE_SCOPE_END()
