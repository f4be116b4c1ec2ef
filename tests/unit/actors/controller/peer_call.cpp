#define CAF_SUITE peer_call
#include "actors/interface/peer_call.hpp"

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

namespace {

using outcomes = std::vector<std::string>;

peer_status up(int node, std::uint64_t incarnation = 1) {
  return {node_id{node}, true, peer_incarnation{incarnation}, false, {}};
}

peer_status down(int node) { return {node_id{node}, false, {}, false, {}}; }

/// Node 1, connected with 2 and 3.
struct fixture : test_coordinator_fixture<> {
  fixture() { restart(); }

  ~fixture() override {
    caf::anon_send_exit(owner, caf::exit_reason::kill);
    sched.run();
  }

  void restart() {
    caf::anon_send_exit(owner, caf::exit_reason::kill);
    owner = sys.spawn([this](caf::event_based_actor* actor) -> caf::behavior {
      calls.emplace(actor, node_id{1}, 1s);
      return {[](caf::ok_atom) {}};
    });
    sched.run();
    calls->on(up(2));
    calls->on(up(3));
  }

  peer_call<std::string> call_to(int node) {
    return {node_id{node}, [this, node](result<std::string> response) {
              seen.push_back(std::to_string(node) + ":"
                             + (response ? *response : std::string{name(response.error().code)}));
            }};
  }

  std::uint64_t open(int node) { return calls->open(call_to(node)).value(); }

  void pass(std::chrono::milliseconds time) {
    sched.advance_time(time);
    sched.run();
  }

  caf::actor owner;
  std::optional<peer_calls<std::string>> calls;
  outcomes seen;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(peer_call_tests, fixture)

CAF_TEST(only the first response from the node that was asked completes a call) {
  auto first = open(2);
  auto second = open(1);
  calls->complete(node_id{3}, first, "wrong node");
  calls->complete(node_id{1}, second, "local");
  calls->complete(node_id{2}, first, "remote");
  calls->complete(node_id{2}, first, "again");
  pass(2s);
  CAF_CHECK_EQUAL(seen, (outcomes{"1:local", "2:remote"}));
}

CAF_TEST(each call times out at its own deadline) {
  auto first = open(2);
  pass(400ms);
  open(3);
  pass(599ms);
  CAF_CHECK(seen.empty());
  pass(1ms);
  calls->complete(node_id{2}, first, "late");
  pass(399ms);
  CAF_CHECK_EQUAL(seen, outcomes{"2:timed_out"});
  pass(1ms);
  CAF_CHECK_EQUAL(seen, (outcomes{"2:timed_out", "3:timed_out"}));
  CAF_CHECK(!sched.has_pending_timeout());
}

CAF_TEST(a lost peer fails its calls at once and no others) {
  open(2);
  open(3);
  open(2);
  calls->on(down(2));
  CAF_CHECK_EQUAL(seen, (outcomes{"2:io_error", "2:io_error"}));
}

CAF_TEST(a call that cannot be sent is refused and never completed) {
  calls->on(up(5));
  CAF_CHECK(calls->open(call_to(4)).error() == errc::io_error);
  CAF_CHECK(calls->open(call_to(5)).has_value());
  pass(1s);
  CAF_CHECK_EQUAL(seen, outcomes{"5:timed_out"});
}

CAF_TEST(calls in flight are bounded) {
  auto first = open(2);
  for (std::size_t i = 1; i < peer_calls<std::string>::in_flight_max; ++i)
    open(2);
  CAF_CHECK(calls->open(call_to(3)).error() == errc::busy);
  calls->complete(node_id{2}, first, "ok");
  CAF_CHECK(calls->open(call_to(3)).has_value());
}

CAF_TEST(only obsolete calls are failed as such) {
  auto moved = false;
  auto call = call_to(2);
  call.is_obsolete = [&] { return moved; };
  CAF_REQUIRE(calls->open(call).has_value());
  open(3);
  calls->fail_obsolete();
  CAF_CHECK(seen.empty());
  moved = true;
  calls->fail_obsolete();
  CAF_CHECK_EQUAL(seen, outcomes{"2:not_leader"});
}

CAF_TEST(a completion may retry) {
  auto retry = [this](const result<std::string>&) { open(3); };
  CAF_REQUIRE(calls->open({node_id{2}, retry}).has_value());
  CAF_REQUIRE(calls->open({node_id{1}, retry}).has_value());
  calls->on(down(2));
  pass(1s);
  CAF_CHECK_EQUAL(seen, outcomes{"3:timed_out"});
  pass(1s);
  CAF_CHECK_EQUAL(seen, (outcomes{"3:timed_out", "3:timed_out"}));
}

CAF_TEST(a response to an earlier incarnation matches nothing) {
  auto earlier = open(2);
  restart();
  for (int i = 0; i < 100; ++i)
    open(2);
  calls->complete(node_id{2}, earlier, "stale");
  CAF_CHECK(seen.empty());
}

CAF_TEST(the tracker reports each loss once and remembers the last process) {
  connected_peers peers;
  CAF_CHECK(!peers.update(down(2)) && !peers.last_incarnation(node_id{2}));
  CAF_CHECK(peers.empty());
  peers.update(up(3));
  peers.update(up(2, 7));
  CAF_CHECK(peers.nodes() == (std::vector{node_id{2}, node_id{3}}));
  CAF_CHECK(peers.update(down(2)));
  CAF_CHECK(!peers.update(down(2)));
  CAF_CHECK(!peers.contains(node_id{2}) && peers.last_incarnation(node_id{2}) == peer_incarnation{7});
}

CAF_TEST_FIXTURE_SCOPE_END()
