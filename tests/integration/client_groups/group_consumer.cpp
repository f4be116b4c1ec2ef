#define CAF_SUITE group_consumer
#include "tests/integration/client_groups/client_kit.hpp"

#include "runtime/base/random.hpp"

using namespace troupe;
using namespace troupe::client;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

void with_each_protocol(const std::function<void(client_kit&)>& body) {
  on_each_cluster(body, group_protocol::classic);
  on_each_cluster(body, group_protocol::consumer);
}

named_partition first_of(const std::string& topic) { return {topic, partition_id{0}}; }

} // namespace

CAF_TEST(members divide the partitions and take over at the committed offsets) {
  with_each_protocol([](client_kit& kit) {
    auto topic = kit.topic(2);
    kit.write(topic, {"a", "b"});
    auto options = kit.options(topic);
    options.auto_commit_interval_ms = 3'600'000; // only rebalances and the close commit
    auto first = kit.join(options);
    CAF_REQUIRE(kit.sees(first, {"a", "b"}));
    auto second = kit.join(options);
    CAF_REQUIRE(kit.owns(second, 1) && kit.owns(first, 1));
    kit.write(topic, {"c", "c"});
    CAF_CHECK(kit.sees(first, {"a", "b", "c"}) && kit.sees(second, {"c"}));
    CAF_CHECK(kit.close(first) == errc::none);
    kit.write(topic, {"d", "e"});
    CAF_CHECK(kit.sees(second, {"c", "d", "e"}));
    CAF_CHECK(kit.close(second) == errc::none);
    CAF_CHECK_EQUAL(kit.committed(topic, 0) + kit.committed(topic, 1), 6);
  });
}

CAF_TEST(a cooperative rebalance revokes only what moves) {
  with_each_protocol([](client_kit& kit) {
    auto options = kit.options(kit.topic(6));
    if (options.group.protocol == group_protocol::classic)
      options.group.assignors = {cooperative_sticky_assignor()};
    auto first = kit.join(options);
    CAF_REQUIRE(kit.owns(first, 6));
    auto second = kit.join(options);
    CAF_REQUIRE(kit.owns(second, 3));
    auto third = kit.join(options);
    CAF_REQUIRE(kit.owns(third, 2));
    CAF_CHECK_EQUAL(first.log().revoked, 4U);
    CAF_CHECK_EQUAL(second.log().revoked, 1U);
  });
}

CAF_TEST(a pattern picks up new topics) {
  with_each_protocol([](client_kit& kit) {
    auto other = kit.topic(1);
    kit.write(other, {"no"});
    auto options = kit.options(other);
    options.group.topics.clear();
    options.group.topic_pattern = other + "-logs-.*";
    auto consumer = kit.join(options);
    CAF_REQUIRE(kit.owns(consumer, 0));
    kit.write(kit.topic(1, other + "-logs"), {"a"});
    kit.write(kit.topic(1, other + "-logs"), {"b"});
    CAF_CHECK(kit.sees(consumer, {"a", "b"}));
  });
}

CAF_TEST(a static member returns without a rebalance and fences its twin) {
  on_each_cluster([](client_kit& kit) {
    auto options = kit.options(kit.topic(2));
    auto other = kit.join(options);
    CAF_REQUIRE(kit.owns(other, 2));
    options.group.group_instance_id = "host-1";
    auto first = kit.join(options);
    CAF_REQUIRE(kit.owns(first, 1) && kit.owns(other, 1));
    auto before = first.log();
    CAF_CHECK(kit.close(first) == errc::none);
    auto second = kit.join(options);
    CAF_REQUIRE(kit.owns(second, 1));
    CAF_CHECK(second.log().owned == before.owned);
    CAF_CHECK_EQUAL(second.log().identity.generation, before.identity.generation);
    kit.join(options);
    CAF_CHECK(kit.eventually([&] { return second.log().failure == errc::fenced_instance; }));
    CAF_CHECK_EQUAL(second.log().lost, 1U);
    CAF_CHECK(kit.close(second) == errc::fenced_instance);
  });
}

