// Who comes back with a log that starts behind the place where its history and that of the others part.
#define CAF_SUITE unclean_elections
#include "tests/integration/replicas/replica_workshop.hpp"

#include <spdlog/spdlog.h>

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

namespace {

constexpr int records = 12;

/// Node 1 led alone up to 10, and deleted what lies below `log_start`; both have only the first record in common. Node
/// 2 leads now, and has `records` of them.
struct workshop : replica_workshop {
  workshop(std::int64_t log_start, bool to_segments) : replica_workshop(2) {
    spdlog::set_level(spdlog::level::off);
    store_in_segments(to_segments);
    make_topic({1, 2}, {{"min.insync.replicas", "1"}, {"unclean.leader.election.enable", "true"}});
    CAF_REQUIRE_EQUAL(write("0"), 0);
    lose(2);
    for (int i = 1; i < 10; ++i)
      CAF_REQUIRE_EQUAL(write("lost"), i);
    CAF_REQUIRE_EQUAL(delete_before(log_start), log_start);
    pass(1s);
    lose(1);
    start(2);
    CAF_REQUIRE(pass_until([&] { return leader() == 2; }, 1s)); // once it has reported its log
    for (int i = 1; i < records; ++i)
      CAF_REQUIRE_EQUAL(write(std::to_string(i)), i);
  }

  void lose(int id) {
    crash(id);
    fence(id);
  }

  bool agree() {
    return isr() == "1 2" && counters(1).log_end.value() == records && counters(2).log_end.value() == records
           && counters(1).high_watermark.value() == records;
  }

  /// Whether node 1 has everything, and leaves it to node 2 when it leads.
  bool nothing_is_lost() {
    if (!pass_until([&] { return agree(); }))
      return false;
    lose(2);
    if (leader() != 1 || !pass_until([&] { return latest() == std::to_string(records); }))
      return false;
    std::vector<std::string> wanted;
    for (int i = 0; i < records; ++i)
      wanted.push_back(std::to_string(i));
    auto all = read_all() == wanted;
    start(2);
    return all && pass_until([&] { return agree(); }) && counters(2).log_start.value() == 0;
  }
};

} // namespace

CAF_TEST(a late log start takes nothing from the others that was acknowledged since) {
  for (auto log_start : {8, 10}) // 10: all has expired
    for (auto to_segments : {false, true}) {
      workshop w{log_start, to_segments};
      w.start(1);
      CAF_CHECK(w.nothing_is_lost());
    }
}

CAF_TEST(nor does it if the node dies before its checkpoint says that the log begins anew) {
  for (auto log_start : {8, 10})
    for (auto to_segments : {false, true}) {
      workshop w{log_start, to_segments};
      w.disk(1).fail_always("write", "data/checkpoint", errc::no_space);
      w.start(1);
      w.pass(100ms);
      w.crash(1, true);
      w.disk(1).clear_failures();
      w.start(1);
      CAF_CHECK(w.nothing_is_lost());
    }
}
