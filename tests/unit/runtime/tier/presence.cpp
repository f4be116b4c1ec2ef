#define CAF_SUITE presence
#include "caf/test/unit_test.hpp"

#include "runtime/tier/presence_check.hpp"
#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;

namespace {

/// Ten objects of 20 offsets, some of them in pages.
struct uploaded : tier_rig {
  uploaded() {
    for (int i = 0; i < 10; ++i) {
      write(10);
      pass(1'000);
    }
    settle();
    leaders.clear();
  }

  offset shown(std::int64_t wait_ms = 100) {
    pass(10'000);
    presence.begin(state(), offset{5}, offset{190});
    pass(wait_ms);
    return presence.take_shown_end();
  }

  tier_ports ports{*reader_store, clock, options, board};
  presence_check presence{ports};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(presence_tests, uploaded)

CAF_TEST(a result counts once and only for seconds) {
  CAF_CHECK(shown() == offset{190});
  CAF_CHECK(presence.take_shown_end() == no_offset);
  CAF_CHECK(shown(6'000) == no_offset);
}

CAF_TEST(every object on the way to the records must be whole) {
  for (const auto* suffix : {".list", ".page", ".data"})
    for (const auto& key : keys(suffix)) {
      const auto content = bucket.objects().at(key);
      bucket.flip_byte(key, content.size() - 1);
      CAF_CHECK(shown() < offset{190});
      bucket.drop(key);
      CAF_CHECK(shown() < offset{190});
      CAF_CHECK(presence.problem().find(key + " is missing") != std::string::npos);
      bucket.store(key, content);
    }
  CAF_CHECK(shown() == offset{190} && presence.problem().empty());
}

CAF_TEST(the records before a missing object are shown and none during an outage) {
  bucket.drop(*std::next(keys(".data").begin(), 4));
  CAF_CHECK(shown() == offset{80});
  bucket.faults.is_down = true;
  CAF_CHECK(shown() == no_offset);
}

CAF_TEST(a new check does not report an outage that has ended) {
  bucket.faults.is_down = true;
  shown();
  CAF_REQUIRE(!presence.problem().empty());
  bucket.faults.is_down = false;
  pass(20'000);
  presence.begin(state(), offset{5}, offset{190});
  CAF_CHECK_EQUAL(presence.problem(), "");
}

CAF_TEST(a segment that was replaced during a read is a problem only if that goes on) {
  step_pacer pacer{ports};
  const error replaced{errc::offset_not_available, "no such file"};
  pacer.note_failure(replaced);
  CAF_CHECK(pacer.problem().empty() && !pacer.may_begin());
  for (int i = 0; i < 4; ++i)
    pacer.note_failure(replaced);
  CAF_CHECK_EQUAL(pacer.problem(), "no such file");
}

CAF_TEST_FIXTURE_SCOPE_END()
