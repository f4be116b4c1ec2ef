// A decimal is its unscaled integer in big-endian two's complement. A big-decimal is that integer as Avro bytes,
// followed by its scale as an Avro int.
#include "runtime/base/cursor.hpp"
#include "runtime/schema/avro/logical.hpp"
#include "runtime/schema/json/number.hpp"
#include "runtime/schema/limits.hpp"

namespace troupe::schema::avro {

namespace {

constexpr auto max_digits = static_cast<std::int64_t>(limits::decimal_digits);

void negate(std::string& data) {
  unsigned carry = 1;
  for (auto at = data.rbegin(); at != data.rend(); ++at) {
    carry += static_cast<unsigned char>(~*at);
    *at = static_cast<char>(carry);
    carry >>= 8;
  }
}

/// Converts big-endian digits between two bases. Zero has no digits.
std::string rebased(std::string_view digits, unsigned from, unsigned to) {
  std::string converted;
  for (auto digit : digits) {
    unsigned carry = static_cast<unsigned char>(digit);
    for (std::size_t i = 0; i < converted.size() || carry != 0; ++i) {
      if (i == converted.size())
        converted += '\0';
      carry += static_cast<unsigned char>(converted[i]) * from;
      converted[i] = static_cast<char>(carry % to);
      carry /= to;
    }
  }
  return {converted.rbegin(), converted.rend()};
}

std::optional<std::string> scaled_text(std::string data, std::int64_t scale) {
  if (data.size() > limits::decimal_digits || scale < -max_digits || scale > max_digits)
    return std::nullopt;
  auto is_negative = !data.empty() && (data[0] & 0x80) != 0;
  if (is_negative)
    negate(data);
  auto digits = rebased(data, 256, 10);
  for (auto& digit : digits)
    digit = static_cast<char>('0' + digit);
  if (scale < 0 && !digits.empty())
    digits.append(static_cast<std::size_t>(-scale), '0');
  return (is_negative ? "-" : "")
         + json::with_decimal_point(std::move(digits), static_cast<std::size_t>(std::max<std::int64_t>(scale, 0)));
}

/// In the fewest bytes.
std::optional<std::string> unscaled_bytes(const json::number& number, std::int64_t scale, std::int64_t precision) {
  if (number.digits.empty())
    return std::string(1, '\0');
  if (number.exponent + scale < 0 || number.magnitude() + scale > precision)
    return std::nullopt;
  auto digits = number.digits + std::string(static_cast<std::size_t>(number.exponent + scale), '0');
  for (auto& digit : digits)
    digit = static_cast<char>(digit - '0');
  auto data = '\0' + rebased(digits, 10, 256);
  if (number.is_negative)
    negate(data);
  if ((data[0] & 0x80) == (data[1] & 0x80))
    data.erase(0, 1);
  return data;
}

std::optional<std::string> big_decimal_bytes(const json::number& number, std::string_view text) {
  auto point = text.find('.');
  auto scale = std::max<std::int64_t>(0, -number.exponent);
  if (point != text.npos && text.find_first_of("eE") == text.npos)
    scale = static_cast<std::int64_t>(text.size() - point - 1); // keeps trailing zeros
  auto unscaled = scale <= max_digits ? unscaled_bytes(number, scale, max_digits) : std::nullopt;
  if (!unscaled)
    return std::nullopt;
  std::vector<char> data;
  write_cursor out{data};
  out.varlong(static_cast<std::int64_t>(unscaled->size()));
  out.put(*unscaled);
  out.varlong(scale);
  return std::string{data.begin(), data.end()};
}

} // namespace

std::optional<std::string> decimal_text(const node& type, std::string_view data) {
  if (type.logical == logical_type::decimal)
    return scaled_text(std::string{data}, static_cast<std::int64_t>(type.scale));
  read_cursor in{data};
  auto unscaled = in.take(static_cast<std::size_t>(in.varlong()));
  auto scale = in.varlong();
  return in.ok() && in.remaining() == 0 ? scaled_text(std::string{unscaled}, scale) : std::nullopt;
}

std::optional<std::string> parse_decimal(const node& type, std::string_view text) {
  auto number = json::number::parse(text);
  if (!number)
    return std::nullopt;
  if (type.logical == logical_type::big_decimal)
    return big_decimal_bytes(*number, text);
  auto data = unscaled_bytes(*number, static_cast<std::int64_t>(type.scale), static_cast<std::int64_t>(type.precision));
  if (data && type.type == kind::fixed)
    data->insert(0, type.size - data->size(), number->is_negative ? '\xff' : '\0');
  return data;
}

} // namespace troupe::schema::avro
