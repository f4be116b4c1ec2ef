#define CAF_SUITE input_ends
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/input_ends.hpp"

using namespace troupe;
using metadata::input_ends;

CAF_TEST(only the loss of a record that is newer than the entry counts) {
  input_ends written;
  written.add("orders", {{partition_id{0}, offset{0}}, {partition_id{1}, offset{7}}, {partition_id{2}, offset{0}}});
  const auto ends = input_ends::parse(written.to_string());
  CAF_CHECK_EQUAL(ends.to_string(), "orders:0:7");
  CAF_CHECK(!ends.has_lost_newer("orders", partition_id{1}, offset{7}));
  CAF_CHECK(ends.has_lost_newer("orders", partition_id{1}, offset{8}));
  CAF_CHECK(!ends.has_lost_newer("orders", partition_id{5}, offset{0}));
  CAF_CHECK(ends.has_lost_newer("orders", partition_id{5}, offset{1}));
  CAF_CHECK(!ends.has_lost_newer("refunds", partition_id{0}, offset{100}));
}

CAF_TEST(a malformed or oversized entry leaves the others alone) {
  const std::string kept = "refunds:3";
  auto ends = input_ends::parse(":1,,orders:1:x," + kept);
  CAF_CHECK_EQUAL(ends.to_string(), kept);
  ends.add("orders", {{partition_id{19'999}, offset{1}}});
  CAF_CHECK_EQUAL(ends.to_string(), kept);
}
