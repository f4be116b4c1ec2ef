#define CAF_SUITE metadata_cache
#include "actors/controller/metadata_cache.hpp"
#include "runtime/metadata/records.hpp"

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;

CAF_TEST_FIXTURE_SCOPE(metadata_cache_tests, test_coordinator_fixture<>)

CAF_TEST(a subscriber that lags holds only a few images and misses no change) {
  std::vector<metadata_update> seen;
  auto cache = sys.spawn(metadata_cache);
  auto slow = sys.spawn([&seen]() -> metadata_subscriber::behavior_type {
    return {[&seen](const metadata_update& m) { seen.push_back(m); }};
  });
  caf::anon_send(cache, metadata_subscription{slow});
  sched.run();
  auto image = metadata::metadata_image::empty();
  std::vector<std::weak_ptr<const metadata::metadata_image>> published;
  for (int n = 1; n <= 100; ++n) {
    std::vector<metadata::record> records{
        metadata::register_broker_record{node_id{n}, {}, metadata::broker_epoch{n}, {}, {}}};
    auto next = metadata::apply(image, records, image->version() + 1).value();
    published.push_back(image = next.image);
    caf::anon_send(cache, metadata_update{image, std::make_shared<metadata::metadata_delta>(next.delta)});
    while (sched.prioritize(cache))
      sched.run_once();
  }
  CAF_CHECK_EQUAL(std::ranges::count_if(published, [](const auto& one) { return !one.expired(); }), 5);
  sched.run();
  CAF_REQUIRE_EQUAL(seen.size(), 5u);
  CAF_CHECK(seen[4].image == image && seen[4].delta->from == seen[3].delta->to);
  CAF_CHECK_EQUAL(seen[4].delta->brokers.size(), 96u);
  caf::anon_send_exit(cache, caf::exit_reason::kill);
  sched.run();
}

CAF_TEST_FIXTURE_SCOPE_END()
