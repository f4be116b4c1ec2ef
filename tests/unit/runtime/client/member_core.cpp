#define CAF_SUITE member_core
#include "caf/test/unit_test.hpp"

#include "runtime/client/consumer_protocol.hpp"
#include "runtime/client/group/member_core.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/wire/error_code.hpp"

using namespace troupe;
using namespace troupe::client;
using wire::error_code;

namespace {

metadata::image_ptr image_with_orders(std::int32_t partitions) {
  const topic_id id{{1}};
  std::vector<metadata::record> records{metadata::topic_record{"orders", id}};
  for (std::int32_t i = 0; i < partitions; ++i)
    records.emplace_back(
        metadata::partition_record{id, partition_id{i}, {node_id{1}}, {node_id{1}}, node_id{1}, {}, {}});
  return metadata::apply(metadata::metadata_image::empty(), records, metadata::metadata_version{1}).value().image;
}

offset_map orders_at(std::int64_t next) { return {{{"orders", partition_id{0}}, {offset{next}}}}; }

/// Plays the coordinator of a member that has just been given its id.
struct scripted_member {
  explicit scripted_member(bool holds_heartbeats = false)
      : core{{.group_id = "billing",
              .topics = {"orders"},
              .protocol = group_protocol::classic,
              .holds_heartbeats = holds_heartbeats},
             1} {
    core.on_image(image_with_orders(3));
    CAF_CHECK_EQUAL(sends<wire::join_group_request>().member_id, "");
    joined(-1, "", error_code::member_id_required);
    CAF_CHECK_EQUAL(sends<wire::join_group_request>().member_id, "me");
  }

  bool is_quiet() {
    std::ranges::move(core.advance(now_ms), std::back_inserter(effects));
    return effects.empty();
  }
  template <class Effect>
  Effect next() {
    CAF_REQUIRE(!is_quiet() && std::holds_alternative<Effect>(effects.front()));
    auto first = std::get<Effect>(effects.front());
    effects.pop_front();
    return first;
  }
  template <class Request>
  Request sends() {
    auto request = next<member_core::request>();
    ids[Request::api] = request.id;
    return std::get<Request>(request.body);
  }
  template <class Response>
  void respond(Response response) {
    core.on_response(ids[Response::api], member_response{std::move(response)}, now_ms);
  }
  void joined(std::int32_t generation, const std::string& leader, error_code code = error_code::none) {
    auto topics = write_subscription({{}, {}, {"orders"}});
    respond(wire::join_group_response{0,
                                      wire::number(code),
                                      generation,
                                      "consumer",
                                      "range",
                                      leader,
                                      false,
                                      "me",
                                      {{"me", {}, topics}, {"other", {}, topics}}});
  }
  void committed(error_code code) {
    respond(wire::offset_commit_response{0, {{"orders", {}, {{0, wire::number(code)}}}}});
  }
  std::int64_t commits() { return sends<wire::offset_commit_request>().topics.at(0).partitions.at(0).committed_offset; }
  void heartbeat(error_code code) {
    sends<wire::heartbeat_request>();
    respond(wire::heartbeat_response{0, wire::number(code)});
  }
  void lead() {
    joined(4, "me");
    auto sync = sends<wire::sync_group_request>();
    CAF_REQUIRE(sync.generation_id == 4 && sync.assignments.size() == 2 && sync.assignments[0].member_id == "me");
    respond(wire::sync_group_response{0, 0, {}, {}, sync.assignments[0].assignment});
    CAF_CHECK(sends<wire::offset_fetch_request>().require_stable);
    respond(wire::offset_fetch_response{});
    auto notice = next<member_core::assigned>();
    CAF_CHECK_EQUAL(notice.added.size(), 2U);
    core.acknowledge(notice.id, {}, now_ms);
  }

