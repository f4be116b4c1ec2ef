#define CAF_SUITE groups
#include "tests/unit/actors/kafka/kafka_node.hpp"

#include "runtime/wire/delete_groups.hpp"
#include "runtime/wire/delete_records.hpp"
#include "runtime/wire/describe_groups.hpp"
#include "runtime/wire/find_coordinator.hpp"
#include "runtime/wire/heartbeat.hpp"
#include "runtime/wire/join_group.hpp"
#include "runtime/wire/leave_group.hpp"
#include "runtime/wire/list_groups.hpp"
#include "runtime/wire/metadata.hpp"
#include "runtime/wire/offset_commit.hpp"
#include "runtime/wire/offset_delete.hpp"
#include "runtime/wire/offset_fetch.hpp"
#include "runtime/wire/produce.hpp"
#include "runtime/wire/sync_group.hpp"

using namespace troupe;
using namespace troupe::wire;

namespace {

struct fixture : kafka_node {
  /// The next question to a coordinator.
  template <class Command>
  Command asked_for(const std::string& group) {
    sched.run();
    CAF_REQUIRE(!asked_groups->empty());
    question = std::move(asked_groups->front());
    asked_groups->erase(asked_groups->begin());
    CAF_CHECK_EQUAL(question.group, group);
    CAF_REQUIRE(std::holds_alternative<Command>(question.what));
    return std::get<Command>(std::move(question.what));
  }

  void answer(errc code, coordinator::group_answer what = {}) {
    group_reply reply{question.tag, code, std::move(what)};
    session->on(reply);
  }

  void pass_seconds(std::int64_t seconds) {
    clock.now_ns += seconds * 1000 * ns_per_ms;
    session->tick();
  }

