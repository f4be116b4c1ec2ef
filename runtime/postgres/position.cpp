#include "runtime/postgres/position.hpp"

#include "runtime/base/strings.hpp"

#include <array>

namespace troupe::postgres {

namespace {

constexpr int lsn_half_bits = 32;
constexpr std::size_t lsn_digits = 16;
constexpr std::size_t change_digits = 10;

std::string hex_digits(std::uint64_t number) {
  std::array<char, lsn_digits> digits{};
  return strings::upper({digits.data(), std::to_chars(digits.begin(), digits.end(), number, 16).ptr});
}

std::optional<std::uint32_t> parse_lsn_half(std::string_view text) {
  std::uint32_t half = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), half, 16);
  if (problem != std::errc{} || end != text.data() + text.size())
    return std::nullopt;
  return half;
}

} // namespace

std::string lsn_text(lsn at) {
  return hex_digits(at.value() >> lsn_half_bits) + '/' + hex_digits(static_cast<std::uint32_t>(at.value()));
}

std::optional<lsn> parse_lsn(std::string_view text) {
  const auto slash = text.find('/');
  if (slash == text.npos)
    return std::nullopt;
  const auto high = parse_lsn_half(text.substr(0, slash));
  const auto low = parse_lsn_half(text.substr(slash + 1));
  if (!high || !low)
    return std::nullopt;
  return lsn{std::uint64_t{*high} << lsn_half_bits | *low};
}

std::string position_header(lsn commit, std::uint64_t change) {
  return strings::zero_padded(hex_digits(commit.value()), lsn_digits) + ':'
         + strings::zero_padded(std::to_string(change), change_digits);
}

} // namespace troupe::postgres
