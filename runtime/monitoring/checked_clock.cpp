#include "runtime/monitoring/checked_clock.hpp"

#include <algorithm>
#include <optional>
#include <vector>

namespace troupe::monitoring {

namespace {

bool clocks_agree(std::int64_t a, std::int64_t b) { return std::abs(a - b) <= clock_tolerance_ms; }

/// The median, if more than half of the clocks, and at least two, agree with it.
std::optional<std::int64_t> majority_origin(const std::vector<std::int64_t>& sorted) {
  auto median = sorted[sorted.size() / 2];
  auto votes = std::ranges::count_if(sorted, [median](std::int64_t one) { return clocks_agree(one, median); });
  return votes >= 2 && 2 * votes > std::ssize(sorted) ? std::optional{median} : std::nullopt;
}

} // namespace

std::string clock_error_text(std::int64_t ahead_ms) {
  constexpr std::int64_t minute_ms = 60'000, hour_ms = 60 * minute_ms, day_ms = 24 * hour_ms;
  auto size_ms = std::abs(ahead_ms);
  auto in = [size_ms](std::int64_t unit_ms, const char* unit) {
    auto count = (size_ms + unit_ms / 3) / unit_ms; // a tie at half a unit would flicker
    return std::to_string(count) + unit + (count == 1 ? "" : "s");
  };
  auto text = size_ms > 47 * hour_ms + minute_ms ? in(day_ms, " day")
              : size_ms > 111 * minute_ms        ? in(hour_ms, " hour")
                                                 : in(minute_ms, " minute");
  return text + (ahead_ms > 0 ? " ahead" : " behind");
}

std::int64_t checked_clock::own_origin() const { return machine_.wall().value() - monotonic_ns() / ns_per_ms; }

timestamp_ms checked_clock::read(std::int64_t origin) const {
  auto shown = machine_.wall();
  auto expected = origin + monotonic_ns() / ns_per_ms;
  return clocks_agree(shown.value(), expected) ? shown : timestamp_ms{expected};
}

clock_verdict checked_clock::compare(node_id self, clock_origins peers) {
  const auto own = peers[self] = own_origin();
  std::vector<std::int64_t> sorted;
  for (auto [node, origin] : peers)
    sorted.push_back(origin);
  std::ranges::sort(sorted);
  if (auto agreed = majority_origin(sorted)) {
    trusted_ = *agreed;
    is_confirmed_ = true;
  } else if (!is_confirmed_ && sorted.size() > 1) {
    trusted_ = sorted.front();
  } else if (clocks_agree(own, trusted_)) {
    trusted_ = own;
  }
  earliest_ = is_confirmed_ ? trusted_ : std::min(trusted_, sorted.front());
  latest_ = is_confirmed_ ? trusted_ : std::max(trusted_, sorted.back());
  clock_verdict verdict{is_confirmed_, {}};
  if (!is_confirmed_ && sorted.size() == 1)
    verdict.jump_ms = own - trusted_;
  else
    for (auto [node, origin] : peers)
      if (!clocks_agree(origin, trusted_))
        verdict.ahead_ms[node] = origin - trusted_;
  return verdict;
}

} // namespace troupe::monitoring
