#include "runtime/coordinator/offsets/offset_store.hpp"

namespace troupe::coordinator {

void offset_store::replay(const offset_record& what, producer_id transaction) {
  if (!what.value) {
    committed_.erase(what.of);
    pending_.erase(what.of);
  } else if (transaction != no_producer_id) {
    auto& queue = pending_[what.of];
    std::erase_if(queue, [&](const auto& one) { return one.producer == transaction; });
    queue.push_back({transaction, *what.value});
  } else {
    committed_[what.of] = *what.value;
    if (auto queue = pending_.find(what.of); queue != pending_.end())
      for (auto& earlier : queue->second)
        earlier.is_superseded = true;
  }
}

void offset_store::replay(const logged_marker& marker) {
  for (auto& [of, queue] : pending_) {
    auto ended = std::ranges::find(queue, marker.producer, &pending_offset::producer);
    if (ended == queue.end())
      continue;
    if (marker.is_commit && !ended->is_superseded) {
      committed_[of] = std::move(ended->value);
      std::for_each(queue.begin(), ended, [](auto& earlier) { earlier.is_superseded = true; });
    }
    queue.erase(ended);
  }
  std::erase_if(pending_, [](const auto& entry) { return entry.second.empty(); });
}

void offset_store::for_each_latest(
    const std::function<void(const partition_name&, const stored_offset&)>& visit) const {
  for (const auto& [of, value] : committed_)
    if (!is_pending(of))
      visit(of, value);
  for (const auto& [of, queue] : pending_)
    visit(of, queue.back().is_superseded ? committed_.at(of) : queue.back().value);
}

} // namespace troupe::coordinator
