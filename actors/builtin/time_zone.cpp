#include "actors/builtin/time_zone.hpp"

#include "runtime/base/bundle.hpp"
#include "runtime/base/strings.hpp"

#include <re2/re2.h>

namespace troupe::builtin {

namespace {

/// No zone sets its clocks back by more.
constexpr std::chrono::milliseconds clock_change_max = std::chrono::hours{3};

auto instant_at(std::int64_t time_s) { return cctz::time_point<cctz::seconds>{cctz::seconds{time_s}}; }
std::int64_t seconds_of(cctz::time_point<cctz::seconds> instant) { return instant.time_since_epoch().count(); }

} // namespace

std::optional<time_zone> time_zone::load(const std::string& name) {
  time_zone zone;
  if (strings::equal_ignoring_case(name, "UTC"))
    return zone;
  zone.name_ = name;
  const auto& packed = running_bundle();
  const auto path = packed && !std::getenv("TZDIR") ? packed->time_zones + '/' + name : name;
  // cctz would also open any path, and "localtime", which differs between nodes.
  if (!RE2::FullMatch(name, R"([A-Z][\w/+-]{1,63})") || !cctz::load_time_zone(path, &zone.rules_))
    return std::nullopt;
  return zone;
}

std::int64_t time_zone::to_utc_s(std::int64_t local_s, std::int64_t reference_s) const {
  if (name_.empty())
    return local_s;
  const auto found = rules_.lookup(cctz::civil_second{} + local_s);
  const auto is_second =
      found.kind == found.REPEATED && reference_s > (seconds_of(found.pre) + seconds_of(found.post)) / 2;
  return seconds_of(is_second ? found.post : found.pre);
}

std::optional<std::int64_t> time_zone::offset_named(std::string_view abbreviation, std::int64_t around_s) const {
  for (const std::int64_t days : {0, -90, 90, -180, 180})
    if (const auto found = rules_.lookup(instant_at(around_s + days * 86'400));
        strings::equal_ignoring_case(found.abbr, abbreviation))
      return found.offset;
  return std::nullopt;
}

std::int64_t time_zone::first_reached_ms(std::int64_t local_ms) const {
  const auto found = rules_.lookup(cctz::civil_second{} + local_ms / 1000);
  return found.kind == found.SKIPPED ? seconds_of(found.trans) * 1000 : seconds_of(found.pre) * 1000 + local_ms % 1000;
}

time_zone::spans time_zone::windows_at(std::int64_t time_ms, std::chrono::milliseconds size,
                                       std::chrono::milliseconds advance) const {
  const auto offset_ms = rules_.lookup(instant_at(time_ms / 1000)).offset * std::int64_t{1000};
  const auto follows_clocks = advance > std::chrono::hours{1};
  auto to_utc_ms = [&](std::int64_t local_ms) {
    return follows_clocks ? first_reached_ms(local_ms) : local_ms - offset_ms;
  };
  const auto latest_ms = time_ms + offset_ms + (follows_clocks ? clock_change_max.count() : 0);
  spans found;
  for (auto local_ms = latest_ms - latest_ms % advance.count();; local_ms -= advance.count()) {
    const auto end_ms = to_utc_ms(local_ms + size.count());
    if (end_ms <= time_ms)
      return found;
    if (const auto start_ms = std::max<std::int64_t>(to_utc_ms(local_ms), 0);
        start_ms <= time_ms && (found.empty() || found.back().first != start_ms))
      found.emplace_back(start_ms, end_ms);
  }
}

} // namespace troupe::builtin
