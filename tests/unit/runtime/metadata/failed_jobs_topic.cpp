#define CAF_SUITE failed_jobs_topic
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

using names = std::vector<std::string_view>;

struct unfinalized_fixture : controller_fixture {
  unfinalized_fixture() {
    commit({cluster_record{"here"}});
    add_broker(1);
  }

  void finalize() {
    commit({feature_level_record{std::string{metadata_version_feature},
                                 static_cast<std::int16_t>(metadata_level::failed_jobs_topics)}});
  }
  error change(resource_kind kind, const std::string& name, std::vector<config_change> changes, bool replaces = false) {
    return run<alter_configs_reply>(alter_configs{{{kind, name, std::move(changes), replaces}}}).resources.front().what;
  }
  error set_for_group(std::string_view key, const std::string& value) {
    return change(resource_kind::group, "g", {{std::string{key}, config_operation::set, value}});
  }
  share_config config_for(share_client_kind clients) const { return share_config_of(image(), "g", {}, clients); }
};

struct finalized_fixture : unfinalized_fixture {
  finalized_fixture() { finalize(); }

  /// Does what a broker does before it writes a letter, and returns the topic.
  std::string prepare(const std::string& group, const std::string& source) {
    const auto name = failed_jobs_topic(image(), group);
    if (const auto needed = prepare_failed_jobs_topic(image(), name, group, source))
      if (const auto made = core.decide(*needed, now_ms); !made.records.empty())
        commit(made.records);
    return prepare_failed_jobs_topic(image(), name, group, source) ? "" : name;
  }
  names sources_of(std::string_view name) const { return copied_from(*image().find_topic(name)); }
};

} // namespace

CAF_TEST(every group id has a valid topic name of its own) {
  CAF_CHECK_EQUAL(preferred_failed_jobs_topic("eu.mail_2"), "eu.mail_2-failed");
  std::set<std::string> topics;
  const std::vector<std::string> groups{"a b", "a/b", "a_b", ".", "\xff", std::string(300, 'x'), std::string(301, 'x')};
  for (const auto& group : groups) {
    CAF_CHECK(check_topic_name(preferred_failed_jobs_topic(group) + "-9") == errc::none);
    topics.insert(preferred_failed_jobs_topic(group));
  }
  CAF_CHECK_EQUAL(topics.size(), groups.size());
}

CAF_TEST_FIXTURE_SCOPE(upload_tests, finalized_fixture)

