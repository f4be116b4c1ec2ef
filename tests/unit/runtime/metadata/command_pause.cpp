#define CAF_SUITE command_pause
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/configs/config_value.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct paused_actors : controller_fixture {
  paused_actors() {
    commit({cluster_record{"here"}});
    add_broker(1);
    commit({feature_level_record{std::string{metadata_version_feature},
                                 static_cast<std::int16_t>(metadata_level::recorded_owners)}});
    for (const auto* name : {"a", "b"})
      CAF_REQUIRE(set(name, "type", "copy"));
  }

  bool alter(const std::string& actor, std::vector<config_change> changes) {
    const altered_resource change{resource_kind::actor, actor, std::move(changes)};
    return run<alter_configs_reply>(alter_configs{{change}}).resources.front().what == errc::none;
  }
  bool set(const std::string& actor, const std::string& key, const std::string& value) {
    return alter(actor, {{key, config_operation::set, value}});
  }
  bool define(const std::string& actor, const std::string& paused) {
    return alter(actor, {{"type", config_operation::set, "copy"}, {"paused", config_operation::set, paused}});
  }
  /// What is stored afterwards.
  std::string pause(const std::string& actor, const std::string& value) {
    if (!set(actor, "paused", value))
      return "refused";
    return std::string{value_or_empty(*image().actors().find(actor), actor_paused_key)};
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(pauses, paused_actors)

CAF_TEST(only a command of the same name takes over the pause of a command) {
  for (const auto* held : {"by-command:reset", "true:reset"}) {
    CAF_CHECK_EQUAL(pause("a", held), held);
    CAF_CHECK_EQUAL(pause("a", "by-command:rescale"), "refused");
    CAF_CHECK_EQUAL(pause("a", held), held);
    CAF_CHECK_EQUAL(pause("a", "false"), "");
  }
}

CAF_TEST(the pause of a user outlasts a running command) {
  pause("a", "by-command:reset");
  CAF_CHECK_EQUAL(pause("a", "true"), "true:reset");
  CAF_CHECK_EQUAL(pause("a", "true:"), "true");
}

CAF_TEST(a command cannot take the pause of a user for its own) {
  pause("a", "true");
  CAF_CHECK_EQUAL(pause("a", "by-command:reset"), "true:reset");
}

CAF_TEST(a rename holds both of its names until it gives up) {
  CAF_CHECK_EQUAL(pause("a", "by-command:rename:b:1"), "refused");
  pause("a", "by-command:rename:c:1");
  for (const auto* wanted : {"false", "true:", "by-command:skip", "by-command:rename:d:2"})
    CAF_CHECK_EQUAL(pause("a", wanted), "refused");
  CAF_CHECK(!set("a", "outputs", "other"));
  CAF_CHECK(!set("c", "type", "copy"));
  CAF_CHECK_EQUAL(pause("b", "by-command:rename:c:1"), "refused");
  CAF_CHECK_EQUAL(pause("a", "by-command:rename::1"), "by-command:rename");
  CAF_CHECK_EQUAL(pause("a", "false"), "");
  CAF_CHECK(set("c", "type", "copy"));
}

CAF_TEST(only the latest run of a rename defines the new actor and none begins after that) {
  pause("a", "by-command:rename:c:1");
  CAF_CHECK_EQUAL(pause("a", "by-command:rename:c:1"), "refused");
  CAF_CHECK_EQUAL(pause("a", "by-command:rename:c:2"), "by-command:rename:c:2");
  CAF_CHECK_EQUAL(pause("a", "by-command:rename::1"), "refused");
  CAF_CHECK(!define("c", "by-command:rename::1"));
  CAF_CHECK(define("c", "by-command:rename::2"));
  for (const auto* wanted : {"by-command:rename:c:3", "by-command:rename::2"})
    CAF_CHECK_EQUAL(pause("a", wanted), "refused");
  for (const auto* wanted : {"false", "by-command:reset", "by-command:rename:d:1", "by-command:rename::2"})
    CAF_CHECK_EQUAL(pause("c", wanted), "refused");
  CAF_CHECK(!set("c", "outputs", "other"));
}

CAF_TEST_FIXTURE_SCOPE_END()
