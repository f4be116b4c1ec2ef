// Why a broker that is alive should not lead partitions or receive new replicas.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::metadata {

/// The numbers are stored in the metadata log.
enum class sickness_cause : std::int8_t {
  none = 0,
  full_disk = 1,
  slow_disk = 2,
  hung_disk = 3,
  stale_metadata = 4,
  network = 5,
  clock = 6, ///< the broker stays in the ISR and keeps its replicas
};

/// The controller truncates longer details.
constexpr std::size_t sickness_detail_max_bytes = 400;

struct sickness {
  sickness_cause cause = sickness_cause::none;
  /// For operators: the directory of a disk, or the affected peers. It should stay the same while the cause lasts,
  /// because each change is a record.
  std::string detail = {};

  explicit operator bool() const { return cause != sickness_cause::none; }
  friend bool operator==(const sickness&, const sickness&) = default;
};

/// As in JSON and metric labels: "full_disk".
std::string_view cause_name(sickness_cause cause);

/// "the disk is full: /var/lib/troupe". Control characters are replaced.
std::string sickness_text(const sickness& what);

} // namespace troupe::metadata
