#include "runtime/worker/state/state_order.hpp"

#include "runtime/base/cursor.hpp"

#include <charconv>
#include <cmath>
#include <tuple>

namespace troupe::worker {

namespace {

constexpr std::uint64_t time_sign_bit = 1ull << 63;

bool is_integer_before(std::string_view a, std::string_view b) {
  const bool is_negative = a.starts_with('-');
  if (is_negative != b.starts_with('-'))
    return is_negative;
  if (is_negative)
    std::swap(a, b);
  return std::pair{a.size(), a} < std::pair{b.size(), b};
}

/// What is not a number goes last.
std::tuple<bool, double, std::string_view> real_rank(std::string_view text) {
  double value = NAN;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return {std::isnan(value), std::isnan(value) ? 0 : value, text};
}

} // namespace

bool is_before(key_order order, std::string_view a, std::string_view b) {
  if (order == key_order::bytes)
    return a < b;
  return order == key_order::integer ? is_integer_before(a, b) : real_rank(a) < real_rank(b);
}

void append_time(std::string& out, std::int64_t time_ms) {
  const auto bits = static_cast<std::uint64_t>(time_ms) ^ time_sign_bit;
  char text[time_bytes];
  for (std::size_t i = 0; i < time_bytes; ++i)
    text[i] = static_cast<char>(bits >> (56 - 8 * i));
  out.append(text, time_bytes);
}

std::int64_t read_time(std::string_view data, std::size_t position) {
  char text[time_bytes] = {};
  const auto is_whole = position + time_bytes <= data.size();
  if (!is_whole && position < data.size())
    data.copy(text, time_bytes, position);
  const auto bits = load_be<std::uint64_t>(is_whole ? &data[position] : text);
  return static_cast<std::int64_t>(bits ^ time_sign_bit);
}

} // namespace troupe::worker
