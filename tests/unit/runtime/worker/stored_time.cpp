#define CAF_SUITE stored_time
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/worker/time/stored_time.hpp"

#include <algorithm>

using namespace troupe;
using namespace troupe::worker;

namespace {

using texts = std::vector<std::string>;

constexpr std::int64_t wall_now_ms = 1'000'000;

struct timed_store {
  state_store store{1 << 20};
  stored_time times{store};

  texts scan(key_order order) {
    texts keys;
    auto& table = store.table("t");
    for (auto row = table.first_from(order, std::nullopt); row; row = table.first_after(order, row->key))
      keys.emplace_back(row->key);
    return keys;
  }

  texts take_due(std::optional<std::int64_t> wall_ms) {
    texts keys;
    while (auto due = times.take_due(wall_ms))
      keys.push_back(due->key);
    return keys;
  }

  void commit_to(timed_store& copy) {
    store.take_changes([&](auto key, auto value) { CAF_REQUIRE(copy.store.restore(key, value)); });
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(stored_time_tests, timed_store)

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
      times.unschedule(key);
      CAF_REQUIRE(store.table("t").set(key, std::nullopt));
    } else {
      CAF_REQUIRE(times.schedule(key, time_domain::wall, model[key] = static_cast<std::int64_t>(random.below(50)) - 9));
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
  CAF_REQUIRE(times.start_watermark(5, wall_now_ms));
  CAF_REQUIRE(times.schedule("k", time_domain::wall, 100));
  CAF_REQUIRE(times.schedule("k", time_domain::event, 10));
  CAF_CHECK_EQUAL(times.pending_count(), 1u);
  CAF_CHECK(times.scheduled("k") == 10);
  CAF_CHECK_EQUAL(take_due(1'000), texts{});
  times.observe(10, wall_now_ms);
  CAF_CHECK_EQUAL(take_due(std::nullopt), texts{"k"});
}

CAF_TEST(the watermark costs nothing until it is used and ignores the far future) {
  times.observe(7, wall_now_ms);
  CAF_CHECK(!times.is_used() && !store.has_changes());
  CAF_REQUIRE(times.start_watermark(9, wall_now_ms));
  times.observe(8, wall_now_ms);
  times.observe(wall_now_ms + event_time_ahead_max_ms + 1, wall_now_ms);
  timed_store copy;
  commit_to(copy);
  CAF_CHECK(copy.times.watermark() == 9);
}

CAF_TEST(an idle watermark follows the clock as far as the next timer) {
  CAF_REQUIRE(times.start_watermark(1'000, wall_now_ms));
  CAF_REQUIRE(times.schedule("near", time_domain::event, 1'010));
  CAF_REQUIRE(times.schedule("far", time_domain::event, 1'500));
  times.note_activity(50);
  CAF_CHECK(!times.idle_due_ms());
  CAF_REQUIRE(times.set_idle("w", 100));
  times.advance_idle(149);
  CAF_CHECK_EQUAL(take_due(std::nullopt), texts{});
  times.advance_idle(150);
  CAF_CHECK_EQUAL(take_due(std::nullopt), texts{"near"});
  CAF_CHECK(times.watermark() == 1'010 && times.idle_due_ms() == 550);
}

CAF_TEST(put replaces an expiry time and set keeps it) {
  auto& table = store.table("t");
  for (const auto* key : {"expires", "kept", "cleared", "later"})
    CAF_REQUIRE(table.put(key, "", 10));
  CAF_REQUIRE(table.set("kept", "new") && table.put("cleared", "new") && table.put("later", "new", 11));
  timed_store copy;
  commit_to(copy);
  CAF_CHECK(copy.times.wall_due_ms() == 10);
  copy.times.expire(10);
  CAF_CHECK_EQUAL(copy.scan(key_order::bytes), (texts{"cleared", "later"}));
  CAF_REQUIRE(copy.store.table("t").put("later", std::nullopt));
  CAF_CHECK(!copy.times.wall_due_ms());
}

CAF_TEST(an entry whose expiry time has no room is not stored) {
  state_store small{state_entry_overhead_bytes + 10};
  CAF_CHECK(small.table("t").put("k", "v", 10).error() == errc::no_space);
  CAF_CHECK_EQUAL(small.size_bytes(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()
