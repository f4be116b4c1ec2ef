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
constexpr std::string_view share_isolation_config = "share.isolation.level";
/// The group reads committed records, and keeps its failed ones in GROUP-failed, unless it sets something else.
constexpr std::string_view share_defaults_config = "share.troupe.defaults.enable";
constexpr std::string_view share_discard_config = "share.discard.failed.enable";

/// Troupe's workers retry a job until its pauses add up to this, unless they or the group set a limit.
constexpr std::int64_t default_retry_for_ms = 30 * 60'000;

/// Who has fetched for a group. Each kind adds to the defaults of the one before it.
enum class share_client_kind : std::uint8_t {
  kafka,
  troupe_reader, ///< reads committed records
  troupe_worker, ///< keeps failed records, and gives the group share_defaults_config
};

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
  std::string dead_letter_topic = {};  ///< empty: none
  bool has_own_limit = false;          ///< the group sets delivery_limit, which then also counts postponed deliveries
  bool stores_spent_and_lost = true;   ///< false while metadata.version does not allow storing these totals
  bool has_own_start = false;          ///< the group sets share.auto.offset.reset
  bool uses_failed_jobs_topic = false; ///< dead_letter_topic is the default one, of failed_jobs_topic.hpp
  bool lacks_stored_defaults = false;  ///< it has a worker of Troupe, so share_defaults_config must be stored

  /// The group's delay after that many failed deliveries.
  std::int64_t backoff_after(std::int64_t failures) const;
  /// Likewise for a postponed record, which waits even if the group has no back-off. `seed` decides the jitter.
  std::int64_t pause_after(std::int64_t failures, std::int64_t seed) const;
  /// The sum of the pauses after that many failures, each without the part that jitter can take off.
  std::int64_t shortest_pauses_after(std::int64_t failures) const;
  /// What counts towards the time for which a record is retried, if it has failed that often within `failing_ms`.
  std::int64_t counted_pauses_ms(std::int64_t failures, std::int64_t failing_ms) const;
};

/// `group` is a valid group id.
share_config share_config_of(const metadata_image& image, const std::string& group, const broker_settings& node,
                             share_client_kind clients = share_client_kind::kafka);

/// The milliseconds of "by_duration:PnDTnHnMn.nS" (ISO 8601). Nothing for any other text.
std::optional<std::int64_t> parse_start_age(std::string_view input);

} // namespace troupe::metadata
