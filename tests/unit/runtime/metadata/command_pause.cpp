#define CAF_SUITE command_pause
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/command_pause.hpp"

using namespace troupe;

namespace {

std::string stored_after(std::string_view stored, std::string_view wanted) {
  return metadata::pause_after("a", stored, wanted).value_or("refused");
}

} // namespace

CAF_TEST(only a command of the same name takes over the pause of a command) {
  CAF_CHECK_EQUAL(stored_after("", "by-command:reset:"), "by-command:reset:");
  CAF_CHECK_EQUAL(stored_after("by-command:reset:", "by-command:reset:"), "by-command:reset:");
  CAF_CHECK_EQUAL(stored_after("by-command:reset:", "by-command:rescale:"), "refused");
}

CAF_TEST(a user may end the pause of a command or make it their own) {
  CAF_CHECK_EQUAL(stored_after("by-command:reset:", "false"), "");
  CAF_CHECK_EQUAL(stored_after("by-command:reset:", "true"), "true");
}

CAF_TEST(only a rename that gives up lets its actor run again) {
  for (const auto* wanted : {"false", "", "by-command:skip:"})
    CAF_CHECK_EQUAL(stored_after("by-command:rename:b", wanted), "refused");
  CAF_CHECK_EQUAL(stored_after("by-command:rename:b", "true"), "true:rename:b");
  CAF_CHECK_EQUAL(stored_after("true:rename:b", "false"), "refused");
  CAF_CHECK_EQUAL(stored_after("true:rename:b", "true:rename:"), "true");
  CAF_CHECK_EQUAL(stored_after("by-command:rename:b", "by-command:rename:"), "by-command:rename:");
}
