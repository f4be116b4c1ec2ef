// Merging the brokers' reports, and what follows from them for promotions and repairs.
#define CAF_SUITE link_status

#include "runtime/mirror/fault_text.hpp"
#include "runtime/mirror/report/losses.hpp"
#include "runtime/mirror/report/promotion.hpp"

#include "caf/test/unit_test.hpp"

namespace {

using namespace troupe;
using metadata::mirror_fault;

/// Broker 1 coordinates the link and leads orders/0; broker 2 leads orders/1. Both partitions have caught up at 10.
struct linked_brokers {
  wire::described_link link{.name = "old", .settings = {.groups = {".*"}}, .coordinator_id = 1};
  wire::described_mirror mirror{.name = "orders", .link = "old", .can_truncate = true, .partitions = {{1}, {2}}};
  wire::link_sync_report round{.is_source_reachable = true,
                               .topics = {{.name = "orders", .partitions = {{10, 10, 10}, {10, 10, 10}}}}};

  wire::partition_ends& ends() { return round.topics.at(0).partitions.at(1); }

  void fail_with(mirror_fault fault, std::int64_t from, std::int64_t until = -1) {
    mirror.partitions.at(1) = {2, static_cast<std::int8_t>(fault), from, until};
  }

  mirror::link_status status() const {
    auto described = link;
    described.sync = round;
    return mirror::status_of({{described}, {mirror}}, described);
  }

  static std::string obstacles(const mirror::link_status& first, const mirror::link_status& second) {
    std::string text;
    for (const auto& one : mirror::promotion_obstacles(first, second))
      text += one.text();
    return text;
  }

