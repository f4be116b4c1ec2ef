#include "runtime/coordinator/group_commands.hpp"

namespace troupe::coordinator {

std::string_view name(group_state state) noexcept {
  switch (state) {
  case group_state::empty:
    return "Empty";
  case group_state::preparing_rebalance:
    return "PreparingRebalance";
  case group_state::completing_rebalance:
    return "CompletingRebalance";
  case group_state::stable:
    return "Stable";
  case group_state::dead:
    return "Dead";
  case group_state::assigning:
    return "Assigning";
  case group_state::reconciling:
    return "Reconciling";
  }
  return "Unknown";
}

std::string_view name(group_type type) noexcept {
  return type == group_type::classic ? "classic" : type == group_type::consumer ? "consumer" : "share";
}

} // namespace troupe::coordinator