CAF_TEST(failed jobs stay out of the object store if their topic does) {
  const std::string key = "remote.log.copy.disable";
  create("public");
  create("private");
  CAF_REQUIRE(change(resource_kind::topic, "private", {{key, config_operation::set, "true"}}) == errc::none);
  const auto open = prepare("a", "public");
  CAF_CHECK(!image().find_topic(open)->configs.contains(key));
  const auto name = prepare("b", "private");
  CAF_CHECK_EQUAL(image().find_topic(name)->configs.at(key), "true");
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST_FIXTURE_SCOPE(upgrade_tests, unfinalized_fixture)

CAF_TEST(a worker keeps its failed jobs from the moment that the upgrade is finalized) {
  const auto before = config_for(share_client_kind::troupe_worker);
  CAF_CHECK(before.reads_committed && before.dead_letter_topic.empty() && !before.lacks_stored_defaults);
  CAF_CHECK(set_for_group(share_defaults_config, "true") == errc::invalid_config);
  CAF_CHECK(set_for_group(share_discard_config, "true") == errc::invalid_config);
  finalize();
  const auto after = config_for(share_client_kind::troupe_worker);
  CAF_CHECK(after.dead_letter_topic == "g-failed" && after.uses_failed_jobs_topic && after.lacks_stored_defaults);
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST_FIXTURE_SCOPE(failed_jobs_tests, finalized_fixture)

CAF_TEST(clients of Kafka keep its defaults until the group has those of Troupe) {
  using enum share_client_kind;
  CAF_CHECK(!config_for(kafka).reads_committed && config_for(kafka).dead_letter_topic.empty());
  CAF_CHECK(config_for(troupe_reader).reads_committed && config_for(troupe_reader).dead_letter_topic.empty());
  CAF_REQUIRE(set_for_group(share_defaults_config, "true") == errc::none);
  CAF_CHECK(config_for(kafka).reads_committed && config_for(kafka).dead_letter_topic == "g-failed");
  CAF_CHECK(!config_for(troupe_worker).lacks_stored_defaults);
  CAF_REQUIRE(set_for_group(share_defaults_config, "false") == errc::none);
  CAF_CHECK(!config_for(troupe_worker).reads_committed && config_for(troupe_worker).dead_letter_topic.empty());
}

CAF_TEST(only an explicit setting discards failed jobs) {
  auto topic = [this] { return config_for(share_client_kind::troupe_worker).dead_letter_topic; };
  CAF_REQUIRE(set_for_group(dead_letter_topic_config, "own") == errc::none);
  CAF_CHECK_EQUAL(topic(), "own");
  CAF_CHECK(set_for_group(share_discard_config, "true") == errc::invalid_config);
  CAF_REQUIRE(set_for_group(dead_letter_topic_config, "") == errc::none);
  CAF_CHECK_EQUAL(topic(), "g-failed");
  CAF_REQUIRE(set_for_group(share_discard_config, "true") == errc::none);
  CAF_CHECK_EQUAL(topic(), "");
}

CAF_TEST(a topic that only has the name is never written) {
  spread("g-failed", {1});
  spread("a.b-failed", {1});
  CAF_CHECK_EQUAL(prepare("g", "jobs"), "g-failed-2");
  CAF_CHECK_EQUAL(prepare("a_b", "jobs"), "a_b-failed-2");
  CAF_CHECK(image().find_topic("g-failed")->configs.empty());
  commit({remove_topic_record{image().find_topic("g-failed")->id}});
  CAF_CHECK_EQUAL(prepare("g", "jobs"), "g-failed-2");
  spread("full-failed", {1});
  for (int number = 2; number <= 9; ++number)
    spread("full-failed-" + std::to_string(number), {1});
  CAF_CHECK_EQUAL(prepare("full", "jobs"), "");
}

CAF_TEST(the topic records every source and keeps them) {
  CAF_REQUIRE_EQUAL(prepare("g", "jobs"), "g-failed");
  CAF_CHECK_EQUAL(image().find_topic("g-failed")->configs.at("retention.ms"), "2592000000");
  CAF_REQUIRE_EQUAL(prepare("g", "more"), "g-failed");
  auto alter = [this](std::string_view key, config_operation operation, const std::string& value) {
    return change(resource_kind::topic, "g-failed", {{std::string{key}, operation, value}}).code;
  };
  CAF_CHECK(alter(copied_from_key, config_operation::set, "jobs") == errc::invalid_config);
  CAF_CHECK(alter(copied_from_key, config_operation::subtract, "jobs") == errc::invalid_config);
  CAF_CHECK(alter(copied_from_key, config_operation::remove, "") == errc::invalid_config);
  CAF_CHECK(alter(failed_jobs_group_key, config_operation::set, "other") == errc::invalid_config);
  CAF_CHECK(change(resource_kind::topic, "g-failed", {}, true) == errc::none);
  CAF_CHECK((sources_of("g-failed") == names{"jobs", "more"}));
  CAF_CHECK_EQUAL(failed_jobs_topic(image(), "g"), "g-failed");
  CAF_REQUIRE_EQUAL(prepare("second", "g-failed"), "second-failed");
  CAF_CHECK((sources_of("second-failed") == names{"g-failed", "jobs", "more"}));
}

CAF_TEST_FIXTURE_SCOPE_END()
