#define CAF_SUITE failure_kinds
#include "caf/test/unit_test.hpp"

#include "tests/simulation/runner.hpp"

using troupe::simulation::kind_of_failure;

CAF_TEST(failures of one kind differ only in their partitions and numbers and clusters) {
  CAF_CHECK_EQUAL(kind_of_failure("offset 4 of A cached-0 ('key' = 'x') is lost; t-1 too"), "offset * of * is lost;");
  CAF_CHECK_EQUAL(kind_of_failure("offset 17 of t1-2 ('k2' = 'y') is lost;"), "offset * of * is lost;");
  CAF_CHECK_NOT_EQUAL(kind_of_failure("t1-0 has no leader"), kind_of_failure("t1-0 is being reassigned"));
}
