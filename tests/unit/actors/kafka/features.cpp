#define CAF_SUITE features
#include "tests/unit/actors/kafka/kafka_node.hpp"

#include "runtime/wire/api_versions.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/update_features.hpp"

using namespace troupe;
using namespace troupe::wire;

namespace {

struct upgradable_node : kafka_node {
  api_versions_response versions() { return call<api_versions_response>(api_versions_request{"test", "1"}, 3); }
  std::int16_t level() { return versions().finalized_features.at(0).max_version_level; }

  update_features_request upgrade{1000, {{"metadata.version", 15}}};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(update_features_tests, upgradable_node)

CAF_TEST(ApiVersions shows the level that UpdateFeatures raises) {
  auto before = versions();
  CAF_CHECK(
      (before.supported_features.at(0) == api_versions_response::supported_feature_key{"metadata.version", 7, 16}));
  CAF_CHECK_EQUAL(level(), 14);
  CAF_CHECK_EQUAL(first_code(call<update_features_response>(upgrade, 1).results), 0);
  CAF_CHECK_EQUAL(level(), 15);
  CAF_CHECK_GREATER(versions().finalized_features_epoch, before.finalized_features_epoch);
}

CAF_TEST(a dry run changes nothing) {
  upgrade.validate_only = true;
  CAF_CHECK_EQUAL(call<update_features_response>(upgrade, 2).error_code, 0);
  CAF_CHECK_EQUAL(level(), 14);
}

CAF_TEST(one unknown feature fails the whole request) {
  upgrade.feature_updates.push_back({"nope", 1});
  for (api_version at = 0; at <= 2; ++at) {
    auto response = call<update_features_response>(upgrade, at);
    CAF_CHECK_EQUAL(response.error_code, number(error_code::invalid_update_version));
    CAF_CHECK(response.error_message.value_or("").starts_with("cannot set nope to 1") && response.results.empty());
  }
  CAF_CHECK_EQUAL(level(), 14);
}

CAF_TEST_FIXTURE_SCOPE_END()
