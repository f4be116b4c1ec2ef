#include "runtime/storage/log/sync_window.hpp"

#include <algorithm>

namespace troupe::storage {

void sync_window::add(offset base, offset end, std::size_t size_bytes, std::optional<std::int64_t> exposed_ms,
                      std::int64_t now_ms) {
  auto position = batches_.empty() ? 0 : batches_.back().end_position;
  batches_.push_back({base, end, position, position + static_cast<std::int64_t>(size_bytes), now_ms, exposed_ms});
  accept();
}

void sync_window::synced(offset end) {
  for (; !batches_.empty() && batches_.front().end <= end; batches_.pop_front()) {
    accepted_ -= accepted_ > 0 ? 1 : 0;
    requested_ -= requested_ > 0 ? 1 : 0;
  }
  accept();
}

void sync_window::accept() {
  for (; accepted_ < batches_.size(); ++accepted_) {
    const auto& first = batches_.front();
    const auto& next = batches_[accepted_];
    if (!first.exposed_ms || !next.exposed_ms)
      return;
    auto fits = next.added_ms - std::min(*first.exposed_ms, *next.exposed_ms) < limits_.age_ms
                && next.end_position - first.position <= limits_.size_bytes && next.end - first.base < limits_.records;
    if (!fits)
      return;
  }
}

std::optional<offset> sync_window::accepted_end() const {
  return accepted_ == 0 ? std::nullopt : std::optional{batches_[accepted_ - 1].end};
}

std::int64_t sync_window::accepted_bytes() const {
  return accepted_ == 0 ? 0 : batches_[accepted_ - 1].end_position - batches_.front().position;
}

std::optional<std::int64_t> sync_window::sync_due_ms() const {
  if (requested_ == batches_.size())
    return std::nullopt;
  const auto& first = batches_[requested_];
  const auto& last = batches_.back();
  auto is_half_full = last.end_position - first.position >= std::min(limits_.size_bytes / 2, limits_.stream_bytes)
                      || last.end - first.base >= limits_.records / 2;
  if (is_half_full || accepted_ < batches_.size() || !first.exposed_ms)
    return first.added_ms;
  return *first.exposed_ms + limits_.age_ms / 2;
}

} // namespace troupe::storage
