#define CAF_SUITE plans
#include "caf/test/unit_test.hpp"

#include "runtime/mirror/acl_plan.hpp"
#include "runtime/mirror/group_plan.hpp"
#include "runtime/mirror/source_access.hpp"
#include "tests/unit/runtime/mirror/linked_cluster.hpp"

using namespace troupe;
using namespace troupe::mirror;

namespace {

const named_partition t0{"t", partition_id{0}};

wire::describe_configs_response::describe_configs_resource_result config(std::string name, std::string value,
                                                                         std::int8_t source) {
  wire::describe_configs_response::describe_configs_resource_result one;
  one.name = std::move(name);
  one.value = std::move(value);
  one.config_source = source;
  return one;
}

struct surveyed : linked_cluster {
  void list(const std::string& name, std::uint8_t id = 1) {
    auto& listed = survey.topics[name];
    listed.name = name;
    listed.topic_id = source_id(id);
    listed.partitions.resize(1);
    survey.configs[name];
  }

  /// The source's topic t is a promoted mirror of the local one.
  void promote_at_source(std::int64_t at) {
    survey.source_starts[t0] = survey.local_starts[t0] = offset{0};
    list("t", 2);
    survey.mirrors["t"] = {"t",    source_id(2), "", static_cast<std::int8_t>(metadata::mirror_state::promoted),
                           "here", topic("t").id};
    survey.mirrors["t"].partitions.push_back({.promoted_at = at, .promoted_source_epoch = 3});
    survey.local_ends[t0] = offset{20};
    survey.epoch_ends[t0] = {leader_epoch{3}, offset{20}};
  }

  topic_context context() const { return {image(), *image().find_link("old"), defaults, survey}; }
  topic_plan topics(const std::set<std::string>& missing = {}) const { return plan_topics(context(), missing); }
  group_plan group(const std::set<std::string>& closed = {}) const { return plan_groups(context(), closed).at(0); }

  metadata::topic_defaults defaults;
  source_survey survey;
};

} // namespace

CAF_TEST(effective retention and explicit configs are copied) {
  wire::describe_configs_response::describe_configs_result source;
  source.configs = {config("retention.ms", "-1", 5), config("segment.ms", "9", 5),
                    config("segment.bytes", "2000000", 1), config("min.insync.replicas", "2", 1),
                    config("vendor.knob", "1", 1)};
  auto plan = plan_configs(source);
  CAF_CHECK(plan.configs == (linked_cluster::configs{{"retention.ms", "-1"}, {"segment.bytes", "2000000"}}));
  CAF_CHECK_EQUAL(plan.notes.size(), 2U);
  CAF_CHECK(plan.problem.empty());
  source.configs.push_back(config("cleanup.policy", "archive", 5));
  CAF_CHECK(plan_configs(source).problem.starts_with("the source's retention cannot be copied"));
}

CAF_TEST(ACLs are copied with the denials for everybody except the write fence) {
  wire::describe_acls_response source;
  source.resources = {
      {2, "t", 3, {{"User:a", "*", 3, 3}, {"User:b", "*", 3, 3}, {"User:*", "*", 3, 2}, {"User:*", "*", 4, 2}}}};
  auto plan = plan_acls({.acl_principals = {"User:a"}}, source);
  CAF_REQUIRE_EQUAL(plan.wanted.size(), 2U);
  CAF_CHECK(plan.wanted[0].principal == "User:*" && plan.wanted[0].operation == metadata::acl_operation::read);
  CAF_CHECK_EQUAL(plan.wanted[1].principal, "User:a");
  CAF_CHECK_EQUAL(plan.notes.size(), 1U);
}

