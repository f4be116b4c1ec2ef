// Logs that start within a batch, because records were deleted up to there.
#define CAF_SUITE log_starts
#include "tests/integration/replicas/replica_workshop.hpp"

#include <spdlog/spdlog.h>

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Node 1 has two batches of ten records, without the first five; node 2 is to have them as well.
struct workshop : replica_workshop {
  explicit workshop(std::uint64_t seed = 1, bool to_segments = false) : replica_workshop(2, seed) {
    spdlog::set_level(spdlog::level::off);
    store_in_segments(to_segments);
    make_topic({1}, {{"min.insync.replicas", "1"}});
    CAF_REQUIRE_EQUAL(write_batch(values), 0);
    CAF_REQUIRE_EQUAL(write_batch(values), 10);
    CAF_REQUIRE_EQUAL(delete_before(5), 5);
    reassign({1, 2});
  }

  bool agree() {
    return isr() == "1 2" && counters(2).log_start.value() == counters(1).log_start.value()
           && counters(2).log_end.value() == counters(1).log_end.value();
  }

  /// Whether node 2 leads, with the batch that the log starts in and all that follows it.
  bool leads_with_all(std::int64_t log_start) {
    crash(1);
    fence(1);
    return leader() == 2 && pass_until([&] { return latest() == "20"; }) && counters(2).log_start.value() == log_start
           && read_all().size() == 20 && write("next") == 20;
  }

  const std::vector<std::string> values{"0", "1", "2", "3", "4", "5", "6", "7", "8", "9"};
};

} // namespace

CAF_TEST(who begins anew has the whole batch and starts where its leader does) {
  for (auto to_segments : {false, true}) {
    workshop w{1, to_segments};
    CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
    CAF_CHECK_EQUAL(w.counters(2).log_start.value(), 5);
    CAF_CHECK(w.leads_with_all(5));
  }
}

CAF_TEST(it has all of that after a restart) {
  for (auto to_segments : {false, true}) {
    workshop w{1, to_segments};
    CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
    w.pass(to_segments ? 1s : 0s);
    w.crash(2, true);
    w.start(2);
    CAF_CHECK_EQUAL(w.counters(2).log_start.value(), 5);
    CAF_CHECK_EQUAL(w.counters(2).log_end.value(), 20);
    CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
    CAF_CHECK(w.leads_with_all(5));
  }
}

CAF_TEST(more of the same batch may be deleted) {
  workshop w;
  CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
  CAF_CHECK_EQUAL(w.delete_before(7), 7);
  CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
  w.reassign({1});
  w.pass(1s);
  w.reassign({1, 2});
  CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
  CAF_CHECK(w.leads_with_all(7));
}

CAF_TEST(it has the whole batch after a restart though more of that was deleted before it was flushed) {
  workshop w;
  CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
  CAF_CHECK_EQUAL(w.delete_before(7), 7);
  CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
  w.crash(2, true);
  w.start(2);
  CAF_CHECK_EQUAL(w.counters(2).log_start.value(), 7);
  CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
  CAF_CHECK(w.leads_with_all(7));
}

CAF_TEST(it may die in any moment) {
  for (int ms = 0; ms < 30; ++ms) {
    workshop w{static_cast<std::uint64_t>(ms) + 1, ms % 2 == 0};
    w.pass(std::chrono::milliseconds{ms / 2});
    w.crash(2, true);
    w.start(2);
    CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
    CAF_REQUIRE(w.leads_with_all(5));
  }
}
