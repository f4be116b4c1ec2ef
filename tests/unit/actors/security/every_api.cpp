// Sends every version of every API in the dispatch table unauthenticated, unauthorized and authorized.
#define CAF_SUITE every_api
#include "tests/unit/actors/security/secured_node.hpp"

#include "actors/kafka/server/authenticator.hpp"
#include "actors/kafka/server/dispatch_table.hpp"
#include "tests/unit/runtime/wire/all_messages.hpp"

#include <set>

using namespace troupe;

namespace {

using op = security::acl_operation;
using on = security::acl_resource;
using needs = std::vector<std::pair<op, on>>;

const std::map<on, int> denial_codes{{on::topic, 29}, {on::group, 30}, {on::cluster, 31}, {on::transactional_id, 53}};

/// What Apache Kafka requires, in the order in which it checks. An API that is missing here fails the test.
needs needs_of(wire::api_key key, wire::api_version version) {
  static const std::pair<std::string, needs> table[] = {
      {"ApiVersions SaslHandshake SaslAuthenticate DescribeCluster ListGroups ListTransactions", {}},
      {"CreateDelegationToken RenewDelegationToken ExpireDelegationToken DescribeDelegationToken", {}},
      {"Produce AddPartitionsToTxn", {{op::write, on::transactional_id}, {op::write, on::topic}}},
      {"Fetch DescribeProducers", {{op::read, on::topic}}},
      {"Metadata ListOffsets OffsetForLeaderEpoch DescribeTopicPartitions", {{op::describe, on::topic}}},
      {"CreateTopics", {{op::create, on::topic}}},
      {"DeleteTopics DeleteRecords", {{op::remove, on::topic}}},
      {"CreatePartitions", {{op::alter, on::topic}}},
      {"DescribeConfigs", {{op::describe_configs, on::topic}}},
      {"AlterConfigs IncrementalAlterConfigs", {{op::alter_configs, on::topic}}},
      {"JoinGroup SyncGroup Heartbeat LeaveGroup ShareFetch ShareAcknowledge", {{op::read, on::group}}},
      {"ConsumerGroupHeartbeat ShareGroupHeartbeat StreamsGroupHeartbeat",
       {{op::read, on::group}, {op::describe, on::topic}}},
      {"FindCoordinator DescribeGroups ConsumerGroupDescribe OffsetFetch ShareGroupDescribe DescribeShareGroupOffsets",
       {{op::describe, on::group}}},
      {"StreamsGroupDescribe", {{op::describe, on::group}}},
      {"StreamsGroupTopologyDescriptionUpdate", {{op::read, on::group}}},
      {"OffsetCommit AlterShareGroupOffsets", {{op::read, on::group}, {op::read, on::topic}}},
      {"OffsetDelete DeleteShareGroupOffsets", {{op::remove, on::group}, {op::read, on::topic}}},
      {"DeleteGroups", {{op::remove, on::group}}},
      {"InitProducerId EndTxn", {{op::write, on::transactional_id}}},
      {"AddOffsetsToTxn", {{op::write, on::transactional_id}, {op::read, on::group}}},
      {"TxnOffsetCommit", {{op::write, on::transactional_id}, {op::read, on::group}, {op::read, on::topic}}},
      {"DescribeTransactions", {{op::describe, on::transactional_id}}},
      {"WriteTxnMarkers", {{op::cluster_action, on::cluster}}},
      {"DescribeLogDirs ListPartitionReassignments DescribeQuorum DescribeAcls DescribeUserScramCredentials",
       {{op::describe, on::cluster}}},
      {"AlterReplicaLogDirs ElectLeaders AlterPartitionReassignments UpdateFeatures UnregisterBroker AddRaftVoter "
       "RemoveRaftVoter UnregisterController CreateAcls DeleteAcls AlterUserScramCredentials",
       {{op::alter, on::cluster}}},
      {"ListConfigResources DescribeClientQuotas", {{op::describe_configs, on::cluster}}},
      {"AlterClientQuotas", {{op::alter_configs, on::cluster}}},
      // Troupe's own. ReadActor's topic is the changelog.
      {"ReadActor", {{op::read, on::topic}}},
      {"RestoreTopic", {{op::alter, on::cluster}, {op::create, on::topic}}},
      {"DescribeTiers", {{op::describe, on::topic}}},
      {"AlterLink", {{op::alter, on::cluster}}},
      {"DescribeLinks", {{op::describe, on::cluster}}},
      {"FindSchemaRegistry", {}},
      {"RefillReplica", {{op::alter, on::cluster}}},
  };
  if (key == wire::api_key::add_partitions_to_txn && version >= 4)
    return {{op::cluster_action, on::cluster}};
  std::string name{wire::info(key).name};
  for (const auto& [apis, required] : table)
    if ((" " + apis + " ").find(" " + name + " ") != std::string::npos)
      return required;
  CAF_FAIL("no expectation for " << name);
}

/// Gives every list one element and calls everything "x".
struct sampler {
  topic_id topic;

  template <class T, class D = T>
  void operator()(std::string_view name, T& value, wire::field spec = wire::always, const D& = D{}) {
    if constexpr (std::is_arithmetic_v<T>) {
      if (name == "resource_type" || name == "count" || name == "acks" || name == "num_partitions"
          || name == "replication_factor")
        value = static_cast<T>(name == "resource_type" || name == "count" ? 2 : 1);
    } else if (spec.tag < 0) {
      fill(value);
    }
  }

