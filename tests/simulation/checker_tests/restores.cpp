#define CAF_SUITE restores
#include "caf/test/unit_test.hpp"

#include "tests/simulation/restores/restore_checker.hpp"

using namespace troupe::simulation::cluster;

namespace {

log_copy::entries log_of(const std::vector<std::string>& values) {
  log_copy::entries log;
  for (const auto& value : values)
    log.emplace(std::ssize(log), log_entry{.key = "", .value = value});
  return log;
}

} // namespace

CAF_TEST(a record that is gone or has another offset is found) {
  CAF_CHECK_EQUAL(find_displaced_record({{1, "b"}}, log_of({"a", "b"})), "");
  CAF_CHECK_EQUAL(find_displaced_record({{0, "b"}}, log_of({"a", "b"})), "offset 0 lacks 'b'");
  CAF_CHECK_EQUAL(find_displaced_record({{1, "b"}}, log_of({"a"})), "offset 1 lacks 'b'");
}

CAF_TEST(an input that is counted twice or never is found) {
  const auto both = log_of({"1 0 0 0", "2 0 1 1"});
  CAF_CHECK_EQUAL(find_miscounted_input({2}, both, false), "");
  CAF_CHECK_EQUAL(find_miscounted_input({3}, both, true), "");
  CAF_CHECK_EQUAL(find_miscounted_input({3}, both, false), "partition 0: 3 inputs have 2 outputs");
  CAF_CHECK_EQUAL(find_miscounted_input({1}, log_of({"1 0 0 0", "2 0 0 1"}), true),
                  "partition 0: input 0 was handled in place of 1");
  CAF_CHECK_EQUAL(find_miscounted_input({2}, log_of({"1 0 0 0", "2 0 1 0"}), false),
                  "partition 0: input 1 met the state of offset 0");
}

CAF_TEST(a write to a held topic is found unless its release follows) {
  held_topic_checker checker;
  checker.note_hold(true);
  CAF_CHECK(checker.find_violation(60'000).empty());
  checker.note_acknowledgement(60'000);
  CAF_CHECK(!checker.find_violation(70'000).empty());
  checker.note_hold(false);
  CAF_CHECK(checker.find_violation(70'000).empty());
}
