#include "actors/operations/byte_format.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/security/crypto.hpp"

namespace troupe::operations {

namespace {

std::size_t integer_bytes(byte_format format) {
  return std::size_t{2} << (static_cast<unsigned>(format) - static_cast<unsigned>(byte_format::int16));
}

result<std::string> bytes_of_hex(std::string_view text) {
  auto digits = strings::lower(text);
  std::erase(digits, ' ');
  if (auto data = strings::from_hex(digits.substr(digits.starts_with("0x") ? 2 : 0)))
    return std::move(*data);
  return fail(errc::invalid_argument, "is not pairs of hexadecimal digits");
}

} // namespace

const std::map<std::string, byte_format>& byte_formats_by_name() {
  using enum byte_format;
  static const std::map<std::string, byte_format> names{{"text", text},   {"hex", hex},     {"base64", base64},
                                                        {"int16", int16}, {"int32", int32}, {"int64", int64}};
  return names;
}

result<std::string> parse_bytes(byte_format format, std::string_view text) {
  if (format == byte_format::text)
    return std::string{text};
  text = strings::trim(text);
  if (format == byte_format::hex)
    return bytes_of_hex(text);
  if (format == byte_format::base64) {
    auto data = security::from_base64(text);
    return data ? result<std::string>{*data} : fail(errc::invalid_argument, "is not valid base64");
  }
  const auto number = strings::to_number<std::int64_t>(text);
  std::string data;
  for (auto left = integer_bytes(format); left > 0; --left)
    data += static_cast<char>(static_cast<std::uint64_t>(number.value_or(0)) >> (8 * (left - 1)));
  if (!number || format_bytes(format, data) != std::to_string(*number))
    return fail(errc::invalid_argument, "is not a signed integer of " + std::to_string(8 * data.size()) + " bits");
  return data;
}

std::optional<std::string> format_bytes(byte_format format, std::string_view data) {
  if (format == byte_format::text)
    return std::string{data};
  if (format == byte_format::hex)
    return strings::hex(data);
  if (format == byte_format::base64)
    return security::to_base64(data);
  if (data.size() != integer_bytes(format))
    return std::nullopt;
  std::uint64_t bits = static_cast<unsigned char>(data.front()) > INT8_MAX ? UINT64_MAX : 0;
  for (const auto byte : data)
    bits = bits << 8U | static_cast<unsigned char>(byte);
  return std::to_string(static_cast<std::int64_t>(bits));
}

} // namespace troupe::operations
