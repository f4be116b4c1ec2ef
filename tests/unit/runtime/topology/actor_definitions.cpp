#define CAF_SUITE actor_definitions

#include "runtime/metadata/actor_definition.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct fixture : controller_fixture {
  error alter(const actor_configs& configs, bool replace = false) {
    altered_resource actor{resource_kind::actor, "a", {}, replace};
    for (auto& [key, value] : configs)
      actor.changes.push_back({key, config_operation::set, value});
    return run<alter_configs_reply>(alter_configs{{actor}}).resources.at(0).what;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(definitions, fixture)

CAF_TEST(the defaults of the struct are those of the table) { CAF_CHECK(to_configs({}).empty()); }

CAF_TEST(a definition is stored and changed and deleted) {
  CAF_CHECK(alter({{"type", "copy"}, {"inputs", "x, y"}, {"restart", "always"}}) == errc::none);
  CAF_CHECK(alter({{"paused", "true"}}) == errc::none);
  auto restored = decode_snapshot(encode_snapshot(image()).view()).value();
  CAF_CHECK((*restored->actors().find("a") == actor_configs{{"type", "copy"}, {"inputs", "x,y"}, {"paused", "true"}}));
  CAF_CHECK(alter({{"inputs", "x ,y"}}) == errc::none && last.empty());
  CAF_CHECK(alter({}, true) == errc::none && image().actors().empty());
}

CAF_TEST(only a change of the definition is a new version and only once the level allows it) {
  auto stored = [this] { return parse_actor("a", *image().actors().find("a")).value(); };
  auto by = [](actor_configs configs, const std::string& principal) {
    configs[std::string{actor_version_principal_key}] = principal;
    return configs;
  };
  CAF_CHECK(alter(by({{"type", "copy"}, {"version", "7"}}, "User:ada")) == errc::none);
  CAF_CHECK((*image().actors().find("a") == actor_configs{{"type", "copy"}}));
  commit({feature_level_record{std::string{metadata_version_feature},
                               static_cast<std::int16_t>(metadata_level::actor_history)}});
  CAF_CHECK(alter(by({{"inputs", "x"}}, "User:ada")) == errc::none);
  CAF_CHECK(alter(by({{"paused", "true"}}, "User:bob")) == errc::none);
  CAF_CHECK(alter(by({{"inputs", "x"}}, "User:bob")) == errc::none && last.empty());
  CAF_CHECK(stored().version == 1 && stored().version_principal == "User:ada");
  CAF_CHECK(alter(by({{"type", "copy"}, {"version", "7"}}, "User:bob"), true) == errc::none);
  CAF_CHECK(stored().version == 2 && stored().version_principal == "User:bob");
  CAF_CHECK(alter(by({}, "User:bob"), true) == errc::none && image().actors().empty());
  CAF_CHECK(alter({{"type", "copy"}, {"version", "7"}}) == errc::none); // as a restore does
  CAF_CHECK_EQUAL(stored().version, 7);
}

CAF_TEST(an invalid definition changes nothing) {
  for (auto& [key, value] : actor_configs{{"type", ""},
                                          {"inputs", "x,x"},
                                          {"outputs", "a/b"},
                                          {"placement", "with-leader"},
                                          {"max.attempts", "0"},
                                          {"principal", "alice"},
                                          {"colour", "red"},
                                          {"options.large", std::string(actor_definition_max_bytes, 'x')}}) {
    auto refused = alter({{key, value}, {"type", "copy"}});
    CAF_CHECK(refused == errc::invalid_config && refused.detail.starts_with(key));
  }
  CAF_CHECK(image().actors().empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
