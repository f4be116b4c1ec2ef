#include "tests/simulation/restores/restore_checker.hpp"

#include <spdlog/fmt/fmt.h>

#include <sstream>

namespace troupe::simulation::cluster {

std::string find_displaced_record(const partition_values& expected, const log_copy::entries& read) {
  for (const auto& [at, value] : expected)
    if (const auto found = read.find(at); found == read.end() || found->second.value != value)
      return fmt::format("offset {} lacks '{}'", at, value);
  return {};
}

std::string find_miscounted_input(const std::vector<std::int64_t>& input_ends, const log_copy::entries& outputs,
                                  bool is_stopped) {
  std::vector<std::int64_t> next(input_ends.size());
  for (const auto& [at, output] : outputs) {
    int incarnation = 0;
    std::size_t partition = 0;
    std::int64_t input = 0;
    std::int64_t counted = 0;
    std::istringstream{output.value.value()} >> incarnation >> partition >> input >> counted;
    if (input != next.at(partition))
      return fmt::format("partition {}: input {} was handled in place of {}", partition, input, next[partition]);
    if (counted != input)
      return fmt::format("partition {}: input {} met the state of offset {}", partition, input, counted);
    ++next[partition];
  }
  for (std::size_t partition = 0; partition < next.size(); ++partition)
    if (next[partition] > input_ends[partition] || (next[partition] < input_ends[partition] && !is_stopped))
      return fmt::format("partition {}: {} inputs have {} outputs", partition, input_ends[partition], next[partition]);
  return {};
}

void held_topic_checker::note_hold(bool is_held) {
  if (phase_ == phase::before && is_held)
    phase_ = phase::held;
  else if (phase_ == phase::held && !is_held)
    phase_ = phase::released;
}

std::string held_topic_checker::find_violation(std::int64_t now_ms) const {
  if (phase_ == phase::held && acknowledged_ms_ && now_ms - *acknowledged_ms_ > release_lag_max_ms)
    return "a write was acknowledged while the restore held its topic";
  return {};
}

} // namespace troupe::simulation::cluster
