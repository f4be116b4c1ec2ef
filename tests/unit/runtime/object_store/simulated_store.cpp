#define CAF_SUITE simulated_store
#include "caf/test/unit_test.hpp"

#include "tests/support/object_store_helpers.hpp"
#include "tests/support/virtual_bucket.hpp"

using namespace troupe;
using namespace troupe::objects;

namespace {

struct fixture : test::virtual_bucket {
  explicit fixture(std::uint64_t seed = 1) : virtual_bucket(seed) {
    bucket.before_put = [this](const std::string& key, const bytes&) { note("stored " + key); };
    bucket.before_remove = [this](const std::string& key) { note("removed " + key); };
  }

  void note(const std::string& event) {
    events.push_back(event);
    times_ms.push_back(now_ms);
  }

  completion<void> noted() {
    return [this](const result<void>& outcome) { note(outcome ? "ok" : std::string{name(outcome.error().code)}); };
  }

  void put(const std::string& key) { store->put(key, {bytes::copy_of("abc")}, noted()); }

  std::unique_ptr<simulated_object_store> store = std::make_unique<simulated_object_store>(bucket);
  std::vector<std::string> events;
  std::vector<std::int64_t> times_ms;
};

using event_list = std::vector<std::string>;

} // namespace

CAF_TEST_FIXTURE_SCOPE(simulated_store_scope, fixture)

CAF_TEST(a_seed_determines_the_run) {
  auto history = [](std::uint64_t seed) {
    fixture world{seed};
    world.bucket.faults = {
        .latency_max_ms = 100, .failure_one_in = 4, .late_put_one_in = 4, .unanswered_put_one_in = 4};
    for (int i = 0; i < 50; ++i)
      world.put(std::to_string(i));
    world.run();
    return std::pair{world.events, world.times_ms};
  };
  CAF_CHECK(history(1) == history(1) && history(1) != history(2));
}

CAF_TEST(an_outage_has_no_effect) {
  bucket.faults.is_down = true;
  put("a");
  bucket.faults.is_down = false;
  store->is_disconnected = true;
  put("a");
  CAF_CHECK(events.empty());
  run();
  CAF_CHECK_EQUAL(events, event_list({"io_error", "io_error"}));
  CAF_CHECK_EQUAL(bucket.counters().puts, 2u);
}

CAF_TEST(failed_puts_may_land) {
  bucket.faults = {.late_put_one_in = 1};
  put("late");
  run();
  bucket.faults = {.unanswered_put_one_in = 1};
  auto began_ms = now_ms;
  put("unanswered");
  run();
  CAF_CHECK_EQUAL(events, event_list({"io_error", "stored late", "stored unanswered", "timed_out"}));
  CAF_CHECK_EQUAL(now_ms - began_ms, bucket.faults.timeout_ms);
}

CAF_TEST(a_destroyed_handle_releases_its_completions_and_its_puts_land) {
  auto owner = std::make_shared<int>();
  store->put("a", {}, [this, owner](const auto&) { note("completed"); });
  store.reset();
  CAF_CHECK_EQUAL(owner.use_count(), 1);
  run();
  CAF_CHECK_EQUAL(events, event_list({"stored a"}));
}

CAF_TEST(a_partial_remove_fails_and_leaves_some) {
  std::vector<std::string> keys;
  for (int i = 0; i < 40; ++i)
    put(keys.emplace_back(std::to_string(i)));
  run();
  bucket.faults.partial_remove_one_in = 1;
  store->remove(keys, noted());
  run();
  CAF_CHECK_EQUAL(events.back(), "io_error");
  CAF_CHECK(!bucket.objects().empty() && bucket.objects().size() < keys.size());
}

CAF_TEST(damage_changes_no_earlier_copy) {
  put("a");
  run();
  auto earlier = bucket.objects().at("a");
  bucket.flip_byte("a", 1);
  CAF_CHECK(earlier.view() == "abc" && bucket.objects().at("a") != earlier);
  bucket.drop("a");
  CAF_CHECK(bucket.objects().empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
