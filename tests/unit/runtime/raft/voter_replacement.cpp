#define CAF_SUITE voter_replacement
#include "caf/test/unit_test.hpp"

#include "runtime/raft/membership.hpp"
#include "runtime/raft/voter_replacement.hpp"

using namespace troupe;
using namespace troupe::raft;

namespace {

/// Node 1 leads the voters 1 to 3, of which 3 is silent.
struct seats {
  seats() {
    for (auto id : {1, 2, 3})
      members = with_voter(members, {node_id{id}, disk_id{1}});
    others = {{node_id{2}, true, {}, 0, disk_id{1}, 0}, {node_id{3}, true, {}, 1000, disk_id{1}, 1000}};
  }

  member_progress& add_spare(int id, std::string rack = {}) {
    replacement.hear_profile(node_id{id}, std::move(rack));
    return others.emplace_back(member_progress{node_id{id}, false, {}, 0, disk_id{1}, 0});
  }

  void set_racks(const char* one, const char* two, const char* three) {
    policy.racks = {{node_id{1}, one}, {node_id{2}, two}, {node_id{3}, three}};
  }

  /// Decides at each tick; "LOST>SPARE" of the last decision, or empty.
  std::string after(int ticks) {
    std::optional<voter_swap> swap;
    for (; ticks > 0; --ticks)
      swap = replacement.decide(node_id{1}, current, members, others, policy, ++now_ticks);
    return swap ? std::to_string(swap->lost.value()) + ">" + std::to_string(swap->spare.value()) : "";
  }

  voter_replacement replacement;
  replacement_policy policy{100};
  membership members;
  std::vector<member_progress> others;
  term current{1};
  std::int64_t now_ticks = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(replacing, seats)

CAF_TEST(a voter is replaced only after its time and only by a spare) {
  CAF_CHECK_EQUAL(after(50), "");
  add_spare(4);
  CAF_CHECK_EQUAL(after(50), "");
  CAF_CHECK_EQUAL(after(1), "3>4");
  others.pop_back();
  CAF_CHECK_EQUAL(after(1000), "");
}

CAF_TEST(the time starts again when the voter speaks or the term changes or decisions pause) {
  add_spare(4);
  after(90);
  others[1].silent_ticks = 0;
  after(1);
  others[1].silent_ticks = 1000;
  CAF_CHECK_EQUAL(after(90), "");
  ++current;
  CAF_CHECK_EQUAL(after(90), "");
  now_ticks += 1000;
  CAF_CHECK_EQUAL(after(90), "");
  CAF_CHECK_EQUAL(after(20), "3>4");
}

CAF_TEST(a spare is willing and fit and caught up) {
  add_spare(4);
  replacement.met(node_id{4}); // restarted with roles = "broker"
  add_spare(5).caught_up_ticks = -1;
  add_spare(6).caught_up_ticks = 100;
  add_spare(7);
  policy.unfit = {node_id{7}};
  replacement.hear_profile(node_id{2}, {});
  CAF_CHECK_EQUAL(after(200), "");
  add_spare(8);
  CAF_CHECK_EQUAL(after(1), "3>8");
}

CAF_TEST(no rack gains a majority) {
  set_racks("a", "b", "c");
  add_spare(4, "a");
  CAF_CHECK_EQUAL(after(200), "");
  add_spare(5, "d");
  CAF_CHECK_EQUAL(after(1), "3>5");
}

CAF_TEST(a rack may keep its majority but an emptier rack is preferred) {
  set_racks("a", "b", "a");
  add_spare(4, "a");
  CAF_CHECK_EQUAL(after(200), "3>4");
  add_spare(5, "c");
  CAF_CHECK_EQUAL(after(1), "3>5");
}

CAF_TEST(a swap waits for the one before and an absent successor is replaced in turn) {
  members = awaiting(members, node_id{4});
  add_spare(4);
  add_spare(5);
  CAF_CHECK_EQUAL(after(200), "");
  members = without_voter(members, node_id{3});
  std::erase_if(others, [](auto& one) { return one.node == node_id{4}; });
  CAF_CHECK_EQUAL(after(200), "4>5");
}

CAF_TEST_FIXTURE_SCOPE_END()
