#define CAF_SUITE quorum
#include "caf/test/dsl.hpp"

#include "runtime/raft/codec.hpp"
#include "tests/unit/actors/controller/quorum_workshop.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Where processors are busy: whoever is told something hears it late.
struct slow_workshop : quorum_workshop {
  slow_workshop() : quorum_workshop({.delay_max = 20ms}) {}
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(quorum_tests, quorum_workshop)

CAF_TEST(three empty nodes find each other and elect and commit everywhere) {
  three();
  for (int id = 1; id <= 3; ++id) {
    CAF_CHECK(at(id).machine.texts == texts{"a"});
    CAF_CHECK_EQUAL(at(id).box.leader.leader.value(), leader());
    CAF_CHECK_EQUAL(at(id).machine.leads, id == leader());
    CAF_CHECK(at(id).machine.words > 0); // who does not lead is told so
  }
}

CAF_TEST(what was decided in an earlier turn does not get into the log) {
  three();
  auto& one = at(leader());
  caf::anon_send(one.driver, raft_proposal{bytes::copy_of("late"), one.machine.turn - 1});
  propose(leader(), "b");
  pass(200ms);
  CAF_CHECK((one.machine.texts == texts{"a", "b"}));
}

CAF_TEST(who leads no more hears of it before it is given what others have decided) {
  three();
  auto& one = at(leader());
  raft::message theirs;
  theirs.type = raft::message_type::append_request;
  theirs.from = node_id{leader() % 3 + 1};
  theirs.to = node_id{leader()};
  theirs.term = one.box.leader.term + 1;
  theirs.log = one.machine.applied;
  theirs.commit = theirs.log.index + 1;
  theirs.entries.push_back({{theirs.term, theirs.commit}, bytes::copy_of("theirs")});
  caf::anon_send(one.driver, peer_received{theirs.from, {}, peer_service::raft, raft::encode(theirs), {}});
  sched.run();
  CAF_CHECK((one.machine.texts == texts{"a", "theirs"}));
  CAF_CHECK((one.machine.taken_as_leader == texts{"a"}));
}

CAF_TEST(when the leaders process ends the log goes on at once) {
  three();
  auto before = leader();
  stop(before);
  auto waited = wait_for_leader();
  CAF_MESSAGE(waited << " ms");
  CAF_CHECK(waited <= 20);
  auto after = leader();
  CAF_CHECK(after != before);
  propose(after, "b");
  pass(200ms);
  for (int id = 1; id <= 3; ++id)
    if (id != before) {
      CAF_CHECK((at(id).machine.texts == texts{"a", "b"}));
      CAF_CHECK_EQUAL(at(id).box.leader.leader.value(), after);
    }
  start(before, 3);
  pass(1s);
  CAF_CHECK((at(before).machine.texts == texts{"a", "b"}));
  CAF_CHECK_EQUAL(leader(), after); // nobody was disturbed
}

CAF_TEST(each of many deaths is followed at once) {
  three();
  for (int i = 0; i < 100; ++i) {
    auto before = leader();
    stop(before);
    CAF_CHECK(wait_for_leader() < 20);
    pass(std::chrono::milliseconds{20 + i * 7 % 400});
    start(before, 3);
    pass(std::chrono::milliseconds{300 + i * 13 % 900});
  }
}

CAF_TEST(who was alone has a leader as soon as one comes back) {
  three();
  for (int i = 0; i < 60; ++i) {
    auto first = leader(), second = (first + i % 2) % 3 + 1;
    stop(first);
    stop(second);
    pass(std::chrono::milliseconds{5 + i * 37 % 1'000}); // in any state of its own attempts
    CAF_CHECK_EQUAL(leader(), 0);
    start(i % 3 ? second : first, 3);
    auto waited = wait_for_leader();
    CAF_CHECK_LESS_OR_EQUAL(waited, 50);
    start(i % 3 ? first : second, 3);
    pass(std::chrono::milliseconds{300 + i * 13 % 900});
  }
}

CAF_TEST(a leader that falls silent is replaced and gives up itself) {
  three();
  auto before = leader();
  for (int id = 1; id <= 3; ++id)
    if (id != before)
      network.cut(node_id{before}, node_id{id});
  propose(before, "lost");
  at(before).machine.leads = false; // not counted by leader()
  auto waited = wait_for_leader();
  CAF_MESSAGE(waited << " ms");
  CAF_CHECK(waited >= 150 && waited < 1'000);
  propose(leader(), "b");
  pass(1s);
  CAF_CHECK(!at(before).machine.leads);
  CAF_CHECK_EQUAL(at(before).box.leader.leader.value(), -1);
  network.heal_all();
  pass(1s);
  for (int id = 1; id <= 3; ++id)
    CAF_CHECK((at(id).machine.texts == texts{"a", "b"}));
}

CAF_TEST(an observer has the log and follows the next leader) {
  three();
  start(4, 3);
  pass(300ms);
  CAF_CHECK(at(4).machine.texts == texts{"a"});
  CAF_CHECK_EQUAL(at(4).box.leader.leader.value(), leader());
  stop(leader());
  wait_for_leader();
  propose(leader(), "b");
  pass(500ms);
  CAF_CHECK((at(4).machine.texts == texts{"a", "b"}));
  CAF_CHECK_EQUAL(at(4).box.leader.leader.value(), leader());
  // Started again it knows the log before it has reached anybody.
  pass(2s);
  stop(4);
  for (int id = 1; id <= 3; ++id)
    if (at(id).driver)
      stop(id);
  start(4, 3);
  pass(1s);
  CAF_CHECK((at(4).machine.texts == texts{"a", "b"}));
}

CAF_TEST(one vote is enough where one is all and its observers are told) {
  start(1, 1);
  CAF_CHECK(wait_for_leader() <= 1);
  propose(1, "a");
  start(2, 1);
  pass(500ms);
  CAF_CHECK(at(2).machine.texts == texts{"a"});
  propose(1, "b");
  pass(50ms);
  CAF_CHECK((at(2).machine.texts == texts{"a", "b"}));
}

CAF_TEST(no time passes for who is alone) {
  start(1, 1, false);
  sched.run();
  CAF_CHECK(at(1).machine.leads);
  propose(1, "a");
  CAF_CHECK(at(1).machine.texts == texts{"a"});
  pass(3s);
  CAF_CHECK(!sched.has_pending_timeout());
}

CAF_TEST(a snapshot reaches who has missed what it covers) {
  three();
  auto lost = leader() == 3 ? 2 : 3;
  stop(lost);
  for (int i = 0; i < 20; ++i)
    propose(leader(), "text " + std::to_string(i));
  auto& machine = at(leader()).machine;
  caf::anon_send(at(leader()).driver, snapshot_taken{machine.applied, machine.save()});
  propose(leader(), "after");
  start(lost, 3);
  pass(1s);
  CAF_CHECK_EQUAL(at(lost).machine.texts.size(), 22u);
  CAF_CHECK(at(lost).machine.texts == machine.texts);
  CAF_CHECK(at(lost).machine.snapshots > 1);
  stop(lost);
  start(lost, 3);
  pass(1s);
  CAF_CHECK(at(lost).machine.texts == machine.texts);
}

CAF_TEST(all stop and start and nothing is lost) {
  three();
  propose(leader(), "b");
  pass(200ms);
  for (int id = 1; id <= 3; ++id)
    stop(id);
  for (int id = 1; id <= 3; ++id)
    start(id, 3);
  CAF_CHECK(wait_for_leader() <= 50);
  pass(500ms);
  for (int id = 1; id <= 3; ++id)
    CAF_CHECK((at(id).machine.texts == texts{"a", "b"}));
}

CAF_TEST(leadership is handed over before a clean stop) {
  three();
  auto before = leader();
  caf::anon_send(at(before).driver, hand_over_quorum{});
  pass(30ms);
  CAF_CHECK(!at(before).machine.leads);
  CAF_CHECK(leader() != 0);
}

CAF_TEST(bytes that are no message change nothing) {
  three();
  auto id = leader();
  auto term = at(id).box.leader.term;
  raft::message spoof;
  spoof.type = raft::message_type::heartbeat_reply;
  spoof.from = node_id{id == 1 ? 2 : 1};
  spoof.to = node_id{id};
  spoof.term = raft::term{99};
  for (auto head : {bytes{}, bytes::copy_of("x"), bytes::copy_of(std::string(100, '\xff')), raft::encode(spoof)})
    caf::anon_send(at(id).driver, peer_received{node_id{5}, peer_incarnation{1}, peer_service::raft, head, {}});
  pass(300ms);
  CAF_CHECK_EQUAL(leader(), id);
  CAF_CHECK(at(id).box.leader.term == term);
}

CAF_TEST(after an abandoned handover the next turn begins with the whole log) {
  three();
  auto resumed = 0;
  // The replies must be later than the handover's deadline, and earlier than the leader's check of its quorum.
  for (auto delay = 250ms; delay < 600ms; delay += 10ms) {
    auto id = leader();
    auto term = at(id).box.leader.term;
    auto text = "pending " + std::to_string(delay.count());
    for (auto other : {id % 3 + 1, (id + 1) % 3 + 1})
      network.hold_up(node_id{other}, node_id{id}, delay);
    propose(id, text);
    caf::anon_send(at(id).driver, hand_over_quorum{});
    pass(60ms);
    CAF_REQUIRE_EQUAL(leader(), 0);
    CAF_REQUIRE(wait_for_leader() < 10'000);
    CAF_CHECK_EQUAL(at(leader()).machine.texts.back(), text);
    resumed += at(leader()).box.leader.term == term ? 1 : 0;
    pass(1s);
  }
  CAF_CHECK(resumed > 0);
}

CAF_TEST(a late tick does not make a dead voter look caught up) {
  three();
  auto id = leader();
  const node_id dead{id % 3 + 1};
  stop(dead.value());
  pass(10ms);
  sched.advance_time(1s);
  caf::anon_send(at(id).driver, quorum_question{{}, at(id).ears});
  sched.run();
  const auto& members = at(id).box.views.at(0).nodes;
  CAF_CHECK(std::ranges::find(members, dead, &raft::member_progress::node)->caught_up_ticks * raft_tick_ms >= 1'000);
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST_FIXTURE_SCOPE(slow_quorum_tests, slow_workshop)

// A voter that had not heard yet that the one it voted for leads asked for votes itself, and ended that.
CAF_TEST(two that die together and start again have a leader soon who stays) {
  three();
  random_source dice{5};
  for (int i = 0; i < 300; ++i) {
    auto first = leader(), second = (first + i % 2) % 3 + 1;
    CAF_REQUIRE(first != 0);
    stop(first);
    stop(second);
    pass(std::chrono::milliseconds{5 + dice.below(40)});
    start(i % 3 ? second : first, 3);
    pass(std::chrono::microseconds{dice.below(12'000)});
    start(i % 3 ? first : second, 3);
    CAF_CHECK_LESS_OR_EQUAL(wait_for_leader(), 120);
    pass(std::chrono::milliseconds{300 + dice.below(900)});
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
