#define CAF_SUITE quorum_members
#include "caf/test/dsl.hpp"

#include "tests/unit/actors/controller/quorum_workshop.hpp"

using namespace troupe;
using namespace std::chrono_literals;

CAF_TEST_FIXTURE_SCOPE(quorum_member_tests, quorum_workshop)

CAF_TEST(a lost disk is replaced) {
  three();
  auto lost = leader() == 3 ? 2 : 3;
  stop(lost);
  at(lost).disk.reset();
  start(lost, 3);
  pass(1s);
  CAF_CHECK(at(lost).machine.texts == texts{"a"});
  // It counts again: with it alone the leader has a majority.
  stop(6 - leader() - lost);
  propose(leader(), "b");
  pass(200ms);
  CAF_CHECK((at(lost).machine.texts == texts{"a", "b"}));
}

CAF_TEST(an observer becomes a voter and the first one leaves) {
  three();
  start(4, 3);
  pass(500ms);
  auto first = leader();
  caf::anon_send(at(first).driver, quorum_change{{}, node_id{4}, true, at(first).ears});
  pass(100ms);
  CAF_REQUIRE_EQUAL(at(first).box.changes.size(), 1u);
  CAF_CHECK(at(first).box.changes[0].code == errc::none);
  caf::anon_send(at(first).driver, quorum_question{{}, at(first).ears});
  pass(10ms);
  auto& view = at(first).box.views.at(0);
  CAF_CHECK_EQUAL(std::count_if(view.nodes.begin(), view.nodes.end(), [](auto& n) { return n.votes; }), 4);
  CAF_CHECK(view.committed == view.last);
  CAF_CHECK(std::all_of(view.nodes.begin(), view.nodes.end(), [&](auto& n) { return n.match == view.last; }));
  caf::anon_send(at(first).driver, quorum_change{{}, node_id{first}, false, at(first).ears});
  pass(300ms);
  CAF_CHECK(leader() != 0 && leader() != first);
  CAF_REQUIRE_EQUAL(at(first).box.changes.size(), 2u); // a majority of the others has it
  CAF_CHECK(at(first).box.changes[1].code == errc::none);
  caf::anon_send(at(first).driver, quorum_change{{}, node_id{4}, false, at(first).ears});
  pass(10ms);
  CAF_CHECK(at(first).box.changes.back().code == errc::not_leader);
  propose(leader(), "b");
  pass(200ms);
  CAF_CHECK((at(first).machine.texts == texts{"a", "b"})); // it observes
}

CAF_TEST(a voter is removed and added back and a change without a majority waits) {
  three();
  auto first = leader();
  auto gone = first == 3 ? 2 : 3;
  auto change = [&](bool adds, raft::disk_id disk = {}) {
    auto before = at(first).box.changes.size();
    caf::anon_send(at(first).driver, quorum_change{{}, node_id{gone}, adds, at(first).ears, disk});
    pass(100ms);
    return at(first).box.changes.size() > before ? at(first).box.changes.back().code : errc::timed_out;
  };
  auto view = [&] {
    caf::anon_send(at(first).driver, quorum_question{{}, at(first).ears});
    pass(10ms);
    return at(first).box.views.back();
  };
  auto disk_of = [&] {
    for (auto& node : view().nodes)
      if (node.node == node_id{gone})
        return node.disk;
    return raft::disk_id{};
  };
  auto disk = disk_of();
  CAF_CHECK(disk != raft::disk_id{});
  CAF_CHECK(change(true) == errc::already_exists);
  CAF_CHECK(change(false, raft::disk_id{disk.value() + 1}) == errc::not_found);
  CAF_CHECK(change(false, disk) == errc::none);
  CAF_CHECK(change(false) == errc::not_found);
  CAF_CHECK(disk_of() == disk); // it observes with the same one
  CAF_CHECK(change(true, raft::disk_id{disk.value() + 1}) == errc::invalid_argument);
  CAF_CHECK(change(true, disk) == errc::none);
  caf::anon_send(at(first).driver, quorum_change{{}, node_id{gone}, false, at(first).ears, disk, false});
  at(first).box.changes.clear();
  stop(6 - first - gone);
  stop(gone);
  CAF_CHECK(at(first).box.changes.at(0).code == errc::none); // under way: that is all that was asked for
  CAF_CHECK(change(false) == errc::busy);
}

CAF_TEST_FIXTURE_SCOPE_END()
