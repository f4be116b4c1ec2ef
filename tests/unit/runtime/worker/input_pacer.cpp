#define CAF_SUITE input_pacer
#include "caf/test/unit_test.hpp"

#include "runtime/worker/instance/input_pacer.hpp"

using namespace troupe::worker;

namespace {

/// An instance whose commits take 2 ms, and what its records have seen.
struct paced_instance {
  static constexpr std::int64_t commit_ms = 2;

  /// Records arrive at these intervals, whatever becomes of them.
  void receive(std::int64_t records, std::int64_t gap_ms) {
    const auto end_ms = now_ms + records * gap_ms;
    for (auto next_ms = now_ms; next_ms < end_ms;) {
      now_ms = std::max(now_ms, next_ms);
      std::int64_t work = 0;
      for (; next_ms <= now_ms && next_ms < end_ms; next_ms += gap_ms, ++work)
        longest_wait_ms = std::max(longest_wait_ms, now_ms - next_ms);
      commit(work);
    }
  }

  void commit(std::int64_t work) {
    const auto rest_ms = pacer.begin_commit(steady_instant{now_ms}, work);
    ++commits;
    rests += rest_ms > 0 ? 1 : 0;
    now_ms += std::max(rest_ms, commit_ms);
  }

  input_pacer pacer;
  std::int64_t now_ms = 1'000;
  std::int64_t commits = 0;
  std::int64_t rests = 0;
  std::int64_t longest_wait_ms = 0;
};

} // namespace

CAF_TEST(a steady trickle has one commit in each period) {
  for (const std::int64_t gap_ms : {1, 3, 15}) {
    paced_instance one;
    one.receive(30'000 / gap_ms, gap_ms);
    CAF_CHECK_LESS_OR_EQUAL(one.commits, 30'000 / input_pacer::period_ms + input_pacer::first_burst + 2);
    CAF_CHECK_LESS_OR_EQUAL(one.longest_wait_ms, input_pacer::period_ms);
  }
}

CAF_TEST(records that are a period apart never wait) {
  paced_instance one;
  one.receive(1'000, input_pacer::period_ms);
  CAF_CHECK_EQUAL(one.rests, 0);
}

CAF_TEST(a sender that waits for each result seldom meets a rest) {
  paced_instance one;
  while (one.commits < 5'000)
    one.commit(1);
  CAF_CHECK_LESS(one.rests, 50);
  one.receive(10'000, 1);
  one.commits = one.longest_wait_ms = 0;
  one.receive(3'000, 1);
  CAF_CHECK_LESS_OR_EQUAL(one.commits, 3'000 / input_pacer::period_ms + 2);
  CAF_CHECK_LESS_OR_EQUAL(one.longest_wait_ms, input_pacer::period_ms);
}

CAF_TEST(a caller ends the rest and starts a new burst) {
  paced_instance one;
  one.receive(1'000, 1);
  CAF_CHECK(one.pacer.serve_caller(steady_instant{one.now_ms - 1}));
  CAF_CHECK(!one.pacer.serve_caller(steady_instant{one.now_ms}));
  one.rests = 0;
  for (auto i = 0; i < input_pacer::first_burst; ++i)
    one.commit(5);
  CAF_CHECK_EQUAL(one.rests, 0);
}
