#include "runtime/schema/json/number.hpp"

#include <charconv>

namespace troupe::schema::json {

namespace {

std::string_view take_digits(std::string_view& text) {
  std::size_t size = 0;
  while (size < text.size() && text[size] >= '0' && text[size] <= '9')
    ++size;
  auto digits = text.substr(0, size);
  text.remove_prefix(size);
  return digits;
}

bool take(std::string_view& text, char wanted) {
  if (!text.starts_with(wanted))
    return false;
  text.remove_prefix(1);
  return true;
}

std::optional<std::int64_t> take_exponent(std::string_view& text) {
  if (!take(text, 'e') && !take(text, 'E'))
    return 0;
  auto is_negative = !take(text, '+') && take(text, '-');
  auto digits = take_digits(text);
  if (digits.empty())
    return std::nullopt;
  std::int64_t exponent = 0;
  for (auto digit : digits)
    exponent = std::min<std::int64_t>(exponent * 10 + (digit - '0'), 1'000'000'000'000'000);
  return is_negative ? -exponent : exponent;
}

} // namespace

std::optional<number> number::parse(std::string_view text) {
  number parsed;
  parsed.is_negative = take(text, '-');
  auto whole = take_digits(text);
  auto has_point = take(text, '.');
  auto fraction = take_digits(text);
  auto exponent = take_exponent(text);
  if (whole.empty() || (has_point && fraction.empty()) || !exponent || !text.empty())
    return std::nullopt;
  parsed.digits.append(whole).append(fraction);
  auto last = parsed.digits.find_last_not_of('0');
  if (last == std::string::npos)
    return number{};
  parsed.exponent = *exponent + static_cast<std::int64_t>(whole.size()) - static_cast<std::int64_t>(last + 1);
  parsed.digits.erase(last + 1).erase(0, parsed.digits.find_first_not_of('0'));
  return parsed;
}

std::optional<std::int64_t> number::to_integer() const {
  if (!is_integer() || magnitude() > 19)
    return std::nullopt;
  auto text = to_text();
  std::int64_t integer = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), integer).ec != std::errc{})
    return std::nullopt;
  return integer;
}

bool number::is_multiple_of(const number& divisor) const {
  __extension__ using wide = unsigned __int128;
  if (digits.empty())
    return true;
  if (exponent < divisor.exponent)
    return false;
  wide modulus = 0;
  for (auto digit : divisor.digits)
    modulus = modulus * 10 + static_cast<wide>(digit - '0');
  wide rest = 0;
  for (auto digit : digits)
    rest = (rest * 10 + static_cast<wide>(digit - '0')) % modulus;
  // Zeros supply factors of 2 and 5, and the modulus has fewer than 128 of each.
  for (auto zeros = std::min<std::int64_t>(exponent - divisor.exponent, 128); zeros > 0 && rest != 0; --zeros)
    rest = rest * 10 % modulus;
  return rest == 0;
}

std::string number::to_text() const {
  constexpr std::int64_t max_zeros = 20;
  if (digits.empty())
    return "0";
  std::string sign = is_negative ? "-" : "";
  if (exponent > max_zeros || magnitude() < -max_zeros)
    return sign + digits + 'e' + std::to_string(exponent);
  if (exponent >= 0)
    return sign + digits + std::string(static_cast<std::size_t>(exponent), '0');
  return sign + with_decimal_point(digits, static_cast<std::size_t>(-exponent));
}

std::strong_ordering operator<=>(const number& a, const number& b) {
  auto sign = [](const number& n) { return n.is_negative ? -1 : static_cast<int>(n.is_positive()); };
  if (sign(a) != sign(b))
    return sign(a) <=> sign(b);
  auto by_size = a.magnitude() != b.magnitude() ? a.magnitude() <=> b.magnitude() : a.digits <=> b.digits;
  return a.is_negative ? 0 <=> by_size : by_size;
}

std::string with_decimal_point(std::string digits, std::size_t scale) {
  if (digits.size() <= scale)
    digits.insert(0, scale + 1 - digits.size(), '0');
  if (scale > 0)
    digits.insert(digits.size() - scale, 1, '.');
  return digits;
}

} // namespace troupe::schema::json
