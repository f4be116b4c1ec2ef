// RestoreTopic, DescribeTiers, and users that are restored from their verifiers.
#define CAF_SUITE tier_apis
#include "tests/unit/actors/security/secured_node.hpp"

#include "runtime/metadata/security_image.hpp"
#include "runtime/tier/manifest.hpp"
#include "runtime/tier/tier_board.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/describe_tiers.hpp"
#include "runtime/wire/scram_credentials.hpp"

using namespace troupe;

namespace {

using op = security::acl_operation;
using on = security::acl_resource;
using code = wire::error_code;

const std::string source_folder = tier::partition_folder("source", {topic_id{{1}}, partition_id{1}});

struct tiered_node : secured_node {
  tiered_node() : secured_node({.set = {{"object.store", "file:///store"}}, .built_in = {}}) {
    auto options = std::make_shared<kafka::session_options>(*environment.options);
    options->object_store = "file:///store";
    environment.options = options;
    environment.tiers = board;
    reconnect(with_x);
    add_acl(op::alter, on::cluster);
    add_acl(op::all, on::topic, security::acl_permission::allow, "restored");
    request.configs = {{"remote.storage.enable", "true"}};
    request.partitions = {{1, 7, {1, 10, 50, 6, tier::object_key(source_folder, {}, tier::manifest_suffix), 900}}};
  }

  int restore() { return call<wire::restore_topic_response>(request, 0).error_code; }
  wire::describe_tiers_response describe(std::optional<std::vector<std::string>> topics = {}) {
    return call<wire::describe_tiers_response>(wire::describe_tiers_request{std::move(topics)}, 0);
  }

