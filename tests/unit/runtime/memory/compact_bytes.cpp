#define CAF_SUITE compact_bytes
#include "caf/test/unit_test.hpp"

#include "runtime/base/compact_bytes.hpp"

using troupe::bytes;

CAF_TEST(slices are copied only if they pin much more than their size) {
  auto whole = bytes::copy_of("abc" + std::string(9'997, 'x'));
  CAF_CHECK(troupe::compacted(whole.slice(0, 9'500)).data() == whole.data());
  std::vector<bytes> slices{whole.slice(0, 3), whole.slice(3, 4'000)};
  troupe::compact(slices);
  CAF_CHECK(slices[0].data() == whole.data());
  slices.pop_back();
  troupe::compact(slices);
  CAF_CHECK_EQUAL(slices[0].view(), "abc");
  CAF_CHECK_LESS(slices[0].retained_bytes(), 100u);
}
