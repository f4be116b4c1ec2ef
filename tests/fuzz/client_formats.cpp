// Subscriptions, assignments and stream heads: whatever is read can be written and read again unchanged.
#include "runtime/client/consumer_protocol.hpp"
#include "runtime/client/stream_head.hpp"
#include "tests/fuzz/fuzz.hpp"

using namespace troupe;
using namespace troupe::client;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto text = fuzz::input{data, size}.rest();
  auto round_trip = [&](auto read, auto write) {
    if (auto value = read(text)) {
      auto written = write(*value);
      auto again = read(written.view());
      CHECK(again && write(*again) == written);
    }
  };
  round_trip(read_subscription, write_subscription);
  round_trip(read_assignment, write_assignment);
  round_trip(read_stream_head, write_stream_head);
  return 0;
}
