#define CAF_SUITE throttling
#include "tests/unit/actors/connection/secured_session.hpp"

#include "runtime/wire/fetch.hpp"
#include "runtime/wire/metadata.hpp"
#include "runtime/wire/produce.hpp"

using namespace troupe;

namespace {

/// A clock on which each reading takes 10 ms.
class busy_clock final : public clock_port {
public:
  timestamp_ms wall() const override { return timestamp_ms{1}; }
  std::int64_t monotonic_ns() const override { return now_ns_ += 10 * ns_per_ms; }

private:
  mutable std::int64_t now_ns_ = 0;
};

struct fixture : secured_session {
  void limit(metadata::quota_type type, double value) {
    commit(metadata::quota_record{{.client_id = "test"}, type, value});
  }

  busy_clock busy;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(throttling_tests, fixture)

CAF_TEST(a producer that ignores its throttle time is muted) {
  limit(metadata::quota_type::producer_byte_rate, 1'000);
  wire::produce_request request;
  request.acks = 1;
  request.topic_data.emplace_back().partition_data.emplace_back().records = bytes::copy_of(std::string(12'000, 'x'));
  auto cost_ms = static_cast<std::int32_t>(wire::encoded_size(request, 9));
  send_as("another", request, 9);
  CAF_CHECK_EQUAL(take<wire::produce_response>().throttle_time_ms, 0);
  send(request, 9);
  for (auto wanted_ms : {cost_ms - 10'000, cost_ms, cost_ms}) { // the first ten seconds are a burst
    CAF_CHECK_EQUAL(take<wire::produce_response>().throttle_time_ms, wanted_ms);
    send(request, 9);
    advance(wanted_ms - 1);
    CAF_CHECK(!has_answer() && !session->wants_input());
    advance(1);
  }
}

CAF_TEST(a fetch pays for its response in every encoding) {
  limit(metadata::quota_type::consumer_byte_rate, 1);
  for (wire::api_version at = 4; at <= wire::info(wire::api_key::fetch).max; ++at) {
    send(wire::fetch_request{}, at);
    CAF_REQUIRE(has_answer());
    auto wanted_ms = static_cast<std::int32_t>(out.size() - 10) * 1'000;
    CAF_CHECK_EQUAL(take<wire::fetch_response>().throttle_time_ms, wanted_ms);
    CAF_CHECK(!session->wants_input());
    advance(wanted_ms + 10'000);
    CAF_CHECK(session->wants_input());
  }
}

CAF_TEST(request time is charged for any API) {
  environment.clock = &busy;
  reconnect();
  limit(metadata::quota_type::request_percentage, 0.01);
  CAF_CHECK_EQUAL(call<wire::metadata_response>(wire::metadata_request{}, 9).throttle_time_ms, 1'000);
  CAF_CHECK(!session->wants_input());
}

CAF_TEST_FIXTURE_SCOPE_END()
