#include "runtime/monitoring/checked_clock.hpp"

namespace troupe::monitoring {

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

timestamp_ms checked_clock::read(std::int64_t origin) const {
  auto shown = machine_.wall();
  auto expected = origin + machine_.since_boot_ms();
  return clocks_agree(shown.value(), expected) ? shown : timestamp_ms{expected};
}

bool checked_clock::compare(const std::vector<std::int64_t>& votes, bool has_own_vote) {
  const auto own = own_origin();
  const auto now_ms = machine_.since_boot_ms();
  if (votes.empty()) { // a jump is accepted once it has lasted as long as it is large
    if (std::max(own - earliest_, latest_ - own) <= std::max(clock_tolerance_ms, now_ms - checked_ms_)) {
      agreed_ = earliest_ = latest_ = own;
      has_support_ = false;
      checked_ms_ = now_ms;
    }
    return false;
  }
  auto agrees_with = [](std::int64_t origin) { return [origin](auto one) { return clocks_agree(one, origin); }; };
  auto all = votes;
  if (has_own_vote || std::ranges::all_of(votes, agrees_with(own)))
    all.push_back(own);
  std::ranges::sort(all);
  const auto median = all[all.size() / 2];
  const auto has_majority = all.size() > 1 && 2 * std::ranges::count_if(all, agrees_with(median)) > std::ssize(all);
  if (has_majority)
    agreed_ = median;
  has_support_ = std::ranges::any_of(votes, agrees_with(agreed_));
  earliest_ = has_majority ? median : all.front();
  latest_ = has_majority ? median : all.back();
  checked_ms_ = now_ms;
  return has_majority;
}

} // namespace troupe::monitoring
