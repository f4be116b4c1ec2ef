#define CAF_SUITE quotas
#include "caf/test/unit_test.hpp"

#include "runtime/base/clock.hpp"
#include "runtime/base/random.hpp"
#include "runtime/security/quota_tracker.hpp"

#include <cmath>

using namespace troupe;
using namespace troupe::security;

namespace {

constexpr auto produce = quota_type::producer_byte_rate;

} // namespace

CAF_TEST(the most specific entity decides) {
  const quota_entity least_first[] = {{{}, ""},    {{}, "app"}, {""},          {"", ""},
                                      {"", "app"}, {"alice"},   {"alice", ""}, {"alice", "app"}};
  metadata::security_image image;
  double rate = 0;
  for (const auto& entity : least_first) {
    image.replay(quota_record{entity, produce, ++rate});
    auto quota = find_quota(image, produce, principal::of_user("alice"), "app").value();
    CAF_CHECK_EQUAL(quota.per_second, rate);
    CAF_CHECK_EQUAL(quota.group.user.value_or("any"), entity.user ? "alice" : "any");
    CAF_CHECK_EQUAL(quota.group.client_id.value_or("any"), entity.client_id ? "app" : "any");
  }
  CAF_CHECK(!find_quota(image, quota_type::consumer_byte_rate, principal::of_user("alice"), "app"));
  CAF_CHECK(!find_quota(image, produce, principal::internal(), "app"));
}

CAF_TEST(the quota of an alias goes before the default) {
  metadata::security_image image;
  image.replay(quota_record{{""}, produce, 1});
  image.replay(quota_record{{"other"}, produce, 2});
  auto client = principal::of_user("alice");
  client.alias = "User:other";
  auto found = find_quota(image, produce, client, "app");
  CAF_CHECK_EQUAL(found.value().per_second, 2.0);
}

CAF_TEST(a client that obeys gets its rate and ten seconds of burst) {
  for (std::uint64_t largest : {200, 20'000, 300'000}) {
    quota_tracker tracker;
    random_source random{largest};
    double sent = 0;
    std::int64_t now_ms = 0;
    while (now_ms < 10'000) {
      auto size = static_cast<double>(1 + random.below(largest));
      sent += size;
      now_ms += tracker.charge({produce, {"a"}, 100'000}, size, (now_ms + 3'600'000) * ns_per_ms);
    }
    CAF_CHECK_LESS(std::abs(sent / 100 - static_cast<double>(now_ms + 10'000)), 2);
    CAF_CHECK_EQUAL(tracker.charge({produce, {"b"}, 100'000}, 1'000'000, (now_ms + 3'600'000) * ns_per_ms), 0);
  }
}

CAF_TEST(the number of buckets is bounded and idle ones are dropped) {
  quota_tracker tracker;
  std::int32_t throttle_ms = 0;
  for (std::size_t i = 0; i < quota_tracker::buckets_max + 3; ++i)
    throttle_ms = tracker.charge({produce, {std::to_string(i)}, 1}, 10, 0);
  CAF_CHECK_EQUAL(throttle_ms, 20'000);
  CAF_CHECK_EQUAL(tracker.size(), quota_tracker::buckets_max + 1);
  tracker.charge({produce, {"a"}, 1}, 1, 60'000 * ns_per_ms);
  CAF_CHECK_EQUAL(tracker.size(), 1u);
}

CAF_TEST(invalid quotas are rejected) {
  constexpr auto connections = quota_type::connection_creation_rate;
  const quota_record invalid[] = {{{}, produce, 1},
                                  {{"a"}, produce, 0},
                                  {{"a"}, produce, 1.5},
                                  {{"a"}, produce, NAN},
                                  {{"a"}, produce, INFINITY},
                                  {{"a"}, connections, 1},
                                  {{.ip = "::1"}, produce, 1},
                                  {{.ip = "host"}, connections, 1},
                                  {{"a", {}, "::1"}, connections, 1}};
  for (const auto& change : invalid)
    CAF_CHECK(!normalize(change));
  CAF_CHECK(*normalize(quota_record{{.ip = "0:0:0:0:0:0:0:1"}, connections, 1})->entity.ip == "::1");
}