  member_core core;
  std::deque<member_core::effect> effects;
  std::map<wire::api_key, std::uint64_t> ids;
  std::int64_t now_ms = 1'000;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(member_core_tests, scripted_member)

CAF_TEST(a static member that closes during its first join leaves by its instance id) {
  member_core joining{{.group_id = "billing", .topics = {"orders"}, .group_instance_id = "n2"}, 1};
  joining.on_image(image_with_orders(3));
  CAF_REQUIRE_EQUAL(joining.advance(now_ms).size(), 1U);
  joining.close({}, true, now_ms + 1'000);
  std::ranges::move(joining.advance(now_ms), std::back_inserter(effects));
  auto leaving = sends<wire::leave_group_request>().members.at(0);
  CAF_CHECK(leaving.member_id.empty() && leaving.group_instance_id == "n2");
}

CAF_TEST(an eager member rejoins only after it has revoked and committed) {
  lead();
  for (auto code : {error_code::none, error_code::rebalance_in_progress}) {
    now_ms += 2'999;
    CAF_CHECK(is_quiet());
    ++now_ms;
    heartbeat(code);
  }
  auto notice = next<member_core::revoked>();
  CAF_CHECK(!notice.lost && notice.partitions.size() == 2 && is_quiet());
  core.acknowledge(notice.id, orders_at(5), now_ms);
  CAF_CHECK(commits() == 5 && is_quiet());
  committed(error_code::none);
  CAF_CHECK_EQUAL(sends<wire::join_group_request>().member_id, "me");
}

CAF_TEST(a member that must join does not wait for its held heartbeat) {
  scripted_member holding{true};
  holding.lead();
  holding.now_ms += 3'000;
  CAF_CHECK_EQUAL(holding.sends<wire::heartbeat_request>().max_wait_ms, 9'000);
  holding.core.set_user_data("changed");
  CAF_CHECK_EQUAL(holding.sends<wire::heartbeat_request>().max_wait_ms, 0); // while it revokes
  holding.respond(wire::heartbeat_response{});
  holding.core.acknowledge(holding.next<member_core::revoked>().id, {}, holding.now_ms);
  CAF_CHECK_EQUAL(holding.sends<wire::join_group_request>().member_id, "me");
}

CAF_TEST(a follower assigns nothing and an unknown member starts over) {
  joined(5, "other");
  CAF_CHECK(sends<wire::sync_group_request>().assignments.empty());
  respond(wire::sync_group_response{0, wire::number(error_code::unknown_member_id), {}, {}, {}});
  CAF_CHECK_EQUAL(sends<wire::join_group_request>().member_id, "");
  joined(-1, "", error_code::group_authorization_failed);
  CAF_CHECK(next<member_core::failed>().why == errc::permission_denied && is_quiet());
}

CAF_TEST(the leader rebalances when a topic grows) {
  lead();
  core.on_image(image_with_orders(3));
  CAF_CHECK(is_quiet());
  core.on_image(image_with_orders(4));
  CAF_CHECK(!next<member_core::revoked>().lost);
}

CAF_TEST(a retried commit does not overwrite a later one) {
  lead();
  auto first = core.commit(orders_at(5), now_ms);
  CAF_CHECK_EQUAL(commits(), 5);
  auto second = core.commit(orders_at(9), now_ms);
  committed(error_code::not_coordinator);
  CAF_CHECK(is_quiet());
  now_ms = core.due_at_ms(now_ms).value();
  CAF_CHECK_EQUAL(commits(), 9);
  committed(error_code::none);
  for (auto ticket : {first, second})
    CAF_CHECK_EQUAL(next<offset_queue::outcome>().ticket, ticket);
}

CAF_TEST(a fenced commit is not repeated in the next generation) {
  lead();
  core.commit(orders_at(5), now_ms);
  commits();
  committed(error_code::illegal_generation);
  heartbeat(error_code::illegal_generation);
  auto notice = next<member_core::revoked>();
  CAF_CHECK(notice.lost && next<offset_queue::outcome>().what == errc::illegal_generation);
  now_ms += 100;
  core.acknowledge(notice.id, orders_at(6), now_ms);
  sends<wire::join_group_request>();
  lead();
  CAF_CHECK(is_quiet());
}

CAF_TEST_FIXTURE_SCOPE_END()
