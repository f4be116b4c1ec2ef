// Handshake frames between nodes. Whatever decodes must survive a round trip.
#include "actors/peer/greeting.hpp"
#include "tests/fuzz/fuzz.hpp"

using namespace troupe;
using namespace troupe::peer;

namespace {

template <class Frame>
void check_round_trip(result<Frame> (*decode)(std::string_view), std::string_view body) {
  if (auto frame = decode(body)) {
    auto again = encode(*frame);
    CHECK(decode(std::string_view(again.data(), again.size()).substr(greeting_frame_header_bytes)) == *frame);
  }
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::input in{data, size};
  auto body = in.rest().substr(0, greeting_max_bytes);
  check_round_trip(decode_greeting, body);
  check_round_trip(decode_verdict, body);
  static_cast<void>(decode_commit(body));
  return 0;
}
