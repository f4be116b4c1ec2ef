#define CAF_SUITE time_mark
#include "caf/test/unit_test.hpp"

#include "runtime/worker/commit/input_mark.hpp"

using namespace troupe;
using namespace troupe::worker;

CAF_TEST(each member has the word that earlier releases read) {
  const time_mark time{.latest = event_instant{2},
                       .leap = event_instant{3},
                       .lone_while = event_instant{4},
                       .closed_until = event_instant{5},
                       .close_request = event_instant{6},
                       .next_window = open_window{event_instant{7}, event_instant{8}},
                       .has_record_events = true,
                       .is_shared = true,
                       .source_reached = wall_instant{9},
                       .held_since = wall_instant{10},
                       .committed_at = wall_instant{11},
                       .dropped_late_records = 12,
                       .dropped_epoch = 13,
                       .is_direct = true};
  const std::string words =
      " starts=1 seen=2 leap=3 events=1 closed=5 shared=1 reached=9 close=6 open_start=7 open_end=8"
      " dropped=12 dropped_epoch=13 lone=4 held=10 held_at=11 direct=1";
  for (const auto& stored : {time, parse_input_mark(words).time}) {
    input_mark mark{.starts = 1, .time = stored};
    CAF_CHECK_EQUAL(to_metadata(mark), words);
    mark.time = {};
    CAF_CHECK_EQUAL(to_metadata(mark), " starts=1");
  }
}

CAF_TEST(the turns round a cycle and the floor of a cluster that is not finalized are stored) {
  const time_mark time{.turns = {.count = 9, .forgotten = 4, .earliest = event_instant{7}},
                       .cycling_since = event_instant{5},
                       .output_floor = event_instant{6}};
  const std::string words = " cycled=5 floor=6 turns=9 turns_from=4 turned=7";
  CAF_CHECK_EQUAL(to_metadata({.time = time}), words);
  CAF_CHECK(parse_input_mark(words).time == time);
}

CAF_TEST(the latest time of a commit by an earlier release counts) {
  CAF_CHECK(!input_mark{}.latest_event_time());
  CAF_CHECK(parse_input_mark(" time=7 seen=5").latest_event_time() == event_instant{7});
}