  group_request question;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(kafka_group_tests, fixture)

CAF_TEST(a member joins and learns of its generation) {
  join_group_request request;
  request.group_id = "g";
  request.session_timeout_ms = 7'000;
  request.rebalance_timeout_ms = 9'000;
  request.protocol_type = "consumer";
  request.protocols.push_back({"range", bytes::copy_of("about me")});
  for (api_version at : {0, 3, 4, 9}) {
    send(request, at);
    auto joins = asked_for<coordinator::join_group>("g");
    CAF_CHECK_EQUAL(joins.client_id, "test");
    CAF_CHECK_EQUAL(joins.client_host, "/127.0.0.9");
    CAF_CHECK_EQUAL(joins.rebalance_timeout_ms, at == 0 ? 7'000 : 9'000);
    CAF_CHECK_EQUAL(joins.can_rejoin_with_id, at >= 4);
    CAF_CHECK_EQUAL(joins.can_skip_assignment, at >= 9);
    CAF_REQUIRE_EQUAL(joins.protocols.size(), 1u);
    CAF_CHECK_EQUAL(joins.protocols[0].metadata.view(), "about me");
    CAF_CHECK(!has_answer());
    coordinator::join_group_reply reply;
    reply.generation = 3;
    reply.protocol = "range";
    reply.leader = reply.member = "m-1";
    reply.members.push_back({{"m-1", {}}, bytes::copy_of("about me")});
    answer(errc::none, std::move(reply));
    auto told = take<join_group_response>();
    CAF_CHECK_EQUAL(told.generation_id, 3);
    CAF_CHECK_EQUAL(told.protocol_name.value(), "range");
    CAF_CHECK_EQUAL(told.leader, "m-1");
    CAF_REQUIRE_EQUAL(told.members.size(), 1u);
    CAF_CHECK_EQUAL(told.members[0].metadata.view(), "about me");
  }
}

CAF_TEST(a member that has to come again is told its id and others keep theirs) {
  join_group_request request;
  request.group_id = "g";
  send(request, 5);
  asked_for<coordinator::join_group>("g");
  coordinator::join_group_reply given;
  given.member = "given";
  answer(errc::member_id_required, std::move(given));
  auto told = take<join_group_response>();
  CAF_CHECK_EQUAL(told.error_code, number(error_code::member_id_required));
  CAF_CHECK_EQUAL(told.member_id, "given");
  request.member_id = "mine";
  send(request, 5);
  asked_for<coordinator::join_group>("g");
  answer(errc::unknown_member);
  told = take<join_group_response>();
  CAF_CHECK_EQUAL(told.error_code, number(error_code::unknown_member_id));
  CAF_CHECK_EQUAL(told.member_id, "mine");
}

CAF_TEST(who joins waits as long as its client does and no longer) {
  join_group_request request;
  request.group_id = "g";
  request.rebalance_timeout_ms = 60'000;
  send(request, 5);
  asked_for<coordinator::join_group>("g");
  pass_seconds(60);
  CAF_CHECK(!has_answer());
  pass_seconds(11);
  CAF_CHECK_EQUAL(take<join_group_response>().error_code, number(error_code::coordinator_not_available));
  answer(errc::none); // too late for anybody
  CAF_CHECK(!has_answer());
}

CAF_TEST(answers leave in the order of the requests) {
  send(heartbeat_request{"g", 1, "m", {}}, 3);
  send(heartbeat_request{"g", 2, "m", {}}, 3);
  asked_for<coordinator::heartbeat>("g");
  auto first = question.tag;
  CAF_CHECK_EQUAL(asked_for<coordinator::heartbeat>("g").generation, 2);
  answer(errc::illegal_generation);
  CAF_CHECK(!has_answer());
  question.tag = first;
  answer(errc::none);
  CAF_CHECK(has_answer());
}

CAF_TEST(the leader assigns and members are told their part) {
  sync_group_request request;
  request.group_id = "g";
  request.generation_id = 4;
  request.member_id = "m";
  request.assignments.push_back({"m", bytes::copy_of("all")});
  send(request, 5);
  auto syncs = asked_for<coordinator::sync_group>("g");
  CAF_CHECK_EQUAL(syncs.generation, 4);
  CAF_CHECK_EQUAL(syncs.assignments.at(0).what.view(), "all");
  answer(errc::none, coordinator::sync_group_reply{"consumer", "range", bytes::copy_of("all")});
  auto told = take<sync_group_response>();
  CAF_CHECK_EQUAL(told.assignment.view(), "all");
  CAF_CHECK_EQUAL(told.protocol_name.value(), "range");
}

CAF_TEST(while a coordinator loads members hear what they understand) {
  sync_group_request sync;
  sync.group_id = "g";
  send(sync, 5);
  asked_for<coordinator::sync_group>("g");
  answer(errc::coordinator_loading);
  CAF_CHECK_EQUAL(take<sync_group_response>().error_code, number(error_code::rebalance_in_progress));
  heartbeat_request heartbeat;
  heartbeat.group_id = "g";
  send(heartbeat, 4);
  asked_for<coordinator::heartbeat>("g");
  answer(errc::coordinator_loading);
  CAF_CHECK_EQUAL(take<heartbeat_response>().error_code, 0);
  offset_fetch_request request;
  request.groups.emplace_back().group_id = "g";
  send(request, 8);
  asked_for<coordinator::fetch_offsets>("g");
  answer(errc::coordinator_not_available); // clients look for it anew, and some never ask again
  auto fetched = take<offset_fetch_response>();
  CAF_CHECK_EQUAL(fetched.groups.at(0).error_code, number(error_code::coordinator_load_in_progress));
}

CAF_TEST(members leave alone or together) {
  leave_group_request request;
  request.group_id = "g";
  request.member_id = "m";
  send(request, 2);
  auto alone = asked_for<coordinator::leave_group>("g");
  CAF_CHECK_EQUAL(alone.members.at(0).member, "m");
  answer(errc::none, coordinator::leave_group_reply{{errc::unknown_member}});
  CAF_CHECK_EQUAL(take<leave_group_response>().error_code, number(error_code::unknown_member_id));
  request.members = {{"m", {}, {}}, {"", "static", "moved"}};
  send(request, 5);
  auto together = asked_for<coordinator::leave_group>("g");
  CAF_CHECK_EQUAL(together.members.at(1).instance.value(), "static");
  answer(errc::none, coordinator::leave_group_reply{{errc::none, errc::unknown_member}});
  auto told = take<leave_group_response>();
  CAF_CHECK_EQUAL(told.error_code, 0);
  CAF_REQUIRE_EQUAL(told.members.size(), 2u);
  CAF_CHECK_EQUAL(told.members[0].error_code, 0);
  CAF_CHECK_EQUAL(told.members[1].error_code, number(error_code::unknown_member_id));
}

CAF_TEST(offsets are committed for partitions that there are) {
  create("t", 2);
  auto id = core.image()->find_topic("t")->id;
  offset_commit_request request;
  request.group_id = "g";
  request.generation_id_or_member_epoch = 5;
  request.member_id = "m";
  for (api_version at : {2, 9, 10}) {
    topic_id nobody;
    nobody.bytes[0] = 9;
    request.topics = {{"t", id, {{0, 17, 2, "note"}, {2, 1, 0, {}}, {1, 18, 2, {}}}},
                      {"nothing", nobody, {{0, 1, 0, {}}}}};
    send(request, at);
    auto commits = asked_for<coordinator::commit_offsets>("g");
    CAF_REQUIRE_EQUAL(commits.offsets.size(), 2u);
    CAF_CHECK(commits.offsets[0].of == (coordinator::partition_name{"t", 0}));
    CAF_CHECK_EQUAL(commits.offsets[0].at, offset{17});
    CAF_CHECK_EQUAL(commits.offsets[0].metadata, "note");
    answer(errc::none, coordinator::commit_offsets_reply{{errc::offset_metadata_too_large, errc::none}});
    auto told = take<offset_commit_response>();
    CAF_REQUIRE_EQUAL(told.topics.size(), 2u);
    auto& partitions = told.topics[0].partitions;
    CAF_CHECK_EQUAL(partitions.at(0).error_code, number(error_code::offset_metadata_too_large));
    CAF_CHECK_EQUAL(partitions.at(1).error_code, number(error_code::unknown_topic_or_partition));
    CAF_CHECK_EQUAL(partitions.at(2).error_code, 0);
    CAF_CHECK_EQUAL(told.topics[1].partitions.at(0).error_code,
                    number(at < 10 ? error_code::unknown_topic_or_partition : error_code::unknown_topic_id));
  }
  send(request, 9);
  asked_for<coordinator::commit_offsets>("g");
  answer(errc::not_enough_replicas);
  auto told = take<offset_commit_response>();
  CAF_CHECK_EQUAL(told.topics[0].partitions[0].error_code, number(error_code::coordinator_not_available));
  CAF_CHECK_EQUAL(told.topics[0].partitions[1].error_code, number(error_code::unknown_topic_or_partition));
}

CAF_TEST(offsets are fetched by partition or all of them) {
  create("t", 2);
  auto id = core.image()->find_topic("t")->id;
  coordinator::fetch_offsets_reply found;
  found.offsets.push_back({{"t", 1}, offset{17}, leader_epoch{2}, "note"});
  for (api_version at : {1, 2, 7, 8, 10}) {
    offset_fetch_request request;
    request.group_id = "g";
    request.topics.emplace();
    request.topics->push_back({"t", id, {0, 1}});
    request.groups = {{"g", {}, -1, request.topics}};
    send(request, at);
    CAF_CHECK_EQUAL(asked_for<coordinator::fetch_offsets>("g").partitions.value().size(), 2u);
    answer(errc::none, found);
    auto told = take<offset_fetch_response>();
    auto& topics = at < 8 ? told.topics : told.groups.at(0).topics;
    CAF_REQUIRE(topics.size() == 1 && topics[0].partitions.size() == 2);
    CAF_CHECK_EQUAL(topics[0].partitions[0].committed_offset, -1);
    CAF_CHECK_EQUAL(topics[0].partitions[1].committed_offset, 17);
    CAF_CHECK_EQUAL(topics[0].partitions[1].metadata.value(), "note");
    if (at < 2)
      continue;
    request.topics.reset();
    request.groups = {{"g", {}, -1, {}}, {"g", {}, -1, {}}};
    send(request, at);
    CAF_CHECK(!asked_for<coordinator::fetch_offsets>("g").partitions);
    answer(errc::none, found);
    told = take<offset_fetch_response>();
    auto& all = at < 8 ? told.topics : told.groups.at(0).topics;
    CAF_REQUIRE(all.size() == 1 && all[0].partitions.size() == 1);
    CAF_CHECK_EQUAL(all[0].partitions[0].partition_index, 1);
    CAF_CHECK(at < 10 ? all[0].name == "t" : all[0].topic_id == id);
    CAF_CHECK_LESS_OR_EQUAL(told.groups.size(), 1u);
  }
}

CAF_TEST(who asks behind a commit is told what it committed) {
  create("t");
  offset_commit_request commit;
  commit.group_id = "g";
  commit.topics = {{"t", {}, {{0, 17, 0, {}}}}};
  offset_fetch_request fetch;
  fetch.groups = {{"g", {}, -1, {}}};
  send(commit, 9);
  send(fetch, 9);
  asked_for<coordinator::commit_offsets>("g");
  sched.run();
  CAF_CHECK(asked_groups->empty());
  answer(errc::none, coordinator::commit_offsets_reply{{errc::none}});
  asked_for<coordinator::fetch_offsets>("g");
}

CAF_TEST(a group whose offsets are not known yet says so where the version has room) {
  for (api_version at : {1, 2, 8}) {
    offset_fetch_request request;
    request.group_id = "g";
    request.topics.emplace();
    request.topics->push_back({"t", {}, {0}});
    request.groups = {{"g", {}, -1, request.topics}};
    send(request, at);
    asked_for<coordinator::fetch_offsets>("g");
    answer(errc::coordinator_loading);
    auto told = take<offset_fetch_response>();
    auto loading = number(error_code::coordinator_load_in_progress);
    CAF_CHECK_EQUAL(at == 1   ? told.topics.at(0).partitions.at(0).error_code
                    : at == 2 ? told.error_code
                              : told.groups.at(0).error_code,
                    loading);
  }
}

CAF_TEST(offsets are forgotten one by one) {
  create("t", 2);
  send(offset_delete_request{"g", {{"t", {{0}, {1}, {7}}}}}, 0);
  CAF_CHECK_EQUAL(asked_for<coordinator::delete_offsets>("g").partitions.size(), 2u);
  answer(errc::none, coordinator::delete_offsets_reply{{errc::none, errc::group_subscribed_to_topic}});
  auto told = take<offset_delete_response>().topics.at(0).partitions;
  CAF_CHECK_EQUAL(told.at(0).error_code, 0);
  CAF_CHECK_EQUAL(told.at(1).error_code, number(error_code::group_subscribed_to_topic));
  CAF_CHECK_EQUAL(told.at(2).error_code, number(error_code::unknown_topic_or_partition));
}

CAF_TEST(the coordinator is a broker with its address) {
  for (api_version at : {0, 3}) {
    send(find_coordinator_request{"g", 0, {}}, at);
    asked_for<coordinator::find_coordinator>("g");
    answer(errc::none, coordinator::find_coordinator_reply{node_id{1}});
    auto told = take<find_coordinator_response>();
    CAF_CHECK_EQUAL(told.error_code, 0);
    CAF_CHECK_EQUAL(told.node_id, 1);
    CAF_CHECK_EQUAL(told.port, 9092);
  }
  send(find_coordinator_request{"", 0, {"a", "b"}}, 6);
  asked_for<coordinator::find_coordinator>("a");
  answer(errc::none, coordinator::find_coordinator_reply{node_id{7}}); // not there
  asked_for<coordinator::find_coordinator>("b");
  answer(errc::none, coordinator::find_coordinator_reply{node_id{1}});
  auto told = take<find_coordinator_response>().coordinators;
  CAF_REQUIRE_EQUAL(told.size(), 2u);
  CAF_CHECK_EQUAL(told[0].error_code, number(error_code::coordinator_not_available));
  CAF_CHECK_EQUAL(told[1].host, "127.0.0.1");
}

CAF_TEST(groups are described once each) {
  for (api_version at : {0, 5, 6}) {
    send(describe_groups_request{{"g", "g", "nothing"}, true}, at);
    asked_for<coordinator::describe_group>("g");
    coordinator::describe_group_reply about;
    about.state = coordinator::group_state::stable;
    about.members.push_back({{"m", {}}, "me", "/127.0.0.1", bytes::copy_of("a"), bytes::copy_of("b")});
    answer(errc::none, std::move(about));
    asked_for<coordinator::describe_group>("nothing");
    answer(errc::group_not_found);
    auto told = take<describe_groups_response>().groups;
    CAF_REQUIRE_EQUAL(told.size(), 2u);
    CAF_CHECK_EQUAL(told[0].group_state, "Stable");
    CAF_CHECK_EQUAL(told[0].members.at(0).member_assignment.view(), "b");
    CAF_CHECK_EQUAL(told[1].group_state, "Dead");
    CAF_CHECK_EQUAL(told[1].error_code, at < 6 ? 0 : number(error_code::group_id_not_found));
  }
}

CAF_TEST(groups are listed by state and type) {
  auto listed = [this](std::vector<std::string> states, std::vector<std::string> types) {
    send(list_groups_request{std::move(states), std::move(types)}, 5);
    sched.run();
    if (!asked_groups->empty()) {
      asked_for<coordinator::list_groups>("");
      coordinator::list_groups_reply all;
      all.groups = {{"a", "consumer", coordinator::group_state::stable},
                    {"b", "consumer", coordinator::group_state::empty}};
      answer(errc::none, std::move(all));
    }
    std::string names;
    auto listed = take<list_groups_response>();
    for (auto& group : listed.groups)
      names += group.group_id;
    return names;
  };
  CAF_CHECK_EQUAL(listed({}, {}), "ab");
  CAF_CHECK_EQUAL(listed({"Empty"}, {}), "b");
  CAF_CHECK_EQUAL(listed({"stable", "dead"}, {"Classic"}), "a");
  CAF_CHECK_EQUAL(listed({}, {"consumer"}), "");
}

CAF_TEST(each group is deleted or says why not ) {
  send(delete_groups_request{{"a", "b"}}, 2);
  asked_for<coordinator::delete_group>("a");
  answer(errc::none, coordinator::delete_group_reply{});
  asked_for<coordinator::delete_group>("b");
  answer(errc::group_not_empty);
  auto told = take<delete_groups_response>().results;
  CAF_CHECK_EQUAL(told.at(0).error_code, 0);
  CAF_CHECK_EQUAL(told.at(1).error_code, number(error_code::non_empty_group));
}

CAF_TEST(clients see the topic of groups and neither make it nor write to it) {
  metadata_request all;
  all.topics.emplace();
  all.topics->push_back({{}, "__consumer_offsets"});
  auto unknown = call<metadata_response>(all, 9);
  CAF_CHECK_EQUAL(unknown.topics.at(0).error_code, number(error_code::unknown_topic_or_partition));
  CAF_CHECK(!core.image()->find_topic("__consumer_offsets"));
  create("__consumer_offsets");
  create("t");
  all.topics->push_back({{}, "t"});
  auto told = call<metadata_response>(all, 9).topics;
  CAF_CHECK(told.at(0).is_internal && !told.at(1).is_internal);
  produce_request write;
  write.acks = -1;
  write.topic_data.push_back({"__consumer_offsets", {}, {{0, bytes::copy_of("records")}}});
  auto refused = call<produce_response>(write, 9).responses.at(0).partition_responses.at(0);
  CAF_CHECK_EQUAL(refused.error_code, number(error_code::invalid_topic_exception));
}

CAF_TEST(the retention time of an old commit reaches the coordinator) {
  create("t");
  offset_commit_request request;
  request.group_id = "g";
  request.retention_time_ms = 5'000;
  request.topics.emplace_back().name = "t";
  request.topics[0].partitions.emplace_back();
  send(request, 2);
  CAF_CHECK_EQUAL(asked_for<coordinator::commit_offsets>("g").retention_ms, 5'000);
}

CAF_TEST(an unknown coordinator type is not retriable) {
  find_coordinator_request request;
  request.key_type = 9;
  CAF_CHECK_EQUAL(call<find_coordinator_response>(request, 3).error_code, number(error_code::invalid_request));
}

CAF_TEST(a group that is named twice is deleted once) {
  delete_groups_request request;
  request.groups_names.assign(2, "g");
  send(request, 2);
  asked_for<coordinator::delete_group>("g");
  answer(errc::none);
  CAF_CHECK_EQUAL(take<delete_groups_response>().results.size(), 1u);
}

CAF_TEST(the filter of group states ignores case and blanks) {
  list_groups_request request;
  request.states_filter = {" empty "};
  send(request, 4);
  asked_for<coordinator::list_groups>("");
  answer(errc::none, coordinator::list_groups_reply{{{"g", "consumer", coordinator::group_state::empty}}});
  CAF_CHECK_EQUAL(take<list_groups_response>().groups.size(), 1u);
}

CAF_TEST(records of the offsets topic cannot be deleted) {
  create("__consumer_offsets");
  wire::delete_records_request request;
  request.topics.push_back({"__consumer_offsets", {{0, -1}}});
  auto response = call<delete_records_response>(request, 2);
  CAF_CHECK_EQUAL(first_code(response.topics.at(0).partitions), number(to_error_code(errc::invalid_topic)));
}

CAF_TEST_FIXTURE_SCOPE_END()
