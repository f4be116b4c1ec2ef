// The group configs that decide how a share group's records are delivered.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace troupe::metadata {

class metadata_image;
struct broker_settings;

/// Level 1 enables share groups (KIP-932).
constexpr std::string_view share_version_feature = "share.version";

constexpr std::string_view share_session_timeout_config = "share.session.timeout.ms";
constexpr std::string_view share_heartbeat_interval_config = "share.heartbeat.interval.ms";
constexpr std::string_view share_offset_reset_config = "share.auto.offset.reset";
constexpr std::string_view share_delivery_limit_config = "share.delivery.count.limit";
constexpr std::string_view dead_letter_topic_config = "errors.deadletterqueue.topic.name";

struct share_config {
  std::int64_t lock_ms = 30'000;
  std::int64_t delivery_limit = 5;
  std::int64_t record_locks_max = 2'000;
  bool reads_committed = false;
  bool allows_renewal = true;
  bool starts_at_earliest = false;
  std::optional<std::int64_t> start_age_ms = {};
  std::int64_t backoff_ms = 0;
  std::int64_t backoff_max_ms = 60'000;
  std::string dead_letter_topic = {}; ///< empty: none
  bool has_own_limit = false;         ///< the group sets delivery_limit, which then also counts postponed deliveries
  bool stores_spent_and_lost = true;  ///< false while metadata.version does not allow storing these totals

  /// The group's delay after that many failed deliveries.
  std::int64_t backoff_after(std::int64_t failures) const;
  /// Likewise for a postponed record, which waits even if the group has no back-off. `seed` decides the jitter.
  std::int64_t pause_after(std::int64_t failures, std::int64_t seed) const;
  /// The sum of the pauses after that many failures, each without the part that jitter can take off.
  std::int64_t shortest_pauses_after(std::int64_t failures) const;
};

/// `group` is a valid group id.
share_config share_config_of(const metadata_image& image, const std::string& group, const broker_settings& node);

/// The milliseconds of "by_duration:PnDTnHnMn.nS" (ISO 8601). Nothing for any other text.
std::optional<std::int64_t> parse_start_age(std::string_view input);

} // namespace troupe::metadata
