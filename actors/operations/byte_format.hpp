// Binary keys and values as text. Integers are signed and big-endian, as Kafka's serializers write them.
#pragma once

#include <troupe/error.hpp>

#include <map>
#include <optional>

namespace troupe::operations {

enum class byte_format : std::uint8_t { text, hex, base64, int16, int32, int64 };

const std::map<std::string, byte_format>& byte_formats_by_name();

/// An error's detail continues "the key" or "the value".
result<std::string> parse_bytes(byte_format format, std::string_view text);
/// Nothing if the size is not the integer's.
std::optional<std::string> format_bytes(byte_format format, std::string_view data);

} // namespace troupe::operations
