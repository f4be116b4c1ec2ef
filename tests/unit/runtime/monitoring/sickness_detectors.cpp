#define CAF_SUITE sickness_detectors
#include "runtime/monitoring/sickness_detectors.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::monitoring;
using metadata::sickness_cause;

namespace {

struct one_disk {
  /// The cause after seeing the same for so long.
  sickness_cause after(std::int64_t duration_ms, const disk_observation& seen = {}) {
    for (; duration_ms > 0; duration_ms -= observation_interval_ms)
      detector.observe(seen);
    return detector.state().cause();
  }

  std::int64_t recovery_ms() {
    auto waited_ms = observation_interval_ms;
    while (after(observation_interval_ms) != sickness_cause::none)
      waited_ms += observation_interval_ms;
    return waited_ms;
  }

  disk_detector detector;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(sickness_detectors_tests, one_disk)

CAF_TEST(a disk is full after two seconds and each relapse delays its return ) {
  CAF_CHECK(after(1'750, {.lacks_space = true}) == sickness_cause::none);
  CAF_CHECK(after(250, {.lacks_space = true}) == sickness_cause::full_disk);
  for (std::int64_t hold_ms : {5'000, 10'000, 20'000, 40'000, 40'000}) {
    after(2'000, {.lacks_space = true});
    auto waited_ms = recovery_ms();
    CAF_CHECK_EQUAL(waited_ms, hold_ms);
  }
  after(300'000);
  after(2'000, {.lacks_space = true});
  CAF_CHECK(recovery_ms() == 5'000);
}

CAF_TEST(one refused write is no full disk but repeated ones are) {
  after(250, {.was_refused = true});
  CAF_CHECK(after(3'000) == sickness_cause::none);
  for (int retry = 0; retry < 2; ++retry) {
    after(250, {.was_refused = true});
    after(750);
  }
  CAF_CHECK(detector.state().cause() == sickness_cause::full_disk);
}

CAF_TEST(a disk hangs if the same operation stays pending) {
  for (std::uint64_t id = 1; id < 10; ++id)
    CAF_CHECK(after(2'750, {.pending_write = id}) == sickness_cause::none);
  CAF_CHECK(after(3'000, {.is_slow = true, .pending_write = 10}) == sickness_cause::hung_disk);
  CAF_CHECK(after(4'750) == sickness_cause::hung_disk && !detector.state().is_acute());
  CAF_CHECK(after(250) == sickness_cause::none);
  CAF_CHECK(after(14'750, {.pending_other = 11}) == sickness_cause::none);
  CAF_CHECK(after(250, {.pending_other = 11}) == sickness_cause::hung_disk);
}

CAF_TEST(occasional slow writes are no sickness but they delay a recovery) {
  auto stutter = [this] {
    for (int i = 0; i < 30; ++i) {
      after(1'000, {.is_slow = true});
      after(1'000);
    }
    return detector.state().cause();
  };
  CAF_CHECK(stutter() == sickness_cause::none);
  CAF_CHECK(after(3'000, {.is_slow = true}) == sickness_cause::slow_disk);
  CAF_CHECK(stutter() == sickness_cause::slow_disk);
  CAF_CHECK(after(5'000) == sickness_cause::none);
}

CAF_TEST(a process that is short of cpu does not blame its disk) {
  CAF_CHECK(after(60'000, {.is_slow = true, .is_late = true}) == sickness_cause::none);
}

CAF_TEST(metadata is stale from when it stalls until it has caught up) {
  staleness_detector metadata;
  auto is_stale_after = [&](int observations, std::uint64_t local, std::uint64_t controller, bool disk_blocks = false) {
    while (observations-- > 0)
      metadata.observe(metadata::metadata_version{local}, metadata::metadata_version{controller}, disk_blocks);
    return metadata.is_stale();
  };
  CAF_CHECK(!is_stale_after(100, 5, 5));
  for (std::uint64_t local = 6; local < 20; ++local)
    CAF_CHECK(!is_stale_after(20, local, 30));
  CAF_CHECK(is_stale_after(1, 19, 30));
  CAF_CHECK(is_stale_after(1, 29, 30));
  CAF_CHECK(!is_stale_after(1, 30, 30) && metadata.state().cause() == sickness_cause::stale_metadata);
  CAF_CHECK(is_stale_after(4, 30, 31, true));
}

CAF_TEST_FIXTURE_SCOPE_END()
