// A spool file: a table of descriptors, and behind it the batches that they describe. See docs/design/formats.md.
#pragma once

#include "runtime/base/types.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::storage {

/// The end of a log, and the leader epoch of its last record if that is known.
struct log_position {
  offset end;
  leader_epoch last_epoch = no_leader_epoch;
  friend bool operator==(const log_position&, const log_position&) = default;
};

struct spool_descriptor {
  topic_partition partition;
  log_position after; ///< the log to which the batch was appended
  std::uint32_t position = 0;
  std::uint32_t size_bytes = 0;
  std::uint32_t header_crc = 0; ///< see spooled_header_crc()
  friend bool operator==(const spool_descriptor&, const spool_descriptor&) = default;
};

constexpr std::size_t spool_descriptor_bytes = 64;
/// The table is the first sixteenth of a file.
constexpr std::uint64_t spool_table_bytes(std::uint64_t file_bytes) { return file_bytes / 16; }

/// Covers the batch's offset, epoch and checksum, so that no other batch at the same position matches the descriptor.
std::uint32_t spooled_header_crc(std::string_view batch) noexcept;

std::array<char, spool_descriptor_bytes> encode(const spool_descriptor& descriptor) noexcept;
/// Nothing for a slot that is unused, erased or torn.
std::optional<spool_descriptor> decode_spool_descriptor(std::string_view slot) noexcept;

} // namespace troupe::storage
