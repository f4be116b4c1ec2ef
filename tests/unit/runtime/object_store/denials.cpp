#define CAF_SUITE denials
#include "caf/test/unit_test.hpp"

#include "runtime/object_store/s3/denial_gate.hpp"

using namespace troupe;
using namespace troupe::objects;

CAF_TEST(denied_folders_share_one_probe_and_others_pass) {
  denial_gate gate;
  int sent = 0;
  std::int64_t now_ms = 0;
  for (; now_ms < 3'600'000; now_ms += 5'000)
    for (int folder = 0; folder < 50; ++folder)
      if (!gate.hold(std::to_string(folder), now_ms)) {
        gate.note_denied(std::to_string(folder), {errc::permission_denied, "denied"});
        ++sent;
      }
  CAF_CHECK(sent >= 50 + 120 && sent < 50 + 130);
  now_ms += 30'000;
  CAF_CHECK(!gate.hold("0", now_ms));
  CAF_CHECK(!gate.hold("other", now_ms));
  gate.note_allowed("other");
  CAF_CHECK_EQUAL(gate.hold("1", now_ms).value().detail, "denied");
  gate.note_allowed("0");
  CAF_CHECK(!gate.hold("1", now_ms));
}
