#define CAF_SUITE coordinator_pending_offsets
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/coordinator/group_story.hpp"

using namespace troupe;
using namespace troupe::coordinator;

namespace {

struct transaction_story : group_story {
  using group_story::group_story;

  std::string send(std::int64_t producer, std::int64_t at, const std::string& member = {}, int generation = -1) {
    return ask_code(commit_offsets{{member, {}},
                                   generation,
                                   {{{"t", 0}, offset{at}, no_leader_epoch, ""}},
                                   -1,
                                   offset_transaction{"id", producer_id{producer}, producer_epoch{0}}});
  }
  void end(std::int64_t producer, bool commits) { shard().replay_marker({producer_id{producer}, commits}); }
  bool is_unstable() {
    return reply<fetch_offsets_reply>(ask(fetch_offsets{std::vector<partition_name>{{"t", 0}}, true}))
        .offsets.at(0)
        .is_unstable;
  }
};

} // namespace

CAF_TEST(an offset is unstable from its admission to its marker) {
  for (auto commits : {true, false}) {
    transaction_story s;
    s.commit("", -1, 1);
    s.hold(true);
    s.send(7, 2);
    CAF_CHECK(s.is_unstable());
    s.hold(false);
    s.end(8, true);
    CAF_CHECK(s.is_unstable());
    CAF_CHECK_EQUAL(s.committed(), 1);
    s.end(7, commits);
    CAF_CHECK(!s.is_unstable() && !s.shard().awaits_markers());
    CAF_CHECK_EQUAL(s.committed(), commits ? 2 : 1);
  }
}

CAF_TEST(the later record wins whichever marker comes first) {
  transaction_story s;
  s.send(7, 1);
  s.send(8, 2);
  s.end(8, true);
  s.end(7, true);
  CAF_CHECK_EQUAL(s.committed(), 2);
  s.send(7, 3);
  s.commit("", -1, 4);
  s.end(7, true);
  CAF_CHECK_EQUAL(s.committed(), 4);
  s.send(7, 5);
  s.send(8, 6);
  s.end(8, false);
  s.end(7, true);
  CAF_CHECK_EQUAL(s.committed(), 5);
}

CAF_TEST(a marker does not restore what was deleted) {
  for (auto way : {0, 1, 2}) {
    transaction_story s;
    s.send(7, 1);
    if (way == 0)
      s.forget([](const auto&, const auto&) { return true; });
    else
      s.ask(way == 1 ? group_command{delete_group{}} : delete_offsets{{{"t", 0}}});
    s.end(7, true);
    CAF_CHECK_EQUAL(s.committed(), -1);
    CAF_CHECK_EQUAL(s.shard().count().groups, 0u);
  }
}

CAF_TEST(expiry spares a partition with a pending offset) {
  transaction_story s{{.offsets_retention_ms = 1'000, .offsets_retention_check_interval_ms = 1'000}};
  s.commit("", -1, 1);
  s.send(7, 2);
  s.pass(5'000);
  s.end(7, true);
  CAF_CHECK_EQUAL(s.committed(), 2);
}

CAF_TEST(a producer that names a member is fenced with it) {
  transaction_story s;
  auto id = s.stable(1).front();
  CAF_CHECK_EQUAL(s.send(7, 1, id, 0), "illegal_generation");
  CAF_CHECK_EQUAL(s.send(7, 1, "other", 1), "unknown_member");
  CAF_CHECK(!s.is_unstable());
  CAF_CHECK_EQUAL(s.send(7, 1, id, 1), "none");
  CAF_CHECK_EQUAL(s.send(7, 1), "none");
}
