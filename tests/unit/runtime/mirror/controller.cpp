#define CAF_SUITE controller
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/archive/commands_archive.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "tests/unit/runtime/mirror/linked_cluster.hpp"

using namespace troupe;
using namespace troupe::metadata;
using mirror::source_id;

CAF_TEST_FIXTURE_SCOPE(links, mirror::linked_cluster)

CAF_TEST(a wrong link is refused with the cause) {
  CAF_CHECK(change({action::create, "old", {"a:1"}, {"x"}}) == errc::already_exists);
  CAF_CHECK(change({action::create, "a b", {"a:1"}, {"x"}}) == errc::invalid_request);
  CAF_CHECK_EQUAL(change({action::create, "self", {"a:1"}, {"here"}}).detail,
                  "a:1 is this cluster; a link needs another one as its source");
  CAF_CHECK(
      change({action::create, "glob", {"a:1", "", {"*"}}, {"x"}}).detail.ends_with("write .* for any characters"));
  CAF_CHECK_EQUAL(change({action::alter, "old", {"a:1"}, {"x"}}).detail,
                  "a:1 is cluster x, but link old copies cluster there");
  CAF_CHECK(change({action::pause, "new"}) == errc::not_found);
  CAF_CHECK_EQUAL(image().links().size(), 1U);
}

CAF_TEST(partitions and configs follow the source and no client) {
  mirror("t", 1, {{"retention.ms", "5"}, {"segment.ms", "7"}});
  auto set = [this](std::string key) {
    const altered_resource wanted{resource_kind::topic, "t", {{std::move(key), config_operation::set, "1"}}};
    return run<alter_configs_reply>(alter_configs{{wanted}}).resources.front().what;
  };
  CAF_CHECK(set("retention.ms") == errc::policy_violation);
  CAF_CHECK(set("min.insync.replicas") == errc::none);
  CAF_CHECK(run<create_partitions_reply>(create_partitions{{{"t", 2, {}}}}).topics.front().what
            == errc::policy_violation);
  mirror("t", 3, {{"retention.ms", "6"}});
  CAF_CHECK_EQUAL(topic("t").partitions.size(), 3U);
  CAF_CHECK(topic("t").configs == (config_overrides{{"min.insync.replicas", "1"}, {"retention.ms", "6"}}));
}

CAF_TEST(a link never takes over a local topic) {
  create("t");
  mirror("t", 5);
  CAF_CHECK(!topic("t").mirror && topic("t").partitions.size() == 1);
}

CAF_TEST(a promotion fences the leader and waits until every partition is closed) {
  mirror("t");
  CAF_CHECK(act(action::promote) == errc::none);
  CAF_CHECK(!report("t", {}, -1));
  sync({.promoted = {topic("t").id}});
  CAF_CHECK(topic("t").is_mirror());
  CAF_CHECK(act(action::promote) == errc::none && last.empty());
  finish_promotion("t", 4);
  CAF_CHECK(!topic("t").is_mirror());
  CAF_CHECK(!report("t", {}));
  mirror("late");
  CAF_CHECK(!image().find_topic("late"));
  CAF_CHECK(*decode_snapshot(encode_snapshot(image()).view()).value() == image());
}

CAF_TEST(a promotion applies to all named topics or to none) {
  mirror("a");
  mirror("b");
  report("b", {.failure = {mirror_fault::diverged, offset{1}}});
  CAF_CHECK_EQUAL(act(action::promote, {"a", "b"}).detail, "topic b has a failed partition: repair it, or fail over");
  CAF_CHECK(topic("a").mirror->state == mirror_state::mirroring);
  CAF_CHECK(act(action::failover, {"b"}) == errc::none);
  CAF_CHECK(topic("b").mirror->state == mirror_state::failing_over && image().find_link("old")->is_active());
}

