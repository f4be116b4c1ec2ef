#include "runtime/worker/calls/call_ids.hpp"

#include <algorithm>
#include <charconv>

namespace troupe::worker {

namespace {

/// The digits are 'a' for the first number, 'b' for a random one, and 'v' for the version.
constexpr std::string_view call_id_pattern = "aaaaaaaa-aaaa-vaaa-8bbb-bbbbbbbbbbbb";

std::string format_call_id(random_source& source, std::uint64_t first, char version) {
  auto random = source.next();
  std::string id{call_id_pattern};
  for (auto digit = id.rbegin(); digit != id.rend(); ++digit)
    if (*digit == 'a' || *digit == 'b') {
      auto& bits = *digit == 'a' ? first : random;
      *digit = "0123456789abcdef"[bits % 16];
      bits /= 16;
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
