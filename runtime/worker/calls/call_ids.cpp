#include "runtime/worker/calls/call_ids.hpp"

#include <algorithm>
#include <charconv>

#include <boost/algorithm/hex.hpp>

namespace troupe::worker {

namespace {

/// The digits are 'a' for the first number, 'b' for a random one, and 'v' for the version.
constexpr std::string_view call_id_pattern = "aaaaaaaa-aaaa-vaaa-8bbb-bbbbbbbbbbbb";

std::string hex_digits_of(std::uint64_t number) {
  std::string digits;
  boost::algorithm::hex_lower(&number, &number + 1, std::back_inserter(digits));
  return digits;
}

/// The pattern has room for the lowest 15 digits of each number.
std::string format_call_id(random_source& source, std::uint64_t first, char version) {
  auto first_digits = hex_digits_of(first);
  auto random_digits = hex_digits_of(source.next());
  std::string id{call_id_pattern};
  for (auto digit = id.rbegin(); digit != id.rend(); ++digit)
    if (*digit == 'a' || *digit == 'b') {
      auto& digits = *digit == 'a' ? first_digits : random_digits;
      *digit = digits.back();
      digits.pop_back();
    }
  id[call_id_pattern.find('v')] = version;
  return id;
}

} // namespace

bool is_ordered_call(std::string_view id) {
  return id.size() == call_id_pattern.size() && id[call_id_pattern.find('v')] == '7';
}

std::uint64_t sequence_of_call(std::string_view id) {
  if (!is_ordered_call(id))
    return 0;
  std::string digits;
  for (std::size_t i = 0; i < id.size(); ++i)
    if (call_id_pattern[i] == 'a')
      digits += id[i];
  std::uint64_t sequence = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), sequence, 16);
  return sequence;
}

std::string unordered_call_id(random_source& random) { return format_call_id(random, random.next(), '4'); }

std::string ordered_call_id(random_source& random, std::uint64_t& sequence, std::int64_t wall_ms) {
  sequence = std::max(sequence + 1, static_cast<std::uint64_t>(wall_ms) << call_counter_bits);
  return format_call_id(random, sequence, '7');
}

} // namespace troupe::worker