CAF_TEST(a repair truncates or skips or copies again) {
  for (const auto* name : {"cut", "skip"})
    mirror(name);
  mirror("compact", 1, {{"cleanup.policy", "compact"}});
  report("cut", {.failure = {mirror_fault::diverged, offset{7}}});
  report("skip", {.failure = {mirror_fault::records_lost, offset{7}, offset{9}}});
  report("compact", {.failure = {mirror_fault::source_behind, offset{7}}});
  auto compacted = topic("compact").id;
  CAF_CHECK(act(action::repair) == errc::none);
  const auto cuts = first("cut").mirror->cuts;
  CAF_REQUIRE_EQUAL(cuts.size(), 1u);
  CAF_CHECK(cuts[0].at == offset{7} && cuts[0].epoch == first("cut").leader_epoch);
  CAF_CHECK(first("skip").mirror->skip_until == offset{9} && !first("skip").mirror->failure);
  CAF_CHECK(topic("compact").id != compacted && topic("compact").is_mirror());
  compacted = topic("compact").id;
  report("compact", {.failure = {mirror_fault::stale}});
  CAF_CHECK(topic("compact").id == compacted && first("compact").mirror->failure);
  CAF_CHECK(act(action::repair) == errc::none);
  CAF_CHECK(topic("compact").id != compacted && topic("compact").configs.at("cleanup.policy") == "compact");
}

CAF_TEST(a repair discards nothing that the operator has not seen) {
  mirror("t");
  report("t", {.failure = {mirror_fault::diverged, offset{7}}});
  auto repair = [this](std::int64_t seen) {
    return change({.action = action::repair, .name = "old", .topics = {"t"}, .restarts = {{.cuts = {offset{seen}}}}});
  };
  CAF_CHECK(repair(INT64_MAX) == errc::invalid_request && repair(9) == errc::invalid_request);
  CAF_CHECK(first("t").mirror->cuts.empty());
  CAF_CHECK(repair(7) == errc::none);
  CAF_CHECK_EQUAL(first("t").mirror->cuts.size(), 1u);
}

CAF_TEST(repairs and failbacks say how far the offsets of groups stay valid) {
  const auto before = logical_time(image());
  mirror("cut");
  mirror("compact", 2, {{"cleanup.policy", "compact"}});
  for (const auto* name : {"cut", "compact"})
    report(name, {.failure = {mirror_fault::diverged, offset{7}}, .caught_up_end = offset{3}});
  CAF_CHECK(change({.action = action::repair, .name = "old"}) == errc::none);
  const alter_link back{
      .action = action::restart,
      .name = "old",
      .restarts = {{create("back").id, source_id(2), 1, {}, {offset{7}}}, {create("other").id, source_id(3), 1}}};
  auto sent = decode_controller_message(encode(command_message{1, back, "User:a"}).value().view()).value();
  CAF_CHECK_EQUAL(std::get<command_message>(sent).requester, "User:a");
  CAF_CHECK(change(std::get<alter_link>(std::get<command_message>(sent).what)) == errc::none);
  const auto then = logical_time(image());
  for (const auto* name : {"cut", "compact", "back"})
    CAF_CHECK(highest_kept_offset(first(name), before) == offset{7}
              && highest_kept_offset(first(name), then) > offset{7});
  CAF_CHECK(highest_kept_offset(topic("compact").partitions[1], before) == offset{INT64_MAX});
  CAF_CHECK(inherits_offsets(topic("compact")) && inherits_offsets(topic("back")));
  CAF_CHECK(!inherits_offsets(topic("cut")) && !inherits_offsets(topic("other")));
  CAF_CHECK(*decode_snapshot(encode_snapshot(image()).view()).value() == image());
}

