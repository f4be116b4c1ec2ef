#define CAF_SUITE joins
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"

#include <troupe/test_handler.hpp>

#include <set>

using namespace troupe;

namespace {

constexpr std::int64_t join_window_ms = 20;
constexpr std::int64_t join_grace_ms = 10;

struct pairing {
  join<int, int> pairs{"pairs",
                       std::chrono::milliseconds{join_window_ms},
                       {.grace = std::chrono::milliseconds{join_grace_ms}, .late = "late"}};

  void operator()(const message& input, context& in) const {
    auto send = [&](int left, int right) { in.send("out", left, right); };
    if (input.topic() == "left")
      pairs.left(input, in, send);
    else
      pairs.right(input, in, send);
  }
};

struct joined_record {
  int id = 0;
  bool is_left = false;
  std::uint64_t key = 0;
  std::int64_t time_ms = 0;
};

} // namespace

CAF_TEST(a join finds every pair of records that are not late) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    random_source random{seed};
    // It has room for the records of a few windows only.
    testing::test_handler handler{
        pairing{}, {.inputs = {"left", "right"}, .store_max_bytes = 10'000, .store = actor_store::memory}};
    std::vector<joined_record> accepted;
    std::int64_t watermark_ms = 0;
    std::size_t late = 0;
    for (int id = 0; id < 500; ++id) {
      const joined_record next{id, random.one_in(2), random.below(3),
                               id * 2 + static_cast<std::int64_t>(random.below(20))};
      handler.handle(next.is_left ? "left" : "right",
                     {.key = encoded(next.key), .value = encoded(id), .timestamp = next.time_ms});
      watermark_ms = std::max(watermark_ms, next.time_ms);
      if (next.time_ms + join_grace_ms < watermark_ms)
        ++late;
      else
        accepted.push_back(next);
    }
    std::multiset<std::pair<int, int>> expected;
    for (const auto& left : accepted)
      for (const auto& right : accepted)
        if (left.is_left && !right.is_left && left.key == right.key
            && std::abs(left.time_ms - right.time_ms) <= join_window_ms)
          expected.emplace(left.id, right.id);
    std::multiset<std::pair<int, int>> found;
    for (const auto& one : handler.sent("out"))
      found.emplace(one.key<int>(), one.value<int>());
    CAF_CHECK(!found.empty() && found == expected);
    CAF_CHECK(late > 0 && handler.sent("late").size() == late);
  }
}
