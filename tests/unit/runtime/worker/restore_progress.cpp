#define CAF_SUITE restore_progress
#include "caf/test/unit_test.hpp"

#include "runtime/worker/instance/restore_progress.hpp"
#include "tests/unit/runtime/worker/step_fixture.hpp"

using namespace troupe;
using worker::restore_progress;

CAF_TEST(a restore must reach the end that the commit has marked) {
  restore_progress restore{offset{3}, true};
  restore.add(test::step_batch(0, 3));
  CAF_CHECK(!restore.add_end(offset{2}));
  CAF_CHECK(restore.add_end(offset{3}));
  CAF_CHECK(restore.compare(true) == restore_progress::mismatch::none);
  restore.add(test::step_batch(3, 1));
  CAF_CHECK(restore.compare(true) == restore_progress::mismatch::state_ahead);
}

CAF_TEST(without a commit only an empty state matches) {
  restore_progress restore{std::nullopt, true};
  CAF_CHECK(restore.add_end(offset{0}));
  CAF_CHECK(restore.compare(false) == restore_progress::mismatch::none);
  CAF_CHECK(restore.compare(true) == restore_progress::mismatch::no_offsets);
}
