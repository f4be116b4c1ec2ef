#include "actors/http_listener/recent_writes.hpp"

namespace troupe::http_listener {

std::shared_ptr<write_progress> recent_writes::find_or_add(const std::string& digest, std::size_t records,
                                                           std::int64_t now_ms) {
  constexpr std::size_t overhead_bytes = 300; // the digests, the map's node and the allocations
  while (!by_age_.empty() && (size_bytes_ > limit_bytes || now_ms - by_age_.front().added_ms >= retention_ms)) {
    size_bytes_ -= by_age_.front().size_bytes;
    by_digest_.erase(by_age_.front().digest);
    by_age_.pop_front();
  }
  auto& progress = by_digest_[digest];
  if (!progress) {
    progress = std::make_shared<write_progress>(records);
    by_age_.push_back({digest, now_ms, overhead_bytes + records * sizeof(decltype(progress->written)::value_type)});
    size_bytes_ += by_age_.back().size_bytes;
  }
  return progress;
}

} // namespace troupe::http_listener
