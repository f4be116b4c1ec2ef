#define CAF_SUITE partition_calls
#include "caf/test/unit_test.hpp"

#include "actors/remote/partition_calls.hpp"

#include <optional>
#include <vector>

using namespace troupe;

namespace {

/// A fetch by somebody who stands in a rack, and the answer that names a replica there.
struct fixture {
  fixture() {
    fetch_request request;
    request.client_rack = "a";
    auto name = std::make_shared<const remote::partition_name>(remote::partition_name{"t", {}, 0});
    call = remote::fetch_call(name, request, [this](fetch_reply reply) { got = std::move(reply); });
  }

  /// What the node is asked.
  wire::fetch_request written(wire::api_version version) const {
    std::vector<char> out;
    call->write({wire::api_key::fetch, version, 7, "me"}, out);
    std::string_view frame{out.data(), out.size()};
    auto opened = wire::open_request(bytes::copy_of(frame.substr(wire::frame_size_bytes)));
    CAF_REQUIRE(opened.has_value());
    auto request = wire::decode<wire::fetch_request>(opened->body, version);
    CAF_REQUIRE(request.has_value());
    return *request;
  }

  void answer(wire::api_version version) const {
    wire::fetch_response response;
    response.responses.push_back({"t", {}, {}});
    auto& partition = response.responses[0].partitions.emplace_back();
    partition.high_watermark = 9;
    partition.preferred_read_replica = 3;
    partition.records.emplace();
    std::vector<char> body;
    wire::encode(response, version, body);
    CAF_REQUIRE(call->answer(bytes::copy_of({body.data(), body.size()}), version).has_value());
  }

  std::optional<fetch_reply> got;
  remote::call_ptr call;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(partition_calls_tests, fixture)

CAF_TEST(a leader hears the rack and may name a replica) {
  CAF_CHECK_EQUAL(written(11).rack_id, "a");
  answer(11);
  CAF_REQUIRE(got);
  CAF_CHECK(got->code == errc::none);
  CAF_CHECK(got->nearest == node_id{3});
  CAF_CHECK_EQUAL(got->high_watermark.value(), 9);
}

CAF_TEST(a node of before KIP 392 does not ) {
  CAF_CHECK_EQUAL(written(10).rack_id, "");
  answer(10);
  CAF_REQUIRE(got);
  CAF_CHECK(!got->nearest);
}

CAF_TEST_FIXTURE_SCOPE_END()
