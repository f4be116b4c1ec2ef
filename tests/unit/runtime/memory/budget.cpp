#define CAF_SUITE budget
#include "caf/test/unit_test.hpp"

#include "runtime/memory/resident_control.hpp"

#include <algorithm>

using namespace troupe::memory;

namespace {

constexpr std::int64_t mib = 1 << 20;
const process_limits host{16'384 * mib};
const process_limits container{16'384 * mib, 512 * mib};

/// A process whose log grows up to its limit, and whose allocator keeps its peak until it is trimmed.
struct modelled_process {
  void run(std::int64_t duration_ms, std::int64_t overhead_wanted) {
    for (auto end_ms = now.now_ms + duration_ms; now.now_ms < end_ms; now.now_ms += 10) {
      overhead = std::min(overhead + 2 * mib, overhead_wanted);
      now.log_bytes = std::min(now.log_bytes + 2 * mib, control.log_limit_bytes());
      now.resident_bytes = std::max(now.resident_bytes, overhead + now.log_bytes);
      now.spare_bytes = machine_leaves - now.resident_bytes;
      peak = std::max(peak, now.resident_bytes);
      if (control.observe(now)) {
        ++trims;
        now.resident_bytes = overhead + now.log_bytes;
        control.trimmed(now);
      }
    }
  }

  memory_plan plan = plan_memory({}, container);
  resident_control control{plan};
  memory_sample now;
  std::int64_t machine_leaves = 1'000 * mib;
  std::int64_t overhead = 0;
  std::int64_t peak = 0;
  int trims = 0;
};

} // namespace

CAF_TEST(the option goes before the cgroup and the cgroup before the machine) {
  CAF_CHECK_EQUAL(plan_memory({}, host).budget_bytes, 4'096 * mib);
  CAF_CHECK_EQUAL(plan_memory({}, host).cache_bytes, 128 * mib);
  CAF_CHECK_EQUAL(plan_memory({}, container).budget_bytes, 384 * mib);
  CAF_CHECK_EQUAL(plan_memory({200 * mib}, container).budget_bytes, 200 * mib);
}

CAF_TEST(the pools fit into any budget) {
  for (auto budget = 128 * mib; budget < 1'000'000 * mib; budget += budget / 3) {
    auto plan = plan_memory({budget, INT64_MAX}, host);
    CAF_CHECK_LESS(plan.request_bytes + plan.response_bytes + plan.replication_bytes + plan.read_bytes
                       + plan.cleaner_bytes + plan.log_bytes,
                   budget);
    CAF_CHECK_LESS(plan.unflushed_bytes, plan.log_bytes);
  }
}

CAF_TEST(producers get what the other pools leave and never too little for ordinary clients) {
  CAF_CHECK_EQUAL(plan_memory({}, container).producer_bytes, 72 * mib);
  CAF_CHECK_EQUAL(plan_memory({30'000}, host).producer_bytes, 16 * mib);
}

CAF_TEST(a configured cache is honoured unless a limit forbids it) {
  for (auto cache : {mib, 2'000 * mib, 12'000 * mib})
    CAF_CHECK_EQUAL(plan_memory({0, cache}, host).cache_bytes, cache);
  CAF_CHECK_LESS(plan_memory({0, 1'024 * mib}, container).cache_bytes, 200 * mib);
  CAF_CHECK_EQUAL(plan_memory({0, 0, 64 * mib}, container).cleaner_bytes, 64 * mib);
  CAF_CHECK_GREATER(plan_memory({0, INT64_MAX, INT64_MAX}, host).budget_bytes, 0);
}

CAF_TEST_FIXTURE_SCOPE(control_tests, modelled_process)

CAF_TEST(the cache yields to uncounted memory and grows back) {
  run(5'000, 30 * mib);
  CAF_CHECK_EQUAL(trims, 0);
  run(5'000, 280 * mib);
  CAF_CHECK_LESS(peak, plan.budget_bytes);
  run(15'000, 30 * mib);
  CAF_CHECK_EQUAL(now.log_bytes, plan.log_bytes);
  CAF_CHECK_LESS(trims, 20);
}

CAF_TEST(the cache yields to other processes) {
  run(5'000, 30 * mib);
  machine_leaves = 100 * mib;
  run(100, 30 * mib);
  CAF_CHECK_LESS(now.resident_bytes, machine_leaves);
}

CAF_TEST(an idle process returns what its allocator retains once) {
  run(5'000, 110 * mib);
  run(200'000, 40 * mib);
  CAF_CHECK_EQUAL(now.resident_bytes, plan.log_bytes + 40 * mib);
  CAF_CHECK_EQUAL(trims, 1);
}

CAF_TEST(a budget that cannot be met costs one trim a second) {
  run(5'000, 500 * mib);
  trims = 0;
  run(10'000, 500 * mib);
  CAF_CHECK_EQUAL(trims, 10);
}

CAF_TEST_FIXTURE_SCOPE_END()