CAF_TEST(a properties file must be inside the configured directory) {
  for (const auto* name : {"../passwd", "/etc/links2/a", "a/../../b"})
    CAF_CHECK(read_source_access({"a:1", name}, "/etc/links/").error().detail.find("is outside") != std::string::npos);
  CAF_CHECK(read_source_access({"a:1", "a"}, "").error().detail.ends_with("link_config_directory is not set"));
  CAF_CHECK(read_source_access({"a:1, b:2"}, "").value().servers == (std::vector<std::string>{"a:1", "b:2"}));
}

CAF_TEST_FIXTURE_SCOPE(surveys, surveyed)

CAF_TEST(new topics are planned with the schemas first and no internal one) {
  for (const auto* name : {"Orders", "_schemas", "__consumer_offsets", "t", "taken"})
    list(name);
  mirror("t");
  create("taken");
  auto plan = topics();
  CAF_REQUIRE_EQUAL(plan.changes.size(), 2U);
  CAF_CHECK_EQUAL(plan.changes[0].name, "_schemas");
  CAF_CHECK(plan.reports.back().problem.starts_with("a topic of that name exists here already"));
}

CAF_TEST(a recreated source topic fails the mirror in the second round) {
  mirror("t");
  list("t", 2);
  auto plan = topics();
  CAF_CHECK(plan.changes.empty() && !plan.reports.at(0).has_failed);
  auto report = topics(plan.missing).reports.at(0);
  CAF_CHECK(report.has_failed && report.restart.value().cuts.empty());
}

CAF_TEST(a failback truncates only a common history) {
  create("t");
  promote_at_source(12);
  CAF_CHECK(topics().reports.at(0).restart.value().cuts == std::vector<std::int64_t>{12});
  survey.epoch_ends[t0].second = offset{10};
  auto offer = topics().reports.at(0).restart.value();
  CAF_CHECK(offer.cuts.empty() && offer.promoted_offsets == std::vector<std::int64_t>{10});
  survey.mirrors["t"].state = 0;
  auto report = topics().reports.at(0);
  CAF_CHECK(!report.restart && report.problem.ends_with("would form a cycle"));
}

CAF_TEST(a failback keeps a compacted topic that has nothing to discard) {
  run<metadata::create_topics_reply>(metadata::create_topics{{{"t", 1, 1, {}, {{"cleanup.policy", "compact"}}}}});
  promote_at_source(12);
  CAF_CHECK(topics().reports.at(0).restart.value().cuts.empty());
  survey.local_ends[t0] = offset{12};
  CAF_CHECK(topics().reports.at(0).restart.value().cuts == std::vector<std::int64_t>{12});
}

CAF_TEST(a cleanup policy that is not followed needs an operator) {
  change({action::alter, "old", {.source = "127.0.0.1:1", .keeps_deleted = true}, {"there"}});
  mirror("t", 1, {{"cleanup.policy", "compact,delete"}, {"retention.ms", "9"}});
  list("t");
  survey.configs["t"].configs = {config("cleanup.policy", "delete,compact", 1), config("retention.ms", "5", 1)};
  CAF_CHECK(!topics().reports.at(0).has_failed && topics().reports.at(0).notes.size() == 1);
  survey.configs["t"].configs[0].value = "delete";
  auto report = topics().reports.at(0);
  CAF_CHECK(report.has_failed && report.problem.ends_with("`troupe topic alter t -o cleanup.policy=delete`"));
}

CAF_TEST(a paused mirror that is longer than its source is reported in the second round) {
  mirror("t");
  list("t");
  act(action::pause);
  survey.source_ends[t0] = offset{3};
  survey.local_ends[t0] = offset{4};
  CAF_CHECK(topics().reports.at(0).problem.empty());
  CAF_CHECK(topics(topics().missing).reports.at(0).problem == "the source's log is shorter than the mirror");
}

CAF_TEST(a server without Metadata is a controller and not an old broker) {
  CAF_CHECK(check_source_version({}).error().detail.starts_with("the address is a controller's"));
}

