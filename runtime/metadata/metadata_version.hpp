// The levels of the feature metadata.version, which decides the formats that a cluster may use on disk and between
// nodes. Not to be confused with the type metadata_version (records.hpp), a position in the metadata log.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::metadata {

constexpr std::string_view metadata_version_feature = "metadata.version";

/// The numbers are consecutive and start at 7, the lowest that Kafka 4's tools can name. Their meaning is Troupe's own.
enum class metadata_level : std::int16_t {
  initial = 7,       ///< the first release; a metadata log without a feature level record is at this level
  large_batches = 8, ///< batches up to the request limit, and config values that the first release rejects
  transactions = 8,  ///< markers, __transaction_state, and the transaction index in the checkpoint
  release_0_3 = 9,   ///< records and stored values that 0.2.0 cannot read
  release_0_4 = 10,  ///< records and stored values that 0.3.0 cannot read
  release_0_5 = 11,  ///< records and stored values that 0.4.0 cannot read
  release_0_6 = 12,  ///< records and stored values that 0.5.0 cannot read
  release_0_7 = 13,  ///< records and stored values that 0.6.0 cannot read
  release_0_8 = 14,  ///< records and stored values that 0.7.0 cannot read
  lowest_served = 14,
  excluded_brokers = 9,
  broker_sickness = 9,
  deleted_names = 11,
  release_0_9 = 15,  ///< records and stored values that 0.8.0 cannot read
  latest = release_0_9,
};

constexpr auto lowest_served_level = static_cast<std::int16_t>(metadata_level::lowest_served);

/// Ends the error message for anything that needs a higher level than the cluster's.
constexpr std::string_view finalize_upgrade_hint = "upgrade every node, then run 'troupe cluster upgrade'";

} // namespace troupe::metadata
