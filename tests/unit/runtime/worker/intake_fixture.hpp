// Settings for the tests of the intake.
#pragma once

#include "runtime/worker/intake/intake.hpp"

namespace troupe::test {

/// Merges these partitions, each of another topic, by timestamp and without rounds.
inline worker::intake_settings merging(const std::vector<client::named_partition>& inputs) {
  worker::intake_settings settings;
  for (std::uint8_t rank = 0; const auto& input : inputs)
    settings.partitions.push_back({.input = input, .rank = rank++, .partitions = inputs.size()});
  return settings;
}

} // namespace troupe::test
