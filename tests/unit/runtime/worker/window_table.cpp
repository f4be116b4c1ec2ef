#define CAF_SUITE window_table
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/worker/time/time_tables.hpp"
#include "runtime/worker/time/window_table.hpp"

#include <algorithm>

using namespace troupe;
using namespace troupe::worker;

namespace {

/// Counts by key, start and end.
using window_counts = std::map<std::tuple<std::string, std::int64_t, std::int64_t>, std::size_t>;

struct counter {
  explicit counter(window_spans spans) : windows(store.table("__troupe.window.w"), spans) {
    CAF_REQUIRE(times.start_watermark());
  }

  void advance(std::int64_t time_ms) {
    if (event_instant{time_ms} > times.watermark())
      times.set_watermark(event_instant{time_ms});
    while (auto due = times.take_due_event()) {
      auto one = parse_window({due->key, due->value});
      CAF_REQUIRE(closed.try_emplace({std::string{one.key}, one.start_ms, one.end_ms}, one.value.size()).second);
    }
  }

  bool add(const std::string& key, std::int64_t time_ms) {
    advance(time_ms);
    auto count = [](const std::vector<std::string>& values) {
      std::string all = "|";
      for (const auto& one : values)
        all += one;
      return all;
    };
    return windows.add(key, time_ms, times.watermark()->value(), count).value();
  }

  state_store store{1 << 20};
  time_tables times{store};
  window_table windows;
  window_counts closed;
};

} // namespace

CAF_TEST(a record counts in its own window until the grace period ends) {
  counter minutes{{60, 60, 10}};
  CAF_CHECK(minutes.add("k", 59) && minutes.add("k", 69) && minutes.add("k", 0));
  CAF_CHECK(minutes.closed.empty());
  CAF_CHECK(minutes.add("k", 70) && !minutes.add("k", 59));
  CAF_CHECK(minutes.closed == (window_counts{{{"k", 0, 60}, 2}}));
}

CAF_TEST(a record joins two sessions) {
  counter visits{{5, 0, 20}};
  CAF_CHECK(visits.add("k", 10) && visits.add("k", 20) && visits.add("k", 26) && visits.add("k", 15));
  visits.advance(100);
  CAF_CHECK(visits.closed == (window_counts{{{"k", 10, 20}, 3}, {{"k", 26, 26}, 1}}));
  CAF_CHECK(!visits.add("k", 74) && visits.add("k", 75));
}

CAF_TEST(hopping windows over disordered records match a model) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    random_source random{seed};
    auto draw = [&](std::uint64_t bound) { return static_cast<std::int64_t>(random.below(bound)); };
    const auto advance = 1 + draw(10), size = advance + draw(25), grace = draw(15);
    counter tested{{size, advance, grace}};
    window_counts model;
    for (std::int64_t i = 0, latest = 0; i < 150; ++i) {
      const std::string key(random.below(3), '\0');
      const auto time = i + draw(60);
      latest = std::max(latest, time);
      bool is_counted = false;
      bool is_missed = false;
      for (std::int64_t start = 0; start <= time; start += advance)
        if (time < start + size && latest < start + size + grace)
          is_counted = ++model[{key, start, start + size}] > 0;
        else if (time < start + size)
          is_missed = true;
      CAF_REQUIRE(tested.add(key, time) == is_counted);
      CAF_REQUIRE(tested.windows.misses_window(time, latest) == is_missed);
    }
    tested.advance(1'000);
    CAF_REQUIRE(tested.closed == model);
  }
}

CAF_TEST(sessions do not depend on the order of records within the grace period) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    random_source random{seed};
    constexpr std::int64_t gap = 4, disorder = 30;
    counter tested{{gap, 0, disorder}};
    std::map<std::string, std::multiset<std::int64_t>> times;
    for (std::int64_t i = 0; i < 100; ++i) {
      const std::string key(random.below(2), 'k');
      CAF_REQUIRE(tested.add(key, *times[key].insert(2 * i + static_cast<std::int64_t>(random.below(disorder)))));
    }
    window_counts model;
    for (const auto& [key, all] : times)
      for (auto first = all.begin(); first != all.end();) {
        auto last = std::adjacent_find(first, all.end(), [](auto a, auto b) { return b - a > gap; });
        auto next = last == all.end() ? last : std::next(last);
        model[{key, *first, *std::prev(next)}] = static_cast<std::size_t>(std::distance(first, next));
        first = next;
      }
    tested.advance(1'000);
    CAF_REQUIRE(tested.closed == model);
  }
}
