#include "runtime/storage/segment/write_queue.hpp"

#include "runtime/storage/fs/write_parts.hpp"

#include <algorithm>
#include <array>

namespace troupe::storage {

namespace {

/// Of one write among several.
constexpr std::size_t concurrent_write_max_bytes = 512 * limits::kib;

} // namespace

void write_queue::add(file& target, std::uint64_t position, std::string_view head, std::span<const bytes> batches,
                      result<void>& outcome) {
  std::vector parts{bytes::copy_of(head)};
  parts.insert(parts.end(), batches.begin(), batches.end());
  writes_.push_back({&target, position, std::move(parts), &outcome});
}

void write_queue::submit() {
  if (writes_.size() == 1)
    writes_.front().run(capacity_);
  else
    scheduler_.run_all(writes_.size(),
                       [this](std::size_t i) { writes_[i].run(std::min(capacity_, concurrent_write_max_bytes)); });
  writes_.clear();
}

void write_queue::queued_write::run(std::size_t max_bytes) const {
  static constexpr std::array<char, block_size_bytes> padding{};
  std::vector<std::string_view> views;
  views.reserve(parts.size() + 1);
  std::size_t size_bytes = 0;
  for (const auto& part : parts)
    size_bytes += views.emplace_back(part.view()).size();
  views.emplace_back(padding.data(), whole_blocks(size_bytes) - size_bytes);
  write_parts rest{views};
  for (auto at = position; *outcome && rest.left_bytes() > 0; at += max_bytes)
    *outcome = target->write_parts_at(at, rest.take(max_bytes));
}

} // namespace troupe::storage