  std::shared_ptr<tier::tier_board> board = std::make_shared<tier::tier_board>();
  wire::restore_topic_request request{"restored", 2, 1};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tier_api_tests, tiered_node)

CAF_TEST(a restored partition continues from its manifest in a higher epoch) {
  request.next_producer_id = 5'000'000;
  request.validate_only = true;
  CAF_CHECK_EQUAL(restore(), 0);
  CAF_CHECK(!core.image()->find_topic("restored"));
  request.validate_only = false;
  CAF_REQUIRE_EQUAL(restore(), 0);
  const auto& partitions = core.image()->find_topic("restored")->partitions;
  CAF_CHECK(!partitions.at(0).tier);
  CAF_CHECK(partitions.at(1).tier->start == offset{10} && partitions.at(1).tier->end == offset{50});
  CAF_CHECK_EQUAL(partitions.at(1).leader_epoch.value(), 8);
  CAF_CHECK_EQUAL(core.image()->next_producer_id().value(), 5'000'000);
  CAF_CHECK_EQUAL(restore(), wire::number(code::topic_already_exists));
}

CAF_TEST(only the manifest of a partition is accepted) {
  for (const auto& key : {std::string{"source/cluster/1-1.snapshot"}, std::string{"0-0-0.list"}, std::string{},
                          "../" + request.partitions[0].state.manifest, source_folder + "../0-0-0.list",
                          tier::object_key(source_folder, {}, tier::data_suffix)}) {
    request.partitions[0].state.manifest = key;
    CAF_CHECK_EQUAL(restore(), wire::number(code::invalid_request));
  }
  CAF_CHECK(!core.image()->find_topic("restored"));
}

CAF_TEST(invalid states and internal topics are refused) {
  const auto valid = request;
  add_acl(op::create, on::cluster);
  const std::function<void()> mistakes[] = {
      [&] { request.partitions[0].state.kind = 3; },        [&] { request.partitions[0].state.start_offset = 51; },
      [&] { request.partitions[0].state.last_epoch = -2; }, [&] { request.partitions[0].state.end_offset = INT64_MAX; },
      [&] { request.partitions[0].partition_index = 2; },   [&] { request.name = "__consumer_offsets"; }};
  for (const auto& spoil : mistakes) {
    request = valid;
    spoil();
    CAF_CHECK_EQUAL(restore(), wire::number(code::invalid_request));
  }
}

CAF_TEST(owning the objects of a source needs Alter on the cluster) {
  CAF_REQUIRE_EQUAL(restore(), 0);
  auto set = [this](const std::string& value) {
    const wire::alter_configs_request change{
        {{2, "restored", {{"remote.storage.enable", "true"}, {"remote.log.delete.restored", value}}}}};
    return call<wire::alter_configs_response>(change, 2).responses.at(0).error_code;
  };
  CAF_CHECK_EQUAL(set("true"), 0);
  add_acl(op::alter, on::cluster, security::acl_permission::deny);
  CAF_CHECK_EQUAL(set("true"), 0); // no change
  CAF_CHECK_EQUAL(set("false"), 0);
  for (const auto* value : {"true", " TRUE "})
    CAF_CHECK_EQUAL(set(value), wire::number(code::cluster_authorization_failed));
}

CAF_TEST(a repair only replaces the manifest of the state that it names) {
  CAF_REQUIRE_EQUAL(restore(), 0);
  const topic_partition name{core.image()->find_topic("restored")->id, partition_id{1}};
  auto valid = *core.image()->find_partition(name)->tier;
  valid.manifest =
      tier::object_key(tier::partition_folder(core.image()->cluster_id(), name), {}, tier::manifest_suffix);
  valid.sequence = 2;
  auto repair = [&](const std::function<void(metadata::tier_state&)>& change, std::int32_t partition = 1) {
    auto state = valid;
    change(state);
    request.repairs = {{partition, 1, tier::encode_head(state)}};
    return restore();
  };
  CAF_CHECK_EQUAL(repair([](auto&) {}, 2), wire::number(code::unknown_topic_or_partition));
  const auto invalid = wire::number(code::invalid_request);
  CAF_CHECK_EQUAL(repair([](auto&) {}, 0), invalid);
  CAF_CHECK_EQUAL(repair([](auto& state) { ++state.end; }), invalid);
  CAF_CHECK_EQUAL(repair([](auto& state) { ++state.start; }), invalid);
  CAF_CHECK_EQUAL(repair([](auto& state) { ++state.sequence; }), invalid);
  CAF_CHECK_EQUAL(repair([](auto& state) { state.manifest = source_folder + "0-0-0.list"; }), invalid);
  CAF_CHECK_EQUAL(repair([](auto&) {}), 0);
  CAF_CHECK(*core.image()->find_partition(name)->tier == valid);
}

CAF_TEST(both fail without an object store) {
  auto image = core.image();
  environment.tiers = nullptr;
  reconnect(image);
  CAF_CHECK_EQUAL(restore(), wire::number(code::invalid_config));
  CAF_CHECK_EQUAL(describe().error_message.value_or(""),
                  "broker 1 has no object store: set object_store on every node");
}

CAF_TEST(the description has only what the client may see) {
  CAF_REQUIRE_EQUAL(restore(), 0);
  board->set({core.image()->find_topic("restored")->id, partition_id{1}},
             {.local_start = offset{40}, .pending_bytes = 3, .problem = "bucket private"});
  board->set_problem(&tier::tier_board::problems::cluster, "bucket private");
  auto seen = describe();
  CAF_CHECK(seen.object_store == "file:///store" && seen.problems == std::vector<std::string>{"bucket private"});
  CAF_REQUIRE_EQUAL(seen.topics.size(), 1u);
  const auto& led = seen.topics[0].partitions.at(1);
  CAF_CHECK(led.has_report && led.local_start_offset == 40 && led.pending_bytes == 3 && led.state.end_offset == 50);
  CAF_CHECK(!seen.topics[0].partitions.at(0).has_report);

  add_acl(op::describe, on::cluster, security::acl_permission::deny);
  seen = describe();
  CAF_CHECK(!seen.object_store && !seen.topics.at(0).partitions.at(1).problem.empty());
  CAF_CHECK_EQUAL(wire::to_json(seen, 0).find("private"), std::string::npos);

  add_acl(op::describe, on::topic, security::acl_permission::deny, "restored");
  CAF_CHECK(describe().topics.empty());
  seen = describe(std::vector<std::string>{"restored"});
  CAF_CHECK(seen.topics.at(0).error_code == wire::number(code::topic_authorization_failed)
            && seen.topics.at(0).partitions.empty());
}

CAF_TEST(a user can be set from a verifier) {
  const metadata::scram_credential verifier{"salt", std::string(32, 'a'), std::string(32, 'b'), 4096};
  wire::alter_user_scram_credentials_request change;
  change.upsertions.push_back({"bob", 1, 4096, bytes::copy_of("salt"), {}, bytes::copy_of(verifier.stored_key)});
  auto error_of = [&] { return call<wire::alter_user_scram_credentials_response>(change, 0).results.at(0).error_code; };
  CAF_CHECK_EQUAL(error_of(), wire::number(code::unacceptable_credential));
  change.upsertions[0].server_key = bytes::copy_of(verifier.server_key);
  CAF_REQUIRE_EQUAL(error_of(), 0);
  CAF_CHECK(*core.image()->security().find_credential("bob", metadata::scram_hash::sha_256) == verifier);
}

CAF_TEST_FIXTURE_SCOPE_END()
