#pragma once

#include <chrono>
#include <cstdlib>

namespace troupe::test {

/// An upper bound on wall time holds only on an idle machine, so only the benchmark `make timing` applies it.
inline bool meets_benchmark(std::chrono::steady_clock::time_point begin, std::chrono::milliseconds limit) {
  return std::getenv("TROUPE_TEST_TIMING") == nullptr || std::chrono::steady_clock::now() - begin < limit;
}

} // namespace troupe::test