CAF_TEST(a failback counts the older records that only one side has) {
  create("t");
  promote_at_source(12);
  survey.source_starts[t0] = offset{5};
  auto offer = topics().reports.at(0).restart.value();
  CAF_CHECK(offer.older_here == 5 && offer.older_at_source == 0);
  survey.local_starts[t0] = offset{8};
  offer = topics().reports.at(0).restart.value();
  CAF_CHECK(offer.older_here == 0 && offer.older_at_source == 3);
}

CAF_TEST(the cluster that was promoted last is offered no failback) {
  change({.action = action::restart, .name = "old", .restarts = {{create("t").id, source_id(2), 1, {offset{12}}}}});
  act(action::promote);
  finish_promotion("t", 15);
  promote_at_source(12);
  CAF_CHECK(!topics().reports.at(0).restart);
}

CAF_TEST(offsets are clamped and follow a reset) {
  mirror("t");
  list("t");
  survey.local_ends[t0] = offset{10};
  survey.source_groups["g"].offsets = {{t0, {offset{15}, "note"}}, {{"other", partition_id{0}}, {offset{1}}}};
  CAF_CHECK(group().writes == (std::map<named_partition, group_offset>{{t0, {offset{10}, "note"}}}));
  CAF_CHECK(group().lag_after == 5 && !group().is_synced_after);
  survey.local_groups["g"].offsets = group().writes;
  CAF_CHECK(group().writes.empty());
  survey.source_groups["g"].offsets[t0].at = offset{2};
  CAF_CHECK(group().writes.at(t0).at == offset{2} && group().is_synced_after);
  survey.source_groups["g"].is_share_group = true;
  CAF_CHECK(group().writes.empty());
}

CAF_TEST(the commit of an actor with state is copied whole or not at all) {
  const named_partition u0{"u", partition_id{0}};
  for (const auto* name : {"t", "u"}) {
    mirror(name);
    list(name);
  }
  const auto mark = source_id(7).to_string() + "@3";
  survey.source_groups["g"].offsets = {{t0, {offset{5}, mark}}, {u0, {offset{8}, mark}}};
  survey.local_ends[t0] = offset{5};
  CAF_CHECK(group().writes.empty());
  survey.local_ends[u0] = offset{7};
  CAF_CHECK(group().writes.empty() && group().lag_after == 13 && !group().is_synced_after);
  CAF_CHECK(group({"t"}).delays_promotion("t"));
  survey.local_ends[u0] = offset{8};
  CAF_CHECK(group().writes == survey.source_groups["g"].offsets);
  CAF_CHECK(!group({"t"}).delays_promotion("t"));
}

CAF_TEST(offsets of a recreated topic or a moved group are left alone) {
  mirror("t");
  list("t");
  survey.local_ends[t0] = offset{10};
  survey.source_groups["g"].offsets[t0] = {offset{5}};
  survey.local_groups["g"].has_members = true;
  CAF_CHECK(group().writes.empty() && group().report.has_moved);
  list("t", 2);
  CAF_CHECK(plan_groups(context(), {}).empty());
}

CAF_TEST(a failover clamps what is here to the promotion offset) {
  mirror("t");
  act(action::failover);
  report("t", {.promoted_at = offset{8}, .is_closed = true});
  survey.local_groups["g"].offsets[t0] = {offset{9}};
  CAF_CHECK(group({"t"}).writes.at(t0).at == offset{8});
}

CAF_TEST(an unreadable offset delays only the promotion of its topic) {
  for (const auto* name : {"t", "u"}) {
    mirror(name);
    list(name);
  }
  auto& source = survey.source_groups["g"];
  source.unreadable[{"theirs", partition_id{0}}] = {errc::unstable_offset_commit, "open"};
  CAF_CHECK(plan_groups(context(), {"t"}).empty());
  source.unreadable[t0] = {errc::unstable_offset_commit, "open"};
  CAF_CHECK(group().report.problem.empty() && !group().report.is_synced);
  CAF_CHECK_EQUAL(group().report.obstacle, "cannot read the group's offsets at the source: open");
  CAF_CHECK(group().delays_promotion("t") && !group().delays_promotion("u"));
  source.failure = {errc::permission_denied, "denied"};
  CAF_CHECK(group().delays_promotion("u") && group().report.needs_operator);
  survey.local_groups["g"].has_members = true;
  CAF_CHECK(!group().delays_promotion("t"));
}

