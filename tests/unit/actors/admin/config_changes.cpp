#define CAF_SUITE admin_config_changes

#include "caf/test/unit_test.hpp"

#include "actors/admin/console/config_changes.hpp"
#include "actors/operations/discards.hpp"

using namespace troupe;
using namespace troupe::admin;
using operations::discard_warnings;
using operations::new_topic_warnings;

namespace {

bool warns(const std::string& name, const char* before, std::optional<std::string> after, const char* inherited = "") {
  admin_client::config_entry entry;
  entry.name = name;
  entry.value = before;
  entry.inherited = inherited;
  return !discard_warnings(plain_changes({{name, std::move(after)}}), {entry}).empty();
}

} // namespace

CAF_TEST(only a change that discards more records is warned of) {
  for (const auto* name : {"retention.ms", "log.retention.ms", "retention.bytes", "log.retention.bytes"}) {
    CAF_CHECK(warns(name, "1000", "7") && warns(name, "-1", "0") && warns(name, "1000", std::nullopt, "999"));
    CAF_CHECK(!warns(name, "1000", "1000") && !warns(name, "1000", "-1") && !warns(name, "7", std::nullopt, "8"));
  }
  CAF_CHECK(!warns("retention.ms", "86400000", "2d") && warns("retention.ms", "86400000", "2h"));
  CAF_CHECK(warns("cleanup.policy", "compact", "Delete") && warns("cleanup.policy", "delete", "compact,delete"));
  CAF_CHECK(!warns("cleanup.policy", "compact,delete", "compact") && !warns("segment.ms", "1000", "7"));
}

CAF_TEST(a flag that a client has stored counts in any letter case) {
  CAF_CHECK(warns("remote.storage.enable", "True", "false") && warns("remote.storage.enable", " true", "FALSE"));
  CAF_CHECK(!warns("remote.storage.enable", "true", std::nullopt, "True"));
}

CAF_TEST(a new topic is warned of a retention without a unit) {
  CAF_CHECK_EQUAL(new_topic_warnings(plain_changes({{"retention_ms", "7"}, {"retention.bytes", "10"}})).size(), 2u);
  CAF_CHECK(new_topic_warnings(plain_changes({{"retention.ms", "7d"}, {"cleanup.policy", "compact"}})).empty());
}
