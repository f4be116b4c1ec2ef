#define CAF_SUITE http_connection_tracker

#include "caf/test/unit_test.hpp"

#include "actors/http/connection_tracker.hpp"

using troupe::http::connection_tracker;

namespace {

using ids = std::vector<connection_tracker::id>;

struct fixture {
  connection_tracker tracker{2, 100};
  ids closed;
  ids evicted;

  void add(connection_tracker::id id, bool is_spare = false, std::int64_t now_ms = 0, const std::string& host = "a") {
    tracker.add(id, host, is_spare, now_ms,
                {[this, id] { closed.push_back(id); }, [this, id] { evicted.push_back(id); }});
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tracker_tests, fixture)

CAF_TEST(spare connections do not count) {
  add(1);
  add(2, false, 0, "b");
  add(3, true);
  CAF_CHECK_EQUAL(tracker.size(), 2u);
  CAF_CHECK_EQUAL(tracker.size_of("a"), 1u);
  tracker.remove(3);
  tracker.remove(1);
  tracker.remove(1);
  CAF_CHECK_EQUAL(tracker.size(), 1u);
  CAF_CHECK_EQUAL(tracker.size_of("a"), 0u);
}

CAF_TEST(a finished spare connection makes room at once and a silent one after its grace) {
  add(1, true);
  add(2, true);
  CAF_CHECK(!tracker.has_spare_room(10));
  tracker.set_finished(2);
  CAF_CHECK(tracker.has_spare_room(10));
  add(3, true, 10);
  CAF_CHECK(!tracker.has_spare_room(49));
  CAF_CHECK(tracker.has_spare_room(50));
  add(4, true, 50);
  CAF_CHECK_EQUAL(closed, (ids{2, 1}));
}

CAF_TEST(only a request that grows beyond the limit is refused) {
  add(1);
  add(2);
  CAF_CHECK(tracker.set_input(1, 90, 0));
  CAF_CHECK(!tracker.set_input(2, 20, 999));
  CAF_CHECK(tracker.set_input(1, 90, 999));
  CAF_CHECK(tracker.set_input(2, 0, 999));
  CAF_CHECK(evicted.empty());
  tracker.remove(1);
  CAF_CHECK_EQUAL(tracker.buffered_bytes(), 0u);
}

CAF_TEST(unfinished requests make room for a new one even if they trickle) {
  for (connection_tracker::id id = 1; id <= 4; ++id)
    add(id);
  for (const connection_tracker::id id : {2U, 1U, 3U})
    CAF_CHECK(tracker.set_input(id, 30, id == 2 ? 0 : 10));
  CAF_CHECK(tracker.set_input(2, 31, 1'900));
  CAF_CHECK(tracker.set_input(4, 60, 2'000));
  CAF_CHECK_EQUAL(evicted, (ids{2, 1}));
  CAF_CHECK(!tracker.set_input(3, 50, 2'000));
  tracker.remove(3);
  CAF_CHECK_EQUAL(tracker.buffered_bytes(), 60u);
}

CAF_TEST(an evicted request that reads once more evicts no other) {
  for (connection_tracker::id id = 1; id <= 3; ++id) {
    add(id);
    CAF_CHECK(tracker.set_input(id, 30, 0));
  }
  CAF_CHECK(tracker.set_input(3, 50, 2'000));
  CAF_CHECK(!tracker.set_input(1, 31, 2'000));
  CAF_CHECK_EQUAL(evicted, (ids{1}));
  CAF_CHECK_EQUAL(tracker.buffered_bytes(), 80u);
  CAF_CHECK(tracker.set_input(1, 0, 2'000));
  CAF_CHECK(tracker.set_input(1, 10, 2'000));
}

CAF_TEST(a crowd of unfinished headers gives way to uploads) {
  constexpr auto header = connection_tracker::input_kind::header;
  for (connection_tracker::id id = 1; id <= 4; ++id)
    add(id);
  CAF_CHECK(tracker.set_input(1, 20, 0));
  CAF_CHECK(tracker.set_input(2, 60, 5'000, header));
  CAF_CHECK(!tracker.set_input(3, 30, 5'000, header));
  tracker.remove(3);
  CAF_CHECK(evicted.empty());
  CAF_CHECK(tracker.set_input(1, 90, 5'001));
  CAF_CHECK_EQUAL(evicted, (ids{2}));
  CAF_CHECK(tracker.set_input(4, 20, 5'002, header)); // a lone header may still displace an old upload
  CAF_CHECK_EQUAL(evicted, (ids{2, 1}));
}

CAF_TEST(unsent responses push out the client that has stalled longest) {
  for (connection_tracker::id id = 1; id <= 4; ++id)
    add(id);
  tracker.set_output(1, 40, true);
  tracker.set_output(2, 40, true);
  tracker.set_output(1, 40, true);
  tracker.set_output(2, 40, false);
  tracker.set_output(3, 40, true);
  CAF_CHECK_EQUAL(closed, ids{2});
  tracker.set_output(4, 500, true);
  CAF_CHECK_EQUAL(closed, (ids{2, 1, 3}));
  tracker.set_output(4, 0, true);
  CAF_CHECK_EQUAL(tracker.buffered_bytes(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()
