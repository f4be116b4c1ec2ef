#define CAF_SUITE commit_delay
#include "caf/test/unit_test.hpp"

#include "runtime/base/clock.hpp"
#include "runtime/base/random.hpp"
#include "runtime/storage/scheduling/commit_delay.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

using namespace troupe;
using namespace troupe::storage;

namespace {

constexpr std::int64_t us = 1000;

/// A journal whose writes all take the same time.
struct modelled_journal {
  /// With `turnaround_ns`, each acknowledged entry is followed by a new one, 10 us apart.
  void run(int writes, std::optional<std::int64_t> turnaround_ns = {}) {
    for (int i = 0; i < writes; ++i) {
      auto entries = gather();
      auto may_wait = delay.written(now_ns, now_ns + write_ns, entries);
      now_ns += write_ns;
      written += static_cast<std::int64_t>(entries);
      admit();
      if (may_wait)
        delay.acknowledged();
      for (std::size_t k = 0; turnaround_ns && k < entries; ++k)
        arrivals.insert(now_ns + *turnaround_ns + static_cast<std::int64_t>(k) * 10 * us);
    }
  }

  std::size_t gather() {
    if (pending == 0)
      now_ns = std::max(now_ns, *arrivals.begin());
    admit();
    auto since_ns = now_ns;
    while (auto until_ns = delay.wait_until_ns(now_ns, pending)) {
      now_ns = arrivals.empty() ? *until_ns : std::min(*until_ns, *arrivals.begin());
      admit();
    }
    delayed_groups += now_ns > since_ns ? 1 : 0;
    longest_delay_ns = std::max(longest_delay_ns, now_ns - since_ns);
    return std::exchange(pending, 0);
  }

  void admit() {
    for (; !arrivals.empty() && *arrivals.begin() <= now_ns; ++pending) {
      arrivals.erase(arrivals.begin());
      delay.entry_added();
    }
  }

  std::int64_t write_ns = ns_per_ms;
  std::multiset<std::int64_t> arrivals{0, 10 * us, 20 * us, 30 * us, 40 * us};
  commit_delay delay{};
  std::int64_t now_ns = 0;
  std::size_t pending = 0;
  std::int64_t written = 0;
  int delayed_groups = 0;
  std::int64_t longest_delay_ns = 0;
};

std::multiset<std::int64_t> random_arrivals(int count, std::int64_t mean_gap_ns) {
  random_source random{1};
  std::multiset<std::int64_t> times;
  for (std::int64_t at_ns = 0; count > 0; --count)
    times.insert(at_ns += static_cast<std::int64_t>(random.below(2 * static_cast<std::uint64_t>(mean_gap_ns))));
  return times;
}

} // namespace

CAF_TEST(requests that are sent again at once come to share each write) {
  modelled_journal journal;
  journal.run(1000, 100 * us);
  CAF_CHECK_GREATER(journal.written, 4990);
  CAF_CHECK_LESS(journal.now_ns, 1000 * 1150 * us); // no wait outlasts the last of them
}

CAF_TEST(a single request in flight never waits) {
  modelled_journal journal{.arrivals = {0}};
  journal.run(1000, 100 * us);
  CAF_CHECK_EQUAL(journal.delayed_groups, 0);
}

CAF_TEST(nothing waits on a fast disk) {
  modelled_journal journal{.write_ns = 300 * us};
  journal.run(1000, 50 * us);
  CAF_CHECK_EQUAL(journal.delayed_groups, 0);
}

CAF_TEST(producers that are far away are rarely waited for) {
  modelled_journal journal;
  journal.run(10'000, 800 * us);
  CAF_CHECK_LESS(journal.delayed_groups, 100);
  CAF_CHECK_LESS_OR_EQUAL(journal.longest_delay_ns, 500 * us);
}

CAF_TEST(a load that does not depend on acknowledgements rarely waits) {
  for (auto gap_us : {100, 500, 1000, 5000}) {
    modelled_journal journal{.arrivals = random_arrivals(120'000, gap_us * us)};
    journal.run(10'000);
    CAF_CHECK_LESS(journal.delayed_groups, 100);
  }
}

CAF_TEST(waiting resumes when it pays again) {
  modelled_journal journal;
  journal.run(1000, 800 * us);
  journal.run(300, 100 * us);
  journal.written = 0;
  journal.run(100, 100 * us);
  CAF_CHECK_EQUAL(journal.written, 500);
}

CAF_TEST(a write that hung causes no long wait) {
  modelled_journal journal{.write_ns = 5000 * ns_per_ms};
  journal.run(2);
  CAF_CHECK_EQUAL(journal.longest_delay_ns, 2 * ns_per_ms);
}

CAF_TEST(the first batch after a pause does not wait) {
  modelled_journal journal{.arrivals = {0, 0, 0, 10 * ns_per_ms}};
  journal.run(2);
  CAF_CHECK_EQUAL(journal.delayed_groups, 0);
}
