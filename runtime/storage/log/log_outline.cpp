#include "runtime/storage/log/log_outline.hpp"

#include <algorithm>

namespace troupe::storage {

offset shared_end(const log_outline& one, const log_outline& other) {
  const epoch_cache ours{one.epochs};
  const epoch_cache theirs{other.epochs};
  auto end = std::min(one.end, other.end);
  for (const auto* log : {&one, &other})
    for (const auto& [epoch, start] : log->epochs) {
      auto at = std::max({start, one.start, other.start});
      if (ours.epoch_at(at) != theirs.epoch_at(at)
          && std::min(ours.epoch_at(at), theirs.epoch_at(at)) != no_leader_epoch)
        end = std::min(end, at);
    }
  return end;
}

} // namespace troupe::storage
