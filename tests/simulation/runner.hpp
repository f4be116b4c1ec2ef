// Runs many seeds, each in a process of its own, a few at a time.
#pragma once

#include "tests/simulation/history.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace troupe::simulation {

struct seed_range {
  std::uint64_t first = 1;
  std::uint64_t last = 1;
};

struct tally {
  std::uint64_t runs = 0;
  std::uint64_t by_outcome[5] = {};
  std::map<std::string, std::set<std::uint64_t>> by_kind{}; ///< the bad seeds

  std::uint64_t failed() const { return runs - by_outcome[0]; }
};

struct verdict {
  outcome what = outcome::good;
  std::string why{};
};

/// The beginning of a failure's message, without the words that differ between seeds.
std::string kind_of_failure(const std::string& why);

/// Prints each failure. `run` is called in a child. A child that dies counts as a crash, one
/// that takes longer than `seconds` as a lack of liveness. Stops early after `failures_max` bad seeds.
tally run_seeds(seed_range seeds, unsigned processes, unsigned seconds, std::uint64_t failures_max,
                const std::function<verdict(std::uint64_t seed)>& run);

} // namespace troupe::simulation
