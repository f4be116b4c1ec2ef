// A probe that decodes is encoded to the same bytes.
#include "runtime/monitoring/peer_probe.hpp"

#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view message{reinterpret_cast<const char*>(data), size};
  if (auto probe = troupe::monitoring::decode_peer_probe(message))
    CHECK(encode(*probe).view() == message);
  return 0;
}