CAF_TEST(no clock orders a cut and a commit) {
  const timestamp_ms far_ahead{9'000'000'000'000};
  auto check_cut = [&](const alter_link& what, offset at) {
    const auto before = logical_time(image());
    CAF_CHECK(change(what) == errc::none);
    CAF_CHECK(highest_kept_offset(first("t"), before) == at && highest_kept_offset(first("t"), far_ahead) == at);
    CAF_CHECK(highest_kept_offset(first("t"), logical_time(image())) == offset{INT64_MAX});
    CAF_CHECK(change(what) == errc::none && last.empty());
  };
  check_cut({.action = action::restart,
             .name = "old",
             .restarts = {{create("t").id, source_id(2), 1, {offset{9}}}},
             .now = far_ahead},
            offset{9});
  CAF_CHECK(topic("t").mirror->since == logical_time(image()));
  report("t", {.failure = {mirror_fault::diverged, offset{7}}});
  check_cut({.action = action::repair, .name = "old", .now = timestamp_ms{1}}, offset{7});
}

CAF_TEST(with keep deleted no config that deletes records follows the source) {
  CAF_CHECK(change({action::alter, "old", {.source = "127.0.0.1:1", .keeps_deleted = true}, {"there"}}) == errc::none);
  const configs created{{"cleanup.policy", "compact"}, {"min.compaction.lag.ms", "9"}, {"retention.ms", "9"}};
  mirror("t", 1, created);
  mirror("t", 1, {{"cleanup.policy", "delete"}, {"min.compaction.lag.ms", "0"}, {"retention.ms", "1"}});
  CAF_CHECK(topic("t").configs == config_overrides(created.begin(), created.end()));
}

CAF_TEST(a failback makes a topic a mirror below a cut) {
  auto id = create("t").id;
  const alter_link back{.action = action::restart, .name = "old", .restarts = {{id, source_id(2), 1, {offset{5}}}}};
  CAF_CHECK(change(back) == errc::none);
  CAF_CHECK(topic("t").is_mirror() && topic("t").id == id && topic("t").mirror->since == logical_time(image()));
  CAF_CHECK(first("t").mirror->cuts == (std::vector<log_cut>{{offset{5}, leader_epoch{1}, logical_time(image())}}));
  CAF_CHECK(change(back) == errc::none && last.empty());
}

CAF_TEST(deleting a link keeps promoted topics and needs consent for mirrors) {
  mirror("kept");
  mirror("gone");
  act(action::failover, {"kept"});
  finish_promotion("kept", 4);
  CAF_CHECK(act(action::remove) == errc::invalid_request);
  CAF_CHECK(change({.action = action::remove, .name = "old", .deletes_mirrors = true}) == errc::none);
  CAF_CHECK(!image().find_topic("gone") && image().links().empty());
  CAF_CHECK(topic("kept").mirror->link.empty() && first("kept").mirror->promoted_at == offset{4});
}

CAF_TEST(a link deletes only the ACLs that it created) {
  const acl_binding local{acl_resource::topic, "a", acl_pattern::literal, "User:x"};
  const acl_binding copied{acl_resource::topic, "b", acl_pattern::literal, "User:x"};
  run<alter_security_reply>(alter_security{{local}});
  sync({.acls = std::vector{local, copied}});
  CAF_CHECK(has_acl(image(), copied));
  sync({.acls = std::vector<acl_binding>{}});
  CAF_CHECK(has_acl(image(), local) && !has_acl(image(), copied));
}

CAF_TEST(a link keeps an ACL that was also added by hand) {
  const acl_binding added{acl_resource::topic, "a", acl_pattern::literal, "User:x"};
  const acl_binding copied{acl_resource::topic, "b", acl_pattern::literal, "User:x"};
  sync({.acls = std::vector{added, copied}});
  run<alter_security_reply>(alter_security{{added}});
  sync({.acls = std::vector{added, copied}});
  sync({.acls = std::vector<acl_binding>{}});
  CAF_CHECK(has_acl(image(), added) && !has_acl(image(), copied));
}

CAF_TEST(a replaced coordinator changes nothing) {
  add_broker(2);
  fence(1);
  CAF_CHECK(sync({.topics = {{"t", source_id(1), 1}}}).what == errc::not_coordinator);
}

CAF_TEST_FIXTURE_SCOPE_END()
