#include "runtime/metadata/configs/share_config.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/base/random.hpp"
#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/image.hpp"

#include <algorithm>
#include <cctype>

namespace troupe::metadata {

share_config share_config_of(const metadata_image& image, const std::string& group, const broker_settings& node) {
  const auto all = describe_group_configs(image, group, node).value();
  auto value = [&](std::string_view name) {
    return trimmed(std::ranges::find(all, name, [](const auto& one) { return one.option->name; })->value);
  };
  auto number = [&](std::string_view name) { return to_int64(value(name)).value_or(0); };
  return {.lock_ms = number("share.record.lock.duration.ms"),
          .delivery_limit = number(share_delivery_limit_config),
          .record_locks_max = number("share.partition.max.record.locks"),
          .reads_committed = value("share.isolation.level") == "read_committed",
          .allows_renewal = to_flag(value("share.renew.acknowledge.enable")),
          .starts_at_earliest = value(share_offset_reset_config) == "earliest",
          .start_age_ms = parse_start_age(value(share_offset_reset_config)),
          .backoff_ms = number("share.delivery.backoff.ms"),
          .backoff_max_ms = number("share.delivery.backoff.max.ms"),
          .dead_letter_topic = std::string{value(dead_letter_topic_config)},
          .counts_failures = image.level() >= metadata_level::release_0_7,
          .stores_retries = image.level() >= metadata_level::release_0_8,
          .has_own_limit = group_overrides(image, group).contains(share_delivery_limit_config)};
}

std::int64_t share_config::backoff_after(std::int64_t failures) const {
  return doubled_backoff(failures - 1, backoff_ms, std::max(backoff_max_ms, backoff_ms));
}

std::int64_t share_config::pause_after(std::int64_t failures, std::int64_t seed) const {
  const auto percent = 100 - static_cast<std::int64_t>(random_source{static_cast<std::uint64_t>(seed)}.below(20));
  return backoff_ms > 0 ? backoff_after(failures)
                        : doubled_backoff(failures - 1, 1'000, backoff_max_ms) * percent / 100;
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
