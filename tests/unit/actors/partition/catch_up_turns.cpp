#define CAF_SUITE catch_up_turns

#include "actors/partition/catch_up_window.hpp"

#include <string>

#include "caf/test/unit_test.hpp"

using namespace troupe;

namespace {

/// Room for one response. A replica's name is a letter, and 'I' is that of an internal topic.
struct lagging_replicas {
  void fetch(char name, std::int64_t position = 0) {
    using enum catch_up_window::priority;
    turns[name] = window.request_turn(node_id{2}, name == 'I' ? internal_topic : other_topic, position, 100,
                                      [this, name] { return [this, name] { order += name; }; });
  }
  /// The replica that has the turn gets this much, and fetches again.
  void send(std::int64_t size_bytes) {
    auto last = turns.at(order.back());
    CAF_REQUIRE(last->is_granted.load());
    fetch(order.back(), last->position + size_bytes);
  }

  catch_up_window window{100};
  std::string order;
  std::map<char, std::shared_ptr<const catch_up_window::turn>> turns;
  catch_up_window::share others = window.take(node_id{2}, 100);
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(catch_up_turns, lagging_replicas)

CAF_TEST(replicas get equal bytes so that one with small responses reaches a moving log end) {
  for (auto name : {'a', 'b', 's'})
    fetch(name);
  others = nullptr;
  while (order.size() < 9)
    send(order.back() == 's' ? 25 : 100);
  CAF_CHECK_EQUAL(order, "abssssabs");
  CAF_CHECK_EQUAL(window.on_its_way(node_id{2}), 100);
}

CAF_TEST(a replica that comes late gets no more than the others) {
  fetch('a', 10'000);
  others = nullptr;
  fetch('b');
  while (order.size() < 4)
    send(100);
  CAF_CHECK_EQUAL(order, "abab");
}

CAF_TEST(internal topics go first and a turn that was given up takes no room) {
  for (auto name : {'a', 'b', 'I'})
    fetch(name);
  turns.erase('a');
  others = nullptr;
  send(100);
  CAF_CHECK_EQUAL(order, "II");
  turns.erase('I');
  CAF_CHECK(turns.at('b')->is_granted.load());
  turns.clear();
  CAF_CHECK_EQUAL(window.total_bytes(), 0);
}

CAF_TEST_FIXTURE_SCOPE_END()
