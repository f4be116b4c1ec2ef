#define CAF_SUITE report
#include "caf/test/unit_test.hpp"

#include "runtime/worker/report.hpp"

using namespace troupe;
using namespace troupe::worker;

CAF_TEST(a report survives encoding and a damaged one is refused) {
  const node_report report{2, "n2", {"copy"}, {{"counter", 3, instance_state::failed, 1, 2, 3, 4, "\"boom\""}}};
  auto text = encode_report(report);
  CAF_CHECK(decode_report(text).value() == report);
  CAF_CHECK(decode_report(text.substr(1)).error() == errc::malformed);
  CAF_CHECK(decode_report("{}").error() == errc::malformed);
  CAF_CHECK(decode_report(text.replace(text.find("failed"), 1, "n")).error() == errc::malformed);
}
