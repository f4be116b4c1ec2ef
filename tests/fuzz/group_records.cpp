// The records of __consumer_offsets and the payloads of classic consumers: what decodes survives a round trip.
#include "runtime/coordinator/group_records.hpp"

#include "runtime/base/cursor.hpp"
#include "runtime/coordinator/consumer/classic_payloads.hpp"
#include "tests/unit/runtime/coordinator/test_catalog.hpp"
#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::coordinator;
  troupe::read_cursor input{{reinterpret_cast<const char*>(data), size}};
  auto key = input.take(input.number<std::uint8_t>());
  auto value = input.take(input.remaining());
  if (auto record = decode(key, value); record && *record) {
    auto again = encode(**record);
    CHECK(
        decode({again.key.data(), again.key.size()}, std::string_view{again.value->data(), again.value->size()}).value()
        == *record);
  }
  const test_catalog cluster;
  if (auto subscription = parse_subscription(value, cluster))
    CHECK(std::ranges::is_sorted(subscription->owned) && subscribed_topics(value).has_value());
  if (auto assignment = parse_assignment(value, cluster))
    CHECK(parse_assignment(encode_assignment(assignment->partitions, cluster).view(), cluster)->partitions
          == assignment->partitions);
  return 0;
}
