#define CAF_SUITE output_retention
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/configs/topic_config.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct retention_fixture : controller_fixture {
  retention_fixture() {
    core.features().connected(node_id{1}, supported_features());
    add_broker(1);
    spread("input", {1});
    spread("output", {1});
  }

  void finalize() {
    const update_features latest{{{"metadata.version", static_cast<std::int16_t>(metadata_level::latest)}}};
    CAF_REQUIRE_EQUAL(run<update_features_reply>(latest).what.detail, "");
  }

  void replace(resource_kind kind, const std::string& name, const config_overrides& configs) {
    altered_resource wanted{kind, name, {}};
    wanted.replace = true;
    for (const auto& [key, value] : configs)
      wanted.changes.push_back({key, config_operation::set, value});
    CAF_REQUIRE_EQUAL(run<alter_configs_reply>(alter_configs{{wanted}}).resources.front().what.detail, "");
  }

  void define_actor() {
    replace(resource_kind::actor, "a",
            {{"type", "copy"}, {"inputs", "input"}, {"outputs", "output,later"}, {"dead.letter.topic", "letters"}});
  }

  bool counts_from_write(std::string_view name) const {
    return topic_defaults{}.resolve(image().find_topic(name)->configs).retention_counts_from_write;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(output_retention_tests, retention_fixture)

CAF_TEST(retention counts from the write in the topics that an actor writes to and in no other) {
  finalize();
  define_actor();
  for (const auto* name : {"later", "letters", "out"})
    spread(name, {1});
  for (const auto* name : {"output", "later", "letters"})
    CAF_CHECK(counts_from_write(name));
  CAF_CHECK(!counts_from_write("input"));
  CAF_CHECK(!counts_from_write("out"));
}

CAF_TEST(it stays through a replacement of the configs and after the actor is deleted) {
  finalize();
  define_actor();
  replace(resource_kind::topic, "output", {{"retention.ms", "60000"}});
  replace(resource_kind::actor, "a", {});
  CAF_CHECK(counts_from_write("output"));
}

CAF_TEST(a value that the user has set stays) {
  finalize();
  replace(resource_kind::topic, "output", {{"retention.from", "timestamp"}});
  define_actor();
  CAF_CHECK(!counts_from_write("output"));
}

CAF_TEST(the outputs of existing actors get it when the upgrade is finalized) {
  define_actor();
  spread("later", {1});
  CAF_CHECK(!counts_from_write("output") && !counts_from_write("later"));
  finalize();
  CAF_CHECK(counts_from_write("output") && counts_from_write("later"));
}

CAF_TEST(a new table keeps its records unless its topic says otherwise) {
  finalize();
  spread("rows", {1});
  replace(resource_kind::topic, "output", {{"cleanup.policy", "compact"}});
  replace(resource_kind::actor, "b", {{"type", "lua"}, {"inputs", "input"}, {"tables", "rows,output"}});
  CAF_CHECK_EQUAL(image().find_topic("rows")->configs.at("retention.ms"), "-1");
  for (const auto* name : {"input", "output"})
    CAF_CHECK(!image().find_topic(name)->configs.contains("retention.ms"));
}

CAF_TEST(a table that is created after its actor keeps its records) {
  finalize();
  replace(resource_kind::actor, "b", {{"type", "lua"}, {"inputs", "input"}, {"tables", "rows"}});
  spread("rows", {1});
  CAF_CHECK_EQUAL(image().find_topic("rows")->configs.at("retention.ms"), "-1");
}

CAF_TEST(the tables of existing actors keep their records once the upgrade is finalized) {
  spread("rows", {1});
  replace(resource_kind::actor, "b", {{"type", "lua"}, {"inputs", "input"}, {"tables", "rows"}});
  CAF_CHECK(!image().find_topic("rows")->configs.contains("retention.ms"));
  finalize();
  CAF_CHECK_EQUAL(image().find_topic("rows")->configs.at("retention.ms"), "-1");
}

CAF_TEST_FIXTURE_SCOPE_END()
