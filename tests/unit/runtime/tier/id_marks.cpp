#define CAF_SUITE id_marks
#include "caf/test/unit_test.hpp"

#include "runtime/tier/id_mark.hpp"
#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;

namespace {

struct marking : tier_rig {
  marking() {
    lead();
    also_advance = [this] {
      marks.back().advance(highest_id, may_remove_marks);
      return marks.back().due_ms();
    };
  }

  id_mark& lead() { return marks.emplace_back(mark_ports, "one"); }

  void reach(std::int32_t id) {
    highest_id = id;
    pass(60'000);
  }

  objects::simulated_object_store mark_store{bucket};
  tier_ports mark_ports{mark_store, clock, options, board};
  std::list<id_mark> marks;
  std::int32_t highest_id = 0;
  bool may_remove_marks = true;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(id_mark_tests, marking)

CAF_TEST(a leader with an older log finds the mark and does not lower it) {
  reach(9);
  reach(10);
  for (auto again = 0; again < 2; ++again) {
    const auto& mark = lead();
    CAF_CHECK(mark.is_awaited());
    reach(3);
    CAF_CHECK_EQUAL(mark.stored_id(), 10);
  }
}

CAF_TEST(lower marks are removed only while no other writer is known) {
  may_remove_marks = false;
  reach(1);
  reach(2);
  CAF_CHECK_EQUAL(keys({}, schema_ids_folder("one")).size(), 2u);
  may_remove_marks = true;
  reach(2);
  auto left = keys({}, schema_ids_folder("one"));
  CAF_REQUIRE_EQUAL(left.size(), 1u);
  CAF_CHECK_EQUAL(*left.begin(), "one/schema-ids/2");
}

CAF_TEST(ids wait once for a store that is down and the mark catches up) {
  reach(1);
  bucket.faults.is_down = true;
  highest_id = 2;
  pass(store_patience_ms - 1);
  CAF_CHECK(marks.back().is_awaited());
  highest_id = 3;
  pass(1);
  CAF_CHECK(!marks.back().is_awaited());
  reach(7);
  bucket.faults.is_down = false;
  reach(7);
  CAF_CHECK(bucket.objects().contains(schema_id_key("one", 7)));
}

CAF_TEST(other keys are no marks) {
  for (const auto* name : {"", "x", "-1", "1.tmp", "2147483648"})
    CAF_CHECK(!schema_id_of("one", schema_ids_folder("one") + name));
}

CAF_TEST_FIXTURE_SCOPE_END()
