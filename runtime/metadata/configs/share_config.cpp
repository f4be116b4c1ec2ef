#include "runtime/metadata/configs/share_config.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/dead_letter_config.hpp"
#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/image.hpp"

#include <algorithm>
#include <cctype>

namespace troupe::metadata {

namespace {

/// Without a back-off of the group, the pauses of a postponed record begin with this one.
constexpr std::int64_t first_pause_ms = 1'000;
/// Jitter shortens each of those pauses by less than this.
constexpr std::int64_t pause_jitter_percent = 20;

std::int64_t shortened_pause(const share_config& config, std::int64_t failures, std::int64_t jitter_percent) {
  if (config.backoff_ms > 0)
    return config.backoff_after(failures);
  return doubled_backoff(failures - 1, first_pause_ms, config.backoff_max_ms) * (100 - jitter_percent) / 100;
}

} // namespace

share_config share_config_of(const metadata_image& image, const std::string& group, const broker_settings& node,
                             share_client_kind clients) {
  const auto all = describe_group_configs(image, group, node, clients).value();
  const auto& own = group_overrides(image, group);
  auto value = [&](std::string_view name) {
    return strings::trim(std::ranges::find(all, name, [](const auto& one) { return one.option->name; })->value);
  };
  auto number = [&](std::string_view name) { return to_int64(value(name)).value_or(0); };
  return {.lock_ms = number("share.record.lock.duration.ms"),
          .delivery_limit = number(share_delivery_limit_config),
          .record_locks_max = number("share.partition.max.record.locks"),
          .reads_committed = value(share_isolation_config) == "read_committed",
          .allows_renewal = to_flag(value("share.renew.acknowledge.enable")),
          .starts_at_earliest = value(share_offset_reset_config) == "earliest",
          .start_age_ms = parse_start_age(value(share_offset_reset_config)),
          .backoff_ms = number("share.delivery.backoff.ms"),
          .backoff_max_ms = number("share.delivery.backoff.max.ms"),
          .dead_letter_topic = std::string{value(dead_letter_topic_config)},
          .has_own_limit = own.contains(share_delivery_limit_config),
          .stores_spent_and_lost = image.level() >= metadata_level::lost_job_counts,
          .has_own_start = own.contains(share_offset_reset_config),
          .uses_failed_jobs_topic = dead_letter_topic_of(own).empty() && !value(dead_letter_topic_config).empty(),
          .lacks_stored_defaults = clients == share_client_kind::troupe_worker && !own.contains(share_defaults_config)
                                   && image.level() >= metadata_level::failed_jobs_topics};
}

std::int64_t share_config::backoff_after(std::int64_t failures) const {
  return doubled_backoff(failures - 1, backoff_ms, std::max(backoff_max_ms, backoff_ms));
}

std::int64_t share_config::pause_after(std::int64_t failures, std::int64_t seed) const {
  const auto jitter_percent = random_source{static_cast<std::uint64_t>(seed)}.below(pause_jitter_percent);
  return shortened_pause(*this, failures, static_cast<std::int64_t>(jitter_percent));
}

std::int64_t share_config::shortest_pauses_after(std::int64_t failures) const {
  constexpr std::int64_t doublings_max = 32; // by then, every pause has reached its int32 maximum
  auto pause_ms = [this](std::int64_t failure) { return shortened_pause(*this, failure, pause_jitter_percent - 1); };
  std::int64_t sum_ms = 0;
  for (std::int64_t failure = 1; failure <= std::min(failures, doublings_max); ++failure)
    sum_ms += pause_ms(failure);
  return sum_ms + std::max<std::int64_t>(failures - doublings_max, 0) * pause_ms(doublings_max);
}

std::int64_t share_config::counted_pauses_ms(std::int64_t failures, std::int64_t failing_ms) const {
  const auto paused_ms = std::max(shortest_pauses_after(failures), failures); // also pauses of 0 come to an end
  // The real pauses were shorter if the back-off has been raised since, or if the caller may not read it.
  return std::min(paused_ms, failing_ms);
}

std::optional<std::int64_t> parse_start_age(std::string_view input) {
  constexpr std::string_view prefix = "by_duration:";
  constexpr double age_max_ms = 1e15;
  if (!input.starts_with(prefix))
    return std::nullopt;
  input.remove_prefix(prefix.size());
  auto take_letter = [&](char letter, std::size_t at = 0) {
    auto found = at < input.size() && std::toupper(static_cast<unsigned char>(input[at])) == letter;
    input.remove_prefix(found ? at + 1 : 0);
    return found;
  };
  double age_ms = 0;
  auto take_part = [&](char unit, double unit_ms) {
    auto digits = input.find_first_not_of(unit == 'S' ? "0123456789." : "0123456789");
    if (auto count = to_float64(input.substr(0, digits)); count && take_letter(unit, digits))
      age_ms += *count * unit_ms;
  };
  if (!take_letter('P') || input.empty())
    return std::nullopt;
  take_part('D', 86'400'000);
  if (input.size() > 1 && take_letter('T')) {
    take_part('H', 3'600'000);
    take_part('M', 60'000);
    take_part('S', 1'000);
  }
  return input.empty() ? std::optional{static_cast<std::int64_t>(std::min(age_ms, age_max_ms))} : std::nullopt;
}

} // namespace troupe::metadata
