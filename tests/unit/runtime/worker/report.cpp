#define CAF_SUITE report
#include "caf/test/unit_test.hpp"

#include "runtime/worker/placement/report.hpp"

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

CAF_TEST(members that are newer than 0.2.0 are optional) {
  node_report report{2, "n2", {}, {{"a", 0, instance_state::running}}};
  CAF_CHECK(decode_report(R"({"node": 2, "name": "n2", "types": [], "instances": [{"actor": "a", "instance": 0,
      "state": "running", "restarts": 0, "handled": 0, "dead_letters": 0, "store_bytes": 0, "last_error": ""}]})")
                .value()
            == report);
  report.instances = {{"a", 0, instance_state::failed, 0, 0, 0, 0, "", 3, true, true, record_id{"in", 1, 2}}};
  auto& status = report.instances.front();
  status.stalled_input = {"in", 1, 3};
  status.dropped_late_records = status.waiting_keys = status.failing_calls = status.expired_calls = 4;
  status.waiting_since_ms = status.failing_since_ms = status.rescale_backlog = 5;
  report.trial = trial_claim::waiting;
  report.crashed = {{5, "a", {"in", 1, 2}}};
  CAF_CHECK(decode_report(encode_report(report)).value() == report);
}
