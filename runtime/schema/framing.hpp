// How a record names its schema, in the wire format of Confluent's serializers:
//
//   key or value := 0x00 id:int32 payload       big-endian
//   header       := 0x01 guid:byte[16]          or 0x00 id:int32; the key or value is then the bare payload
#pragma once

#include "runtime/base/cursor.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::schema {

inline constexpr std::string_view key_schema_id_header = "__key_schema_id";
inline constexpr std::string_view value_schema_id_header = "__value_schema_id";

inline constexpr char id_magic = 0;
inline constexpr char guid_magic = 1;
inline constexpr std::size_t id_prefix_bytes = 5;
inline constexpr std::size_t guid_bytes = 16;

/// Views into the data that it was read from.
struct framed {
  std::int32_t id = 0;
  std::string_view payload;
};

/// The schema id and the payload, if the data starts with an id.
inline std::optional<framed> unframe(std::string_view data) noexcept {
  if (data.size() < id_prefix_bytes || data[0] != id_magic)
    return std::nullopt;
  return framed{load_be<std::int32_t>(data.data() + 1), data.substr(id_prefix_bytes)};
}

inline std::string frame(std::int32_t id, std::string_view payload) {
  std::string data(id_prefix_bytes, id_magic);
  store_be(data.data() + 1, id);
  return data.append(payload);
}

/// Views into the header that it was read from.
struct guid_framed {
  std::string_view guid; // 16 bytes
  std::string_view rest; // Protobuf's message indexes, which belong in front of the payload
};

/// The GUID, if the value of a schema id header starts with one.
inline std::optional<guid_framed> unframe_guid(std::string_view header) noexcept {
  if (header.size() < 1 + guid_bytes || header[0] != guid_magic)
    return std::nullopt;
  return guid_framed{header.substr(1, guid_bytes), header.substr(1 + guid_bytes)};
}

/// 16 bytes in the 8-4-4-4-12 form of the REST API.
std::string guid_text(std::string_view guid);

/// The reverse of `guid_text`, in any letter case.
std::optional<std::string> parse_guid(std::string_view text);

} // namespace troupe::schema
