// A node's report about its actors: any text is a report or an error, and a report survives a round trip.
#include "runtime/worker/placement/report.hpp"
#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::worker;
  auto report = decode_report({reinterpret_cast<const char*>(data), size});
  if (!report) {
    CHECK(!report.error().detail.empty());
    return 0;
  }
  for (const auto& instance : report->instances)
    CHECK(!name(instance.state).empty());
  auto again = decode_report(encode_report(*report));
  CHECK(again && *again == *report);
  return 0;
}