CAF_TEST(manual mode commits only what the application says) {
  with_each_protocol([](client_kit& kit) {
    auto topic = kit.topic(1);
    for (const char* value : {"a", "b", "c"})
      kit.write(topic, {value});
    auto options = kit.options(topic);
    options.commit = commit_mode::manual;
    auto consumer = kit.join(options, {.starts = {{first_of(topic), start_point::at(offset{1})}},
                                       .commit_on_revoke = {{first_of(topic), {offset{2}}}}});
    CAF_REQUIRE(kit.sees(consumer, {"b", "c"}));
    CAF_CHECK_EQUAL(kit.committed(topic), -1);
    auto commit = [&](offset_map what) {
      return kit.ask<offsets_committed>(consumer.actor, commit_offsets{what}).what;
    };
    const offset_map noted{{first_of(topic), {offset{1}, no_leader_epoch, "note"}}};
    CAF_CHECK(commit(noted) == errc::none);
    CAF_CHECK(commit({{first_of("other"), {offset{1}}}}) == errc::illegal_generation);
    CAF_CHECK(commit({{first_of(topic), {offset{-5}}}}) == errc::invalid_argument);
    CAF_CHECK(commit({{first_of(topic), {offset{3}, {}, std::string(9'000, 'x')}}}) == errc::offset_metadata_too_large);
    CAF_CHECK(kit.ask<committed_fetched>(consumer.actor, fetch_committed{{first_of(topic)}}).offsets == noted);
    CAF_CHECK(kit.close(consumer) == errc::none);
    CAF_CHECK_EQUAL(kit.committed(topic), 2);
  });
}

CAF_TEST(a custom assignor sees user data and sends its own) {
  on_each_cluster([](client_kit& kit) {
    auto topic = kit.topic(1);
    auto options = kit.options(topic);
    auto highest_bid = [topic](const std::vector<member_subscription>& members, const topic_leaders&) {
      auto winner = std::ranges::max(members, {}, &member_subscription::user_data);
      return group_assignment{{winner.member_id, {{first_of(topic)}, "for " + winner.user_data}}};
    };
    options.group.assignors = {{"auction", highest_bid, true}};
    options.group.user_data = "5";
    auto first = kit.join(options);
    options.group.user_data = "3";
    auto second = kit.join(options);
    CAF_REQUIRE(kit.owns(first, 1) && kit.owns(second, 0));
    caf::anon_send(second.actor, request_rebalance{"7"});
    CAF_REQUIRE(kit.owns(second, 1));
    CAF_CHECK(first.log().owned.empty());
    CAF_CHECK_EQUAL(second.log().assignor_data, "for 7");
    auto stranger = kit.join(kit.options(topic));
    CAF_CHECK(kit.eventually([&] { return stranger.log().failure == errc::inconsistent_group_protocol; }));
  });
}

CAF_TEST(with members coming and going and responses lost each record is handled once) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    random_source random{seed};
    testing::test_node node{quick_node(seed)};
    client_kit kit{node.access()};
    auto topic = kit.topic(4);
    auto options = kit.options(topic);
    options.group.session_timeout_ms = 6'000;
    if (seed % 3 == 1)
      options.group.assignors = {cooperative_sticky_assignor()};
    if (seed % 3 == 2)
      options.group.protocol = group_protocol::consumer;
    kit.lose_responses(seed);
    std::vector<recorded_consumer> members;
    std::size_t closed = 0;
    values written;
    auto has_shared_partition = [&] {
      partition_set all;
      for (auto& member : members)
        for (auto& partition : member.shared->log.owned)
          if (!all.insert(partition).second)
            return true;
      return false;
    };
    for (int step = 0; step < 12; ++step) {
      if (members.size() - closed > 1 + random.below(3))
        CAF_CHECK(kit.close(members[closed++]) == errc::none);
      else
        members.push_back(kit.join(options));
      std::vector<std::string> round(4, std::to_string(step));
      kit.write(topic, round);
      written.insert(round.begin(), round.end());
      CAF_REQUIRE(!node.run_until(has_shared_partition, std::chrono::milliseconds{random.below(400)}));
    }
    CAF_CHECK(kit.eventually([&] {
      values seen;
      for (auto& member : members)
        seen.merge(member.log().seen);
      return seen == written;
    }));
  }
}

namespace {

struct virtual_group {
  int joins = 0; ///< outlives the actors that count
  testing::test_node node{quick_node()};
  client_kit kit{node.access()};
  std::string topic = kit.topic(2);
  group_consumer_options options = kit.options(topic);
};

} // namespace

CAF_TEST(partitions survive a short outage and are lost in a long one) {
  for (auto protocol : {group_protocol::classic, group_protocol::consumer}) {
    testing::test_node node{quick_node()};
    client_kit kit{node.access(), protocol};
    auto topic = kit.topic(2);
    auto options = kit.options(topic);
    options.group.session_timeout_ms = 6'000;
    auto consumer = kit.join(options);
    kit.write(topic, {"a"});
    CAF_REQUIRE(kit.sees(consumer, {"a"}));
    node.crash();
    node.advance(1s);
    CAF_REQUIRE(node.start());
    CAF_CHECK(kit.eventually([&] { return kit.committed(topic) == 1; }));
    CAF_CHECK_EQUAL(consumer.log().assignments, 1U);
    node.power_cut();
    node.advance(7s);
    CAF_CHECK_EQUAL(consumer.log().lost, 2U);
    CAF_REQUIRE(node.start());
    kit.write(topic, {"b"});
    CAF_CHECK(kit.sees(consumer, {"a", "b"}));
  }
}

CAF_TEST_FIXTURE_SCOPE(group_consumer_faults, virtual_group)

CAF_TEST(an unacknowledged batch holds back the commit and the revocation) {
  kit.write(topic, {"slow", "b"});
  auto first = kit.join(options, {.withhold = "slow"});
  CAF_REQUIRE(kit.sees(first, {"slow", "b"}));
  auto second = kit.join(options);
  node.advance(2s);
  CAF_CHECK_EQUAL(kit.committed(topic, 0), 0);
  CAF_CHECK_EQUAL(kit.committed(topic, 1), 1);
  CAF_CHECK_EQUAL(first.log().revoked + second.log().assignments, 0U);
  caf::anon_send(first.actor, batch_done{first.log().withheld});
  CAF_CHECK(kit.owns(second, 1));
  CAF_CHECK_EQUAL(kit.committed(topic, 0), 1);
}

CAF_TEST(a close that times out commits nothing unacknowledged) {
  kit.write(topic, {"slow", "b"});
  auto first = kit.join(options, {.withhold = "slow"});
  CAF_REQUIRE(kit.sees(first, {"slow", "b"}));
  CAF_CHECK_EQUAL(kit.ask<consumer_closed>(first.actor, close_consumer{10}).unanswered, 1U);
  CAF_CHECK(kit.sees(kit.join(options), {"slow"}));
}

CAF_TEST(a restarted handler learns the assignment before it gets the batch again) {
  kit.write(topic, {"poison"});
  auto consumer = kit.join(options, {.crash_once_on = "poison"});
  CAF_CHECK(kit.sees(consumer, {"poison"}));
  CAF_CHECK_EQUAL(consumer.log().assignments, 2U);
  CAF_CHECK_EQUAL(consumer.log().identity.generation, 1);
  CAF_CHECK(kit.close(consumer) == errc::none);
}

CAF_TEST(a handler that ignores a notice is replaced) {
  kit.write(topic, {"a"});
  options.consumer.max_poll_interval_ms = 500;
  auto consumer = kit.join(options, {.answers_notices = false});
  CAF_REQUIRE(kit.owns(consumer, 2));
  consumer.shared->log.answers_notices = true;
  CAF_CHECK(kit.sees(consumer, {"a"}));
  CAF_CHECK_EQUAL(consumer.log().assignments, 2U);
}

CAF_TEST(without a commit auto_offset_reset decides and the start is committed) {
  kit.write(topic, {"old"});
  options.consumer.auto_offset_reset = offset_reset::none;
  auto strict = kit.join(options);
  CAF_CHECK(kit.eventually([&] { return strict.log().failure == errc::offset_out_of_range; }));
  kit.close(strict);
  options.consumer.auto_offset_reset = offset_reset::latest;
  auto late = kit.join(options);
  CAF_CHECK(kit.eventually([&] { return kit.committed(topic) == 1; }));
  CAF_CHECK(late.log().seen.empty());
}

CAF_TEST(by default a member tries the consumer protocol and falls back to the classic one) {
  kit.intercept([&](auto& request) { joins += request.api == wire::api_key::join_group; });
  options.group = {.group_id = topic, .topics = {topic}};
  CAF_CHECK(kit.owns(kit.join(options), 2) && joins == 0);
  kit.intercept([](auto& request) {
    if (request.api == wire::api_key::consumer_group_heartbeat)
      request.options.max_version = -1;
  });
  CAF_CHECK(kit.owns(kit.join(options), 1) && joins > 0);
  options.group.protocol = group_protocol::consumer;
  auto insisting = kit.join(options);
  CAF_CHECK(kit.eventually([&] { return insisting.log().failure == errc::unsupported_version; }));
}

CAF_TEST(invalid options are named) {
  auto error_with = [&](const std::function<void(group_consumer_options&)>& change) {
    auto wrong = options;
    change(wrong);
    auto spawned = spawn_group_consumer(node.system(), node.access(), wrong, [](auto&) { return batch_handler{}; });
    return spawned ? "" : spawned.error().detail.substr(0, spawned.error().detail.find(':'));
  };
  CAF_CHECK_EQUAL(error_with([](auto& o) { o.group.group_id.clear(); }), "group_id");
  CAF_CHECK_EQUAL(error_with([](auto& o) { o.group.topics = {"a b"}; }), "topics");
  CAF_CHECK_EQUAL(error_with([](auto& o) { o.group.topic_pattern = "logs-("; }), "topic_pattern");
  CAF_CHECK_EQUAL(error_with([](auto& o) { o.group.heartbeat_interval_ms = 45'000; }), "heartbeat_interval_ms");
  CAF_CHECK_EQUAL(error_with([](auto& o) { o.group.assignors = {{"mine"}}; }), "assignors");
  CAF_CHECK_EQUAL(error_with([](auto& o) { o.consumer.assignments = {{"t"}}; }), "assignments");
}

CAF_TEST_FIXTURE_SCOPE_END()