CAF_TEST(a write that fails or would fail is an obstacle before the promotion) {
  mirror("t");
  list("t");
  survey.local_ends[t0] = offset{10};
  survey.source_groups["g"].offsets[t0] = {offset{5}};
  auto plan = group();
  plan.on_written({errc::coordinator_not_available, "full"});
  CAF_CHECK(obstructs(plan.report, "t") && !obstructs(plan.report, "u"));
  survey.local_groups["g"] = {.is_share_group = true, .offsets = {{t0, {offset{5}}}}};
  CAF_CHECK(obstructs(group().report, "t") && group().report.needs_operator);
}

CAF_TEST(an offset is deleted only if the source confirms twice that it is gone) {
  mirror("t");
  list("t");
  survey.source_ends[t0] = survey.local_ends[t0] = offset{10};
  survey.local_groups["g"].offsets[t0] = {offset{5}};
  CAF_CHECK(unlisted_groups(context()) == std::vector<std::string>{"g"});
  survey.source_groups["g"] = {.is_read = true, .is_listed = false};
  auto deletes = [this] {
    auto plans = plan_groups(context(), {}, {{"g", {t0}}});
    return !plans.empty() && plans[0].writes.contains(t0) && plans[0].writes.at(t0).at == no_offset;
  };
  CAF_CHECK(deletes() && group().writes.empty());
  const std::vector<std::function<void()>> doubts{
      [this] { survey.source_groups.clear(); },
      [this] { survey.source_groups["g"].is_read = false; },
      [this] {
        survey.source_groups["g"].unreadable[t0] = {errc::unstable_offset_commit, "open"};
      },
      [this] { survey.source_ends.clear(); },
      [this] { list("t", 2); },
      [this] { survey.local_groups["g"].is_share_group = true; },
      [this] { survey.local_groups["g"].has_members = true; }};
  for (const auto certain = survey; const auto& doubt : doubts) {
    doubt();
    CAF_CHECK(!deletes());
    survey = certain;
  }
  change({action::alter, "old", {.source = "127.0.0.1:1", .keeps_deleted = true}, {"there"}});
  CAF_CHECK(!deletes() && group().keeps_missing);
  change({action::alter, "old", {"127.0.0.1:1"}, {"there"}});
  act(action::pause);
  CAF_CHECK(!deletes());
  act(action::resume);
  act(action::promote);
  CAF_CHECK(plan_groups(context(), {"t"}, {{"g", {t0}}}).at(0).writes.at(t0).at == offset{5});
}

CAF_TEST(a topic with two underscores is copied if a pattern has them and is reported otherwise) {
  for (const auto* name : {"__connect", "__consumer_offsets", "__remote_log_metadata", "__vendor"})
    list(name);
  CAF_CHECK(topics().changes.empty() && topics().notes.size() == 2);
  change({action::alter,
          "old",
          {.source = "127.0.0.1:1", .topics = {"__.*"}, .excluded_topics = {"__vendor"}},
          {"there"}});
  CAF_CHECK(topics().changes.size() == 1 && topics().notes.empty());
  CAF_CHECK(sync({.topics = topics().changes}).topics.empty() && topic("__connect").is_mirror());
}

CAF_TEST(patterns match unusual names) {
  const metadata::name_filter filter{{".*"}, {"private.*"}};
  CAF_CHECK(filter.matches("a\nb") && filter.matches("\xff") && filter.matches("") && !filter.matches("private\n"));
}

CAF_TEST_FIXTURE_SCOPE_END()
