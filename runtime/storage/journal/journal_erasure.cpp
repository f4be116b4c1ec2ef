// Overwrites the batches that recycled journal files still hold, so that deleted records leave the disk.
#include "runtime/storage/journal/journal.hpp"

#include <algorithm>

namespace troupe::storage {

void journal::begin_erasure() {
  last_to_erase_ = last_with_entries_;
  for (auto& [number, use] : uses_)
    use.erase_end = use.end;
}

// A file is zeroed from its end, because new groups may overwrite it from its start meanwhile.
result<journal::erasure_progress> journal::erase_some() {
  constexpr std::uint64_t step_bytes = 256 * limits::kib;
  if (poison_)
    return std::unexpected<error>(*poison_);
  if (current_.number == last_to_erase_ && ledger_.files() == 1) { // only while flushing keeps up
    has_entries_ = true;                                           // also if they are from before a restart
    auto is_full = position_ + 2 * block_size_bytes > current_.size_bytes;
    if (auto left = is_full ? enter_next_file() : begin_next_file(); !left)
      return broken(std::move(left).error());
    return erasure_progress::waiting;
  }
  auto progress = erasure_progress::done;
  for (auto& [number, use] : uses_) {
    auto spare = std::ranges::find(spares_, number, &journal_file::number);
    auto is_current = number == current_.number && number > last_to_erase_ && !is_torn_;
    if (!is_current && spare == spares_.end()) {
      progress = use.erase_end > 0 ? erasure_progress::waiting : progress;
      continue;
    }
    auto& target = is_current ? current_ : *spare;
    const std::uint64_t kept = is_current ? position_ : block_size_bytes;
    const auto end = std::min(use.erase_end, target.size_bytes);
    if (end <= kept)
      continue;
    const auto from = end - std::min(step_bytes, end - kept);
    if (auto zeroed = fill(target, from, static_cast<std::size_t>(end - from)); !zeroed)
      return broken(std::move(zeroed).error());
    use = {use.end == use.erase_end ? from : use.end, from};
    return erasure_progress::working;
  }
  return progress;
}

} // namespace troupe::storage