  std::string obstacles() const { return obstacles(status(), status()); }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(link_status_tests, linked_brokers)

CAF_TEST(reports count only from the broker that has the role in the newest metadata) {
  wire::describe_links_response stale{.metadata_version = 4, .links = {link}, .topics = {mirror}};
  auto current = stale;
  stale.links[0].sync = round;
  stale.topics[0].partitions[0].report = {.high_watermark = 7};
  stale.topics[0].partitions[1] = {.leader_id = 1, .report = wire::mirror_report{.high_watermark = 3}};
  current.metadata_version = 5;
  auto all = mirror::merge({{1, stale}, {2, current}});
  CAF_CHECK(all.links.at(0).sync == round);
  CAF_CHECK(all.topics.at(0).partitions.at(0).report == stale.topics[0].partitions[0].report);
  CAF_CHECK(!all.topics.at(0).partitions.at(1).report);
}

CAF_TEST(the slowest partition decides the time left and an unknown end is not zero) {
  mirror.partitions[0].report = {.high_watermark = 10, .source_end = 110, .offsets_per_second = 50};
  mirror.partitions[1].report = {.high_watermark = 10, .source_end = 41, .offsets_per_second = 10};
  CAF_CHECK_EQUAL(status().progress.lag.value_or(-1), 131);
  CAF_CHECK_EQUAL(status().progress.seconds_left.value_or(-1), 4);
  CAF_CHECK(status().progress.is_caught_up);
  mirror.partitions[1].report.reset();
  ends() = {};
  CAF_CHECK(!status().progress.lag && !status().progress.seconds_left && !status().progress.is_caught_up);
}

CAF_TEST(a failover keeps what the leader has appended) {
  round = {};
  mirror.partitions[0].report = {.log_end = 20, .high_watermark = 10, .source_end = 20};
  mirror.partitions[1].report = {.log_end = 20, .high_watermark = 10, .source_end = 25, .offsets_per_second = 5};
  const std::vector<mirror::loss> lost{{"orders", 1, false, 20, 25, "not copied yet"}};
  CAF_CHECK(mirror::plan_failover(status()).losses == lost);
  CAF_CHECK(!status().progress.seconds_left);
}

CAF_TEST(a failover loses a topic that has no mirror yet) {
  round.topics.push_back({"refunds", "cannot read the topic's configs"});
  auto plan = mirror::plan_failover(status());
  CAF_REQUIRE_EQUAL(plan.losses.size(), 1u);
  CAF_CHECK_EQUAL(plan.losses[0].topic, "refunds");
  CAF_CHECK(plan.topics == std::vector<std::string>{"orders"});
}

CAF_TEST(a promotion needs two quiet and complete rounds) {
  CAF_CHECK_EQUAL(obstacles(), "");
  auto before = status();
  ends() = {12, 12, 12};
  CAF_CHECK_EQUAL(obstacles(before, status()), "orders/1: producers are still writing at the source; stop them");
  ends() = {12, 12, 13}; // the mirror's end was read after the source's
  CAF_CHECK_EQUAL(obstacles(before, status()), "orders/1: producers are still writing at the source; stop them");
  CAF_CHECK_EQUAL(obstacles(), "orders/1: the end offsets are not known yet");
  ends() = {12, 11, 12};
  CAF_CHECK_EQUAL(obstacles(), "orders/1: a transaction is open at the source; commit or abort it");
  ends() = {12, 12, 9};
  CAF_CHECK_EQUAL(obstacles(), "orders/1: the mirror lags by 3 offset(s)");
  ends() = {-1, -1, -1};
  CAF_CHECK_EQUAL(obstacles(), "orders/1: the end offsets are not known yet");
  ends() = {10, 10, 10};
  round.topics[0].partitions.push_back({0, 0, -1});
  CAF_CHECK_EQUAL(obstacles(), "orders: the source has more partitions than the mirror");
  round.topics[0].partitions.pop_back();
  round.topics.push_back({"refunds"});
  CAF_CHECK_EQUAL(obstacles(), "refunds: the mirror does not exist yet");
  round.problems = {"cannot list groups"};
  CAF_CHECK_EQUAL(obstacles(status(), before), "cannot list groups; the link keeps trying");
}

CAF_TEST(equal ends are not enough while the leader doubts the records) {
  mirror.partitions[1].report = {.is_unchecked = true};
  CAF_CHECK(!status().progress.is_caught_up && !status().has_failed());
  CAF_CHECK_EQUAL(obstacles(), "orders/1: the mirror's last records have not been compared with the source's yet");
  mirror.partitions[1].report = {.problem = "a marker is missing", .differs = true};
  CAF_CHECK(status().has_failed() && obstacles().starts_with("orders/1: a marker is missing"));
}

CAF_TEST(a paused mirror that is longer than its source has failed) {
  link.is_paused = true;
  ends().source_end = 9;
  round.topics[0].problem = "shorter";
  CAF_CHECK(status().has_failed() && status().problems.at(0).advice.starts_with("`troupe link resume old`"));
}

CAF_TEST(a repair names what it deletes besides the tail) {
  fail_with(mirror_fault::records_lost, 10, 20);
  CAF_CHECK(mirror::plan_repair(status()).losses.at(1)
            == (mirror::loss{"orders", 1, true, 0, 10, "the source has deleted them"}));
  link.settings.keeps_deleted = true;
  CAF_CHECK_EQUAL(mirror::plan_repair(status()).losses.size(), 1u);
  mirror.can_truncate = false;
  fail_with(mirror_fault::diverged, 6);
  auto plan = mirror::plan_repair(status());
  CAF_CHECK(plan.warnings.at(0).starts_with("orders loses the records that --keep-deleted has kept"));
  CAF_CHECK(plan.offset_changes.at(0).limits == (std::vector<std::int64_t>{INT64_MAX, 6}));
}

CAF_TEST(a group cannot move while it runs at the source or lags) {
  round.groups = {{.name = "idle", .is_synced = true},
                  {.name = "running", .is_active_at_source = true, .is_synced = true},
                  {.name = "behind", .lag = 5}};
  CAF_CHECK(!mirror::group_obstacle(status(), "idle"));
  for (const auto* group : {"running", "behind"})
    CAF_CHECK(!mirror::group_obstacle(status(), group).value_or(mirror::problem{.has_failed = true}).has_failed);
  CAF_CHECK(mirror::group_obstacle(status(), "unknown").value_or(mirror::problem{}).has_failed);
}

CAF_TEST(a group that went back to the source cannot move on its old offsets) {
  round.groups = {{.name = "ahead", .has_moved = true},
                  {.name = "running", .has_moved = true, .is_active_at_source = true},
                  {.name = "behind", .has_moved = true, .lag = 5}};
  auto obstacle = [this](const char* group) {
    return mirror::group_obstacle(status(), group).value_or(mirror::problem{});
  };
  CAF_CHECK(!mirror::group_obstacle(status(), "ahead"));
  CAF_CHECK_EQUAL(obstacle("running").advice, "stop them");
  CAF_CHECK(obstacle("behind").has_failed && obstacle("behind").advice.find("group delete") != std::string::npos);
}

CAF_TEST(every group can move once all topics are promoted) {
  mirror.state = static_cast<std::int8_t>(metadata::mirror_state::promoted);
  CAF_CHECK(!mirror::group_obstacle(status(), "billing"));
}

CAF_TEST(a link without topics is not promoted) {
  round.topics.clear();
  mirror.link.clear();
  CAF_CHECK_EQUAL(obstacles(), "the link has no topics; change --topics with `troupe link alter old`");
}

CAF_TEST(records that were left behind need an operator) {
  mirror.state = static_cast<std::int8_t>(metadata::mirror_state::promoted);
  for (auto& partition : mirror.partitions)
    partition.promoted_at = 10;
  CAF_CHECK(!status().has_failed());
  ends().source_end = 11;
  CAF_CHECK(status().has_failed());
}

CAF_TEST(the advice for a failed mirror fails over only that topic) {
  mirror.name = round.topics[0].name = "orders.eu";
  fail_with(mirror_fault::diverged, 6);
  CAF_CHECK(status().problems.at(0).advice.ends_with(R"(`troupe link failover old --topics 'orders\.eu'` keeps them)"));
}

CAF_TEST(a stalled link names a full disk and not an old round) {
  round.topics[0] = {"orders", troupe::mirror::being_created_text};
  link.sync = round;
  auto problems = mirror::status_of({{link}, {mirror}, {}, {"broker 1 is sick"}}, link).problems;
  CAF_REQUIRE_EQUAL(problems.size(), 1u);
  CAF_CHECK_EQUAL(problems[0].text(), "broker 1 is sick; see `troupe status`");
}

CAF_TEST(a repair truncates where it can and otherwise copies again) {
  CAF_CHECK(mirror::plan_repair(status()) == mirror::loss_plan{});
  fail_with(mirror_fault::diverged, 6);
  auto plan = mirror::plan_repair(status());
  CAF_REQUIRE_EQUAL(plan.losses.size(), 1u);
  CAF_CHECK(plan.losses[0].is_discarded && plan.losses[0].from == 6 && plan.losses[0].until == 10);
  CAF_CHECK(plan.copied_again.empty() && status().has_failed());
  fail_with(mirror_fault::diverged, -1);
  CAF_CHECK_EQUAL(mirror::plan_repair(status()).copied_again.size(), 1u);
  mirror.can_truncate = false;
  fail_with(mirror_fault::source_behind, 6);
  CAF_CHECK_EQUAL(mirror::plan_repair(status()).copied_again.size(), 1u);
  fail_with(mirror_fault::records_lost, 10, 20);
  plan = mirror::plan_repair(status());
  CAF_CHECK(plan.copied_again.empty() && !plan.losses.at(0).is_discarded && plan.losses.at(0).until == 20);
}

CAF_TEST(an offer to fail back is gone once the topic is a mirror) {
  round.topics[0].has_failed = true;
  round.topics[0].restart = {mirror.topic_id, mirror.source_topic_id, 2, {4, 4}, {4, 4}};
  CAF_CHECK(!status().has_failed() && mirror::plan_failback(status()).topics.empty());
  mirror.link.clear();
  CAF_CHECK_EQUAL(mirror::plan_failback(status()).losses.at(1).from, 4);
}

CAF_TEST(a promoted link has not failed when its source is shut down) {
  round = {.problems = {"cannot reach the source"}};
  CAF_CHECK(status().has_failed());
  link.is_promoted = true;
  mirror.state = static_cast<std::int8_t>(metadata::mirror_state::promoted);
  CAF_CHECK(!status().has_failed() && status().problems.empty());
}

CAF_TEST(a group that would delay a promotion prevents it and is named while it lasts) {
  round.groups = {{.name = "job", .obstacle = "open", .obstructed_topics = {"theirs"}}};
  CAF_CHECK_EQUAL(obstacles(), "");
  round.groups[0].obstructed_topics = {"orders"};
  CAF_CHECK(obstacles().starts_with("group 'job': open; ") && status().problems.empty());
  link.is_promoted = true;
  mirror.state = static_cast<std::int8_t>(metadata::mirror_state::promoting);
  CAF_CHECK(status().state() == "promoting" && status().problems.at(0).text() == obstacles());
  round = {};
  CAF_CHECK(status().has_failed());
}

CAF_TEST(the lag behind a source that cannot be read is unknown) {
  for (auto& partition : mirror.partitions)
    partition.report = {.high_watermark = 10, .source_end = 10};
  auto is_unknown = [this] { return !status().progress.lag && !status().progress.seconds_left; };
  CAF_CHECK(!is_unknown());
  mirror.partitions[1].report->problem = "cannot read from the source";
  CAF_CHECK(is_unknown());
  mirror.partitions[1].report->problem.clear();
  round = {.age_ms = 1'000, .groups = {{.name = "idle", .is_synced = true, .stale_ms = 41'000}}};
  CAF_CHECK(is_unknown() && !status().topics.at(0).progress.lag && mirror::plan_failover(status()).losses.empty());
  CAF_CHECK(!status().groups.at(0).can_move() && status().notes.at(0).ends_with("from 42 s ago"));
  mirror.link.clear();
  CAF_CHECK(is_unknown());
}

CAF_TEST_FIXTURE_SCOPE_END()
