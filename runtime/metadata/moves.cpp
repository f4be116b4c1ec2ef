#include "runtime/metadata/moves.hpp"

#include <array>

namespace troupe::metadata {

namespace {

template <class Enum, std::size_t Size>
std::string_view name_in(const std::array<std::string_view, Size>& names, Enum value) {
  auto index = static_cast<std::size_t>(static_cast<std::uint8_t>(value));
  return index < Size ? names[index] : "unknown";
}

} // namespace

std::string_view cause_name(move_cause cause) {
  constexpr std::array<std::string_view, 9> names{"manual", "internal_topic", "drain", "lost_broker", "disk",
                                                  "rack",   "replicas",       "bytes", "leaders"};
  return name_in(names, cause);
}

std::string_view state_name(balancer_state state) {
  constexpr std::array<std::string_view, 6> names{"off", "balanced", "moving", "waiting", "paused", "blocked"};
  return name_in(names, state);
}

} // namespace troupe::metadata
