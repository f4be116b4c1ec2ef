#include "runtime/storage/spool/spool_format.hpp"

#include "runtime/base/checksum_trailer.hpp"
#include "runtime/base/limits.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

constexpr std::uint32_t spool_magic = 0x54535001; // "TSP", version 1

} // namespace

std::uint32_t spooled_header_crc(std::string_view batch) noexcept {
  return crc32c(batch.substr(0, limits::batch_header_size_bytes));
}

std::array<char, spool_descriptor_bytes> encode(const spool_descriptor& descriptor) noexcept {
  std::array<char, spool_descriptor_bytes> slot{};
  auto* at = slot.data();
  auto put = [&at](auto number) {
    store_be(at, number);
    at += sizeof number;
  };
  put(spool_magic);
  std::ranges::for_each(descriptor.partition.topic.bytes, put);
  put(descriptor.partition.partition.value());
  put(descriptor.after.end.value());
  put(descriptor.after.last_epoch.value());
  put(descriptor.position);
  put(descriptor.size_bytes);
  put(descriptor.header_crc);
  store_checksum_trailer(slot.data(), slot.size());
  return slot;
}

std::optional<spool_descriptor> decode_spool_descriptor(std::string_view slot) noexcept {
  read_cursor in{slot};
  if (in.number<std::uint32_t>() != spool_magic || !has_checksum_trailer(slot, spool_descriptor_bytes))
    return std::nullopt;
  spool_descriptor found;
  for (auto& byte : found.partition.topic.bytes)
    byte = in.number<std::uint8_t>();
  found.partition.partition = partition_id{in.number<std::int32_t>()};
  found.after.end = offset{in.number<std::int64_t>()};
  found.after.last_epoch = leader_epoch{in.number<std::int32_t>()};
  found.position = in.number<std::uint32_t>();
  found.size_bytes = in.number<std::uint32_t>();
  found.header_crc = in.number<std::uint32_t>();
  return found;
}

} // namespace troupe::storage
