#define CAF_SUITE streams
#include "tests/unit/runtime/replication/leader_story.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe::replication;

namespace {

/// Follower 2 has asked for a stream in round 1.
struct stream_story : story {
  stream_story() : story(leading({1, 2}, {1, 2})) { say(fetch_mode::stream, 0); }

  std::string say(fetch_mode mode, int end, std::uint64_t in_round = 1) {
    auto message = fetch_at(2, end, in_round);
    message.mode = mode;
    return fetch(message);
  }
  void stream(int end) {
    CAF_REQUIRE_EQUAL(write(end), "2 gets " + std::to_string(end - 1) + " to " + std::to_string(end));
    core.continue_stream(core.answer(0));
  }
};

} // namespace

CAF_TEST(only what was streamed in this round can be acknowledged) {
  stream_story s;
  for (auto end : {1, 2, 3})
    s.stream(end);
  CAF_CHECK_EQUAL(s.say(fetch_mode::acknowledgement, 4), "");
  CAF_CHECK_EQUAL(s.say(fetch_mode::acknowledgement, 3, 2), "");
  CAF_CHECK_EQUAL(s.say(fetch_mode::acknowledgement, 2), "hw 2, 2: marks");
  CAF_CHECK_EQUAL(s.say(fetch_mode::acknowledgement, 1), "");
}

CAF_TEST(a follower with records in flight is in sync only while it acknowledges) {
  stream_story s;
  for (int end = 1; end < 50; ++end) {
    s.stream(end);
    s.say(fetch_mode::acknowledgement, std::max(end - 2, 0));
    CAF_REQUIRE_EQUAL(s.after(100), "");
  }
  s.say(fetch_mode::acknowledgement, 49);
  CAF_CHECK_EQUAL(s.after(60'000), "");
  s.stream(50);
  CAF_CHECK_EQUAL(s.after(900), "");
  CAF_CHECK_EQUAL(s.after(200), "propose 1");
}
