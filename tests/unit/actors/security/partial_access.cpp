// Listings, requests that are allowed in part, and the security APIs themselves.
#define CAF_SUITE partial_access
#include "tests/unit/actors/security/secured_node.hpp"

#include "tests/unit/runtime/wire/all_messages.hpp"

using namespace troupe;

namespace {

using op = security::acl_operation;
using on = security::acl_resource;
using code_list = std::vector<int>;

code_list codes_of(const auto& items) {
  code_list codes;
  for (const auto& item : items)
    codes.push_back(item.error_code);
  return codes;
}

struct partly_authorized : secured_node {
  void reply_as_coordinator(coordinator::group_answer what) {
    sched.run();
    group_reply reply{asked_groups->at(asked_groups->size() - 1).tag, errc::none, std::move(what)};
    session->on(reply);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(partial_access_tests, partly_authorized)

CAF_TEST(topic listings show what may be described with the authorized operations) {
  add_acl(op::read, on::topic);
  wire::metadata_request all;
  all.topics.reset();
  all.include_topic_authorized_operations = all.include_cluster_authorized_operations = true;
  auto listed = call<wire::metadata_response>(all, 9);
  CAF_REQUIRE_EQUAL(listed.topics.size(), 1u);
  CAF_CHECK_EQUAL(listed.topics[0].topic_authorized_operations, 1 << 3 | 1 << 8);
  CAF_CHECK_EQUAL(listed.cluster_authorized_operations, 0);
  CAF_CHECK_EQUAL(
      codes_of(call<wire::describe_topic_partitions_response>(wire::describe_topic_partitions_request{}, 0).topics),
      code_list{0});
  all.topics.emplace(1).front().topic_id = with_x->find_topic("secret")->id;
  CAF_CHECK_EQUAL(wire::to_json(call<wire::metadata_response>(all, 12), 12).find("secret"), std::string::npos);
}

CAF_TEST(automatic creation needs the Create permission) {
  reconnect(without_x);
  add_acl(op::write, on::topic);
  wire::metadata_request request;
  request.topics.emplace(1).front().name = "x";
  CAF_CHECK_EQUAL(first_code(call<wire::metadata_response>(request, 1).topics), 29);
  add_acl(op::create, on::cluster);
  CAF_CHECK_EQUAL(first_code(call<wire::metadata_response>(request, 1).topics), 0);
}

CAF_TEST(the allowed part of a request is carried out) {
  add_acl(op::create, on::topic, security::acl_permission::allow, "b");
  auto made =
      call<wire::create_topics_response>(wire::create_topics_request{{{"a", 1, 1, {}, {}}, {"b", 1, 1, {}, {}}}}, 7)
          .topics;
  CAF_CHECK_EQUAL(codes_of(made), (code_list{0, 29}));
  CAF_CHECK(!made[0].configs && made[0].topic_config_error_code == 29);
  CAF_CHECK(core.image()->find_topic("b") && !core.image()->find_topic("a"));
}

CAF_TEST(deleting a topic by name needs Describe and by id does not ) {
  add_acl(op::all, on::topic);
  add_acl(op::describe, on::topic, security::acl_permission::deny);
  wire::delete_topics_request request;
  request.topic_names = {"x"};
  CAF_CHECK_EQUAL(codes_of(call<wire::delete_topics_response>(request, 4).responses), code_list{29});
  request.topic_names.clear();
  request.topics = {{"x", {}}};
  CAF_CHECK_EQUAL(codes_of(call<wire::delete_topics_response>(request, 6).responses), code_list{29});
  request.topics = {{std::nullopt, with_x->find_topic("secret")->id}};
  auto hidden = call<wire::delete_topics_response>(request, 6).responses;
  CAF_CHECK(codes_of(hidden) == code_list{29} && !hidden.at(0).name);
  request.topics = {{std::nullopt, with_x->find_topic("x")->id}};
  CAF_CHECK_EQUAL(codes_of(call<wire::delete_topics_response>(request, 6).responses), code_list{0});
  CAF_CHECK(!core.image()->find_topic("x"));
}

CAF_TEST(group listings and offsets are filtered) {
  add_acl(op::read, on::group);
  add_acl(op::read, on::topic);
  send(wire::list_groups_request{}, 4);
  coordinator::list_groups_reply groups;
  coordinator::fetch_offsets_reply offsets;
  for (auto name : {"secret", "x"}) {
    groups.groups.emplace_back().id = name;
    offsets.offsets.emplace_back().of = {name, 0};
  }
  reply_as_coordinator(groups);
  CAF_CHECK(take<wire::list_groups_response>().groups.at(0).group_id == "x");
  wire::offset_fetch_request request;
  request.groups.emplace_back().group_id = "x";
  send(request, 8);
  reply_as_coordinator(offsets);
  CAF_CHECK(take<wire::offset_fetch_response>().groups.at(0).topics.at(0).name == "x");
  request.groups[0].topics.emplace().push_back({"secret", {}, {0}});
  send(request, 8);
  reply_as_coordinator(offsets);
  auto hidden = take<wire::offset_fetch_response>().groups.at(0).topics.at(0).partitions.at(0);
  CAF_CHECK(hidden.error_code == 29 && hidden.committed_offset == -1);
}

CAF_TEST(a regex subscription matches only topics that may be described) {
  add_acl(op::read, on::group);
  add_acl(op::read, on::topic);
  wire::consumer_group_heartbeat_request request;
  request.group_id = request.member_id = "x";
  send(request, 1);
  sched.run();
  auto may_describe = std::get<coordinator::consumer_heartbeat>(asked_groups->at(0).what).may_describe;
  session.reset();
  CAF_CHECK(may_describe("x") && !may_describe("secret"));
}

CAF_TEST(a revoked permission reaches the topics of a fetch session) {
  add_acl(op::read, on::topic);
  wire::fetch_request request;
  request.session_epoch = 0;
  request.topics.emplace_back().topic = "x";
  request.topics[0].partitions.emplace_back();
  request.session_id = call<wire::fetch_response>(request, 12).session_id;
  add_acl(op::read, on::topic, security::acl_permission::deny);
  request.session_epoch = 1;
  request.topics.clear();
  CAF_CHECK_EQUAL(first_code(call<wire::fetch_response>(request, 12).responses.at(0).partitions), 29);
}

CAF_TEST(a denied produce without acknowledgements closes the connection) {
  send(wire::produce_request{{}, 0, 1, {{"x", {}, {{0, bytes{}}}}}}, 9);
  CAF_CHECK(session->failed() && !has_answer());
}

CAF_TEST(an idempotent producer needs Write on some topic) {
  CAF_CHECK_EQUAL(call<wire::init_producer_id_response>(wire::init_producer_id_request{}, 4).error_code, 31);
  add_acl(op::write, on::topic);
  send(wire::init_producer_id_request{}, 4);
  CAF_CHECK(!has_answer() && !session->failed());
}

CAF_TEST(defining an actor needs Alter on the cluster) {
  wire::alter_configs_request request{{{64, "copier", {{"type", "copy"}}}}};
  add_acl(op::alter_configs, on::cluster);
  CAF_CHECK_EQUAL(first_code(call<wire::alter_configs_response>(request, 2).responses), 31);
  add_acl(op::alter, on::cluster);
  CAF_CHECK_EQUAL(first_code(call<wire::alter_configs_response>(request, 2).responses), 0);
}

CAF_TEST(subscribing to client metrics needs AlterConfigs on the cluster) {
  wire::alter_configs_request request{{{16, "all", {{"metrics", "*"}}}}};
  CAF_CHECK_EQUAL(first_code(call<wire::alter_configs_response>(request, 2).responses), 31);
  add_acl(op::alter_configs, on::cluster);
  CAF_CHECK_EQUAL(first_code(call<wire::alter_configs_response>(request, 2).responses), 0);
}

CAF_TEST(mutations over the quota are rejected or for old clients throttled) {
  add_acl(op::create, on::cluster);
  decide(metadata::alter_security{.quotas = {{{"alice"}, metadata::quota_type::controller_mutation_rate, 1}}});
  show();
  wire::create_topics_request request{{{"a", 15, 1, {}, {}}, {"b", 1, 1, {}, {}}}};
  auto response = call<wire::create_topics_response>(request, 6);
  CAF_CHECK_EQUAL(codes_of(response.topics), (code_list{0, 89}));
  CAF_CHECK_EQUAL(response.throttle_time_ms, 4'000);
  reconnect(core.image());
  response = call<wire::create_topics_response>(request, 5);
  CAF_CHECK_EQUAL(codes_of(response.topics), (code_list{36, 0}));
  CAF_CHECK_EQUAL(response.throttle_time_ms, 5'000);
}

CAF_TEST(an invalid ACL does not affect the others) {
  add_acl(op::alter, on::cluster);
  wire::create_acls_request request{{{2, "", 3, "User:a", "*", 3, 3},
                                     {2, "t", 3, "User:a", "*", 3, 3},
                                     {2, "t", 2, "User:a", "*", 3, 3},
                                     {4, "t", 3, "User:a", "*", 3, 3},
                                     {2, "t", 3, "a", "*", 3, 3},
                                     {2, "t", 3, "User:a", "*", -9, 3}}};
  CAF_CHECK_EQUAL(codes_of(call<wire::create_acls_response>(request, 3).results), (code_list{42, 0, 42, 42, 42, 42}));
  auto deleted =
      call<wire::delete_acls_response>(wire::delete_acls_request{{{}, {2, {}, 1, {}, {}, 1, 1}}}, 3).filter_results;
  CAF_CHECK_EQUAL(codes_of(deleted), (code_list{42, 0}));
  CAF_CHECK(deleted[1].matching_acls.at(0).acl == request.creations[1]);
  environment.security = nullptr;
  reconnect(with_x);
  CAF_CHECK_EQUAL(codes_of(call<wire::create_acls_response>(request, 3).results), code_list(6, 54));
  CAF_CHECK_EQUAL(call<wire::describe_acls_response>(wire::describe_acls_request{}, 3).error_code, 54);
}

CAF_TEST(credentials are validated and only an administrator may test one) {
  add_acl(op::alter, on::cluster);
  auto key = bytes::copy_of(std::string(32, 'k'));
  wire::alter_user_scram_credentials_request request{{{"e", 1}, {"f", 1}},
                                                     {{"a", 1, 4096, key, key},
                                                      {"b", 1, 4095, key, key},
                                                      {"c", 2, 4096, key, key},
                                                      {"d", 9, 4096, key, key},
                                                      {"e", 1, 4096, key, key}}};
  CAF_CHECK_EQUAL(codes_of(call<wire::alter_user_scram_credentials_response>(request, 0).results),
                  (code_list{0, 93, 93, 33, 92, 91}));
  add_acl(op::alter, on::cluster, security::acl_permission::deny);
  wire::describe_user_scram_credentials_request describe;
  CAF_CHECK_EQUAL(codes_of(call<wire::describe_user_scram_credentials_response>(describe, 0).results), code_list{0});
  describe.users.emplace().push_back({"a", {key}});
  CAF_CHECK_EQUAL(call<wire::describe_user_scram_credentials_response>(describe, 0).error_code, 31);
}

CAF_TEST(quota filters select by name and by default) {
  add_acl(op::alter_configs, on::cluster);
  wire::quota_operation rate{"producer_byte_rate", 10};
  wire::alter_client_quotas_request request{{{{{"user", "a"}}, {rate}},
                                             {{{"user"}}, {rate}},
                                             {{{"user", "a"}, {"client-id", "c"}}, {rate}},
                                             {{{"user", "b"}}, {rate, rate}},
                                             {{{"rack", "r"}}, {rate}}}};
  CAF_CHECK_EQUAL(codes_of(call<wire::alter_client_quotas_response>(request, 1).entries), (code_list{0, 0, 0, 42, 42}));
  auto count = [&](wire::quota_filter_component component, bool strict) {
    return call<wire::describe_client_quotas_response>(wire::describe_client_quotas_request{{component}, strict}, 1)
        .entries.value()
        .size();
  };
  CAF_CHECK_EQUAL(count({"user", 0, "a"}, false), 2u);
  CAF_CHECK_EQUAL(count({"user", 0, "a"}, true), 1u);
  CAF_CHECK_EQUAL(count({"user", 1}, false), 1u);
  CAF_CHECK_EQUAL(count({"user", 2}, false), 3u);
}

CAF_TEST(delegation tokens are refused as when Kafka has them disabled) {
  CAF_CHECK_EQUAL(call<wire::create_delegation_token_response>(wire::create_delegation_token_request{}, 3).error_code,
                  61);
}

CAF_TEST_FIXTURE_SCOPE_END()
