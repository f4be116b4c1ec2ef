#define CAF_SUITE time_tables
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/worker/time/watermark.hpp"

#include <algorithm>

using namespace troupe;
using namespace troupe::worker;

namespace {

using texts = std::vector<std::string>;

constexpr wall_instant now{1'000'000};

struct timed_store {
  state_store store{1 << 20};
  time_tables times{store};
  watermark event_time{times};

  void observe(std::int64_t time_ms) {
    event_time.advance({event_instant{time_ms}}, now, [] { return std::optional<event_instant>{}; });
  }

  texts scan(key_order order) {
    texts keys;
    auto& table = store.table("t");
    for (auto row = table.first_from(order, std::nullopt); row; row = table.first_after(order, row->key))
      keys.emplace_back(row->key);
    return keys;
  }

  texts take_due(std::optional<std::int64_t> wall_ms) {
    texts keys;
    while (auto due = times.take_due(to_instant<wall_instant>(wall_ms)))
      keys.push_back(due->key);
    return keys;
  }

  void commit_to(timed_store& copy) {
    store.take_changes([&](auto key, auto value) { CAF_REQUIRE(copy.store.restore(key, value)); });
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(time_tables_tests, timed_store)

CAF_TEST(numbers scan in numeric order) {
  for (const auto* key : {"10", "-2", "9", "0", "-11"})
    CAF_REQUIRE(store.table("t").set(key, ""));
  CAF_CHECK_EQUAL(scan(key_order::integer), (texts{"-11", "-2", "0", "9", "10"}));
  CAF_CHECK_EQUAL(scan(key_order::bytes), (texts{"-11", "-2", "0", "10", "9"}));
  for (const auto* key : {"nan", "9.5", "1e-05", "-inf"})
    CAF_REQUIRE(store.table("t").set(key, ""));
  CAF_CHECK_EQUAL(scan(key_order::real), (texts{"-inf", "-11", "-2", "0", "1e-05", "9", "9.5", "10", "nan"}));
}

CAF_TEST(scans and timers follow random changes and roll backs and so does a restored copy) {
  random_source random{3};
  timed_store copy;
  std::map<std::string, std::int64_t> model;
  auto accepted = model;
  for (int step = 0; step < 1'500; ++step) {
    const auto key = std::to_string(random.below(25));
    if (random.one_in(3)) {
      model.erase(key);
      times.unschedule({key});
      CAF_REQUIRE(store.table("t").set(key, std::nullopt));
    } else {
      model[key] = static_cast<std::int64_t>(random.below(50)) - 9;
      CAF_REQUIRE(times.schedule({key}, wall_instant{model[key]}));
      CAF_REQUIRE(store.table("t").set(key, ""));
    }
    if (!random.one_in(4))
      continue;
    if (random.one_in(2)) {
      store.roll_back();
      model = accepted;
    }
    commit_to(copy);
    accepted = model;
    texts keys;
    for (const auto& [one, due_ms] : model)
      keys.push_back(one);
    CAF_REQUIRE(scan(key_order::bytes) == keys && copy.scan(key_order::bytes) == keys);
    std::erase_if(keys, [&](const auto& one) { return model[one] > 20; });
    std::ranges::stable_sort(keys, {}, [&](const auto& one) { return model[one]; });
    CAF_REQUIRE(take_due(20) == keys && copy.take_due(20) == keys);
    store.roll_back();
    copy.store.roll_back();
  }
}

CAF_TEST(a key has one timer in either domain) {
  CAF_REQUIRE(event_time.begin(event_instant{5}, now));
  CAF_REQUIRE(times.schedule({"k"}, wall_instant{100}));
  CAF_REQUIRE(times.schedule({"k"}, event_instant{10}));
  CAF_CHECK_EQUAL(times.pending_count(), 1u);
  CAF_CHECK(times.scheduled_ms("k") == 10);
  CAF_CHECK_EQUAL(take_due(1'000), texts{});
  observe(10);
  CAF_CHECK_EQUAL(take_due(std::nullopt), texts{"k"});
}

CAF_TEST(the watermark costs nothing until it is used and ignores the far future) {
  observe(7);
  CAF_CHECK(!times.is_used() && !store.has_changes());
  CAF_REQUIRE(event_time.begin(event_instant{9}, now));
  observe(8);
  observe(now.value() + event_time_ahead_max_ms + 1);
  timed_store copy;
  commit_to(copy);
  CAF_CHECK(copy.times.watermark() == event_instant{9});
}

CAF_TEST(an idle watermark follows the clock as far as the next timer) {
  CAF_REQUIRE(event_time.begin(event_instant{1'000}, now));
  CAF_REQUIRE(times.schedule({"near"}, event_instant{1'010}));
  CAF_REQUIRE(times.schedule({"far"}, event_instant{1'500}));
  event_time.start({}, false, now);
  observe(1'000);
  event_time.end_step(now + 50);
  CAF_CHECK(!event_time.idle_due());
  CAF_REQUIRE(times.set_idle("w", 100));
  event_time.catch_up(now + 149, now + 149);
  CAF_CHECK_EQUAL(take_due(std::nullopt), texts{});
  event_time.catch_up(now + 150, now + 150);
  CAF_CHECK_EQUAL(take_due(std::nullopt), texts{"near"});
  CAF_CHECK(times.watermark() == event_instant{1'010} && event_time.idle_due() == now + 550);
}

CAF_TEST(put replaces an expiry time and set keeps it) {
  auto& table = store.table("t");
  for (const auto* key : {"expires", "kept", "cleared", "later"})
    CAF_REQUIRE(table.put(key, "", 10));
  CAF_REQUIRE(table.set("kept", "new") && table.put("cleared", "new") && table.put("later", "new", 11));
  timed_store copy;
  commit_to(copy);
  CAF_CHECK(copy.times.expiry_due(wall_bound::unlimited()) == wall_instant{10});
  copy.times.expire(wall_instant{10}, wall_bound::unlimited());
  CAF_CHECK_EQUAL(copy.scan(key_order::bytes), (texts{"cleared", "later"}));
  CAF_REQUIRE(copy.store.table("t").put("later", std::nullopt));
  CAF_CHECK(!copy.times.expiry_due(wall_bound::unlimited()));
}

CAF_TEST(an entry whose expiry time has no room is not stored) {
  state_store small{state_entry_overhead_bytes + 10};
  CAF_CHECK(small.table("t").put("k", "v", 10).error() == errc::no_space);
  CAF_CHECK_EQUAL(small.size_bytes(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()