  template <class T>
  void fill(T& value) {
    if constexpr (std::is_same_v<T, std::string>)
      value = "x";
    else if constexpr (std::is_same_v<T, topic_id>)
      value = topic;
    else if constexpr (requires { value.emplace_back(); })
      fill(value.emplace_back());
    else if constexpr (requires { value.has_value(); })
      fill(value.emplace());
    else if constexpr (std::is_class_v<T> && !std::is_same_v<T, bytes>)
      describe(*this, value);
  }
};

struct sample {
  wire::api_key key;
  wire::api_version version;
  std::string title;
  std::function<void()> send;
  std::function<std::string()> take; ///< the response as JSON
};

struct all_apis : secured_node {
  all_apis() {
    std::set<wire::api_key> covered;
    wire::for_each_api([&]<class Request, class Response>() {
      Request request;
      sampler{with_x->find_topic("x")->id}.fill(request);
      if constexpr (Request::api == wire::api_key::delete_topics)
        request.topics.front().name.reset();
      if constexpr (Request::api == wire::api_key::create_topics)
        request.topics.front() = {"x", 1, 1, {}, {}};
      covered.insert(Request::api);
      for (auto v = wire::info(Request::api).min; v <= wire::info(Request::api).max; ++v)
        samples.push_back({Request::api, v, wire::title<Request>(v), [this, request, v] { send(request, v); },
                           [this, v] { return wire::to_json(take<Response>(), v); }});
    });
    for (const auto& row : kafka::dispatch_table())
      CAF_REQUIRE(covered.contains(row.key));
  }

  /// Empty if the request waits for a coordinator.
  std::string response_to(const sample& api) {
    api.send();
    answer_asked();
    show();
    for (auto& request : *asked_groups)
      if (auto* deletion = std::get_if<coordinator::delete_offsets>(&request.what);
          deletion && deletion->partitions.empty()) {
        group_reply reply{request.tag, errc::none, coordinator::delete_offsets_reply{}};
        session->on(reply);
      } else if (api.key == wire::api_key::alter_share_group_offsets
                 || api.key == wire::api_key::delete_share_group_offsets) {
        group_reply reply{request.tag, errc::none, coordinator::share_states_reply{}};
        session->on(reply);
      }
    CAF_CHECK_EQUAL(api.title + session->failure(), api.title);
    return has_answer() ? api.take() : "";
  }

  static std::string denials_in(const sample& api, const std::string& json) {
    auto found = api.title;
    for (auto [resource, code] : denial_codes)
      if (json.find("\"error_code\":" + std::to_string(code)) != std::string::npos)
        found += " " + std::to_string(code);
    return found;
  }

  void check_denied(const sample& api, const std::string& json, on resource) const {
    // Like Kafka, these versions have no field for the error and return nothing.
    if (api.key == wire::api_key::describe_log_dirs && api.version < 3)
      CAF_CHECK(json.ends_with("\"results\":[]}"));
    else
      CAF_CHECK_EQUAL(denials_in(api, json), api.title + " " + std::to_string(denial_codes.at(resource)));
  }

  std::vector<sample> samples;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(every_api_tests, all_apis)

CAF_TEST(before a login every other API closes the connection without effect) {
  using enum wire::api_key;
  for (const auto& api : samples) {
    reconnect(with_x);
    session->require_sasl({}, true);
    api.send();
    CAF_CHECK(!sched.has_job());
    CAF_CHECK_EQUAL(has_answer(), api.key == api_versions || api.key == sasl_handshake || api.key == sasl_authenticate);
    CAF_CHECK_EQUAL(session->failed(), api.key != api_versions);
  }
}

CAF_TEST(without ACLs a request has no effect and does not show what exists) {
  for (const auto& api : samples) {
    auto required = needs_of(api.key, api.version);
    std::set<std::string> responses;
    for (const auto& image : {with_x, without_x}) {
      reconnect(image);
      auto json = response_to(api);
      CAF_CHECK(core.image() == image && json.find("secret") == std::string::npos);
      if (required.empty() || json.find("\"error_code\":100") != std::string::npos) { // UNKNOWN_TOPIC_ID
        CAF_CHECK(required.empty() || image == without_x);
        continue;
      }
      check_denied(api, json, required.front().second);
      CAF_CHECK(asked_groups->empty());
      responses.insert(json);
    }
    CAF_CHECK_LESS_OR_EQUAL(responses.size(), 1u);
  }
}

CAF_TEST(each required permission is necessary) {
  for (const auto& api : samples)
    for (auto [operation, resource] : needs_of(api.key, api.version)) {
      reconnect(with_x);
      for (auto required : needs_of(api.key, api.version))
        add_acl(op::all, required.second);
      add_acl(operation, resource, security::acl_permission::deny);
      if (api.key == wire::api_key::write_txn_markers) // the alternative
        add_acl(op::alter, resource, security::acl_permission::deny);
      if (api.key == wire::api_key::restore_topic && resource == on::topic) // the alternative
        add_acl(op::create, on::cluster, security::acl_permission::deny);
      auto before = core.image();
      check_denied(api, response_to(api), resource);
      CAF_CHECK(core.image() == before);
    }
}

CAF_TEST(the required permissions are sufficient) {
  for (const auto& api : samples) {
    reconnect(with_x);
    for (auto [operation, resource] : needs_of(api.key, api.version))
      add_acl(operation, resource, security::acl_permission::allow,
              api.key == wire::api_key::read_actor ? "x-changelog" : "x");
    CAF_CHECK_EQUAL(denials_in(api, response_to(api)), api.title);
    CAF_CHECK_EQUAL(core.image()->find_topic("x") == nullptr, api.key == wire::api_key::delete_topics);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
