#include "tests/simulation/cluster/features.hpp"

#include <troupe/check.hpp>

#include <spdlog/fmt/fmt.h>
#include <sys/mman.h>
#include <utility>

namespace troupe::simulation::cluster {

namespace {

const char* row_name(std::size_t row) {
  return row < feature_names.size() ? feature_names.at(row) : disaster_names.at(row - feature_names.size());
}

} // namespace

void exercised::saw(feature one) {
  if (current_.has(one))
    return;
  current_.set(one);
  pairs_.at(static_cast<std::size_t>(one)).add(current_);
  for (std::size_t other = 0; other < feature_names.size(); ++other)
    if (current_.has(static_cast<feature>(other)))
      pairs_.at(other).set(one);
}

void exercised::struck(disaster kind) {
  pairs_.at(feature_names.size() + static_cast<std::size_t>(kind)).add(std::exchange(current_, {}));
}

coverage& coverage::create() {
  auto* memory = ::mmap(nullptr, sizeof(coverage), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  CHECK(memory != MAP_FAILED, "shared memory can be mapped");
  return *new (memory) coverage;
}

void coverage::add(const exercised& run, const loss_counts& exceptions) {
  for (std::size_t row = 0; row < exceptions.size(); ++row) {
    exception_seeds_.at(row) += exceptions.at(row) > 0 ? 1 : 0;
    exception_uses_.at(row) += exceptions.at(row);
  }
  for (std::size_t row = 0; row < counts_.size(); ++row)
    for (std::size_t column = 0; column < feature_names.size(); ++column)
      counts_.at(row).at(column) += run.pairs().at(row).has(static_cast<feature>(column)) ? 1 : 0;
}

std::string coverage::table() const {
  auto text = fmt::format("{:14}", "");
  for (const auto* name : feature_names)
    text += fmt::format("{:>13}", name);
  for (std::size_t row = 0; row < counts_.size(); ++row) {
    text += fmt::format("\n{:14}", row_name(row));
    for (const auto& count : counts_.at(row))
      text += fmt::format("{:13}", count.load());
  }
  return text;
}

std::string coverage::exceptions_table() const {
  std::string text = "seeds  records or ids  accepted way to lose data";
  for (std::size_t row = 0; row < loss_rows.size(); ++row)
    text += fmt::format("\n{:5}  {:14}  {}", exception_seeds_.at(row).load(), exception_uses_.at(row).load(),
                        loss_rows.at(row));
  return text;
}

std::string coverage::missing() const {
  std::string text;
  for (std::size_t row = 0; row < counts_.size(); ++row)
    for (std::size_t column = 0; column < std::min(row, feature_names.size()); ++column)
      if (counts_.at(row).at(column) == 0)
        text += fmt::format("{}{} with {}", text.empty() ? "" : ", ", row_name(row), feature_names.at(column));
  return text;
}

} // namespace troupe::simulation::cluster
