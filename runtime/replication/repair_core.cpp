#include "runtime/replication/repair_core.hpp"
#include "runtime/base/limits.hpp"

#include <algorithm>
#include <utility>

namespace troupe::replication {

namespace {

/// Whether the batches follow each other, and have the epochs that this log knows.
bool is_of_this_history(std::span<const batch_extent> batches, const std::function<leader_epoch(offset)>& epoch_at) {
  if (batches.empty())
    return false;
  auto expected = batches.front().base;
  for (auto& batch : batches) {
    auto known = epoch_at(batch.base);
    if (batch.base != expected || batch.last < batch.base || batch.epoch != known || known == no_leader_epoch)
      return false;
    expected = batch.last + 1;
  }
  return true;
}

} // namespace

repair_core::question repair_core::found(const lost_range& what, std::vector<node_id> whom, std::int64_t now_ms) {
  if (state_ != state::idle || now_ms < rests_until_ms_)
    return std::nullopt;
  range_ = what;
  whom_ = std::move(whom);
  std::reverse(whom_.begin(), whom_.end());
  return ask_next(now_ms);
}

repair_core::question repair_core::ask_next(std::int64_t now_ms) {
  measured_.reset();
  is_measured_ = false;
  if (whom_.empty()) {
    rest(now_ms);
    return std::nullopt;
  }
  state_ = state::asking;
  asked_ = whom_.back();
  whom_.pop_back();
  return repair_question{asked_, ++round_};
}

std::int64_t repair_core::timeout_ms() const {
  constexpr std::int64_t ms_per_mib = 250;
  auto size_bytes = std::min<std::uint64_t>(range_.size_bytes, limits::large_batch_max_bytes);
  return answer_max_ms + static_cast<std::int64_t>(size_bytes / limits::mib) * ms_per_mib;
}

void repair_core::rest(std::int64_t now_ms) {
  state_ = state::idle;
  rests_until_ms_ = now_ms + pause_ms;
}

bool repair_core::expects(node_id from, std::uint64_t round) const {
  return state_ == state::asking && from == asked_ && round == round_;
}

repair_core::question repair_core::refused(std::int64_t now_ms) { return ask_next(now_ms); }

repair_core::question repair_core::late(std::uint64_t round, std::int64_t now_ms) {
  if (state_ != state::asking || round != round_)
    return std::nullopt;
  return ask_next(now_ms);
}

std::optional<std::uint64_t> repair_core::place(std::span<const batch_extent> batches, std::uint64_t size_bytes,
                                                const std::function<leader_epoch(offset)>& epoch_at) const {
  if (measured_ || size_bytes > range_.size_bytes || !is_of_this_history(batches, epoch_at))
    return std::nullopt;
  auto end = batches.back().last + 1;
  auto is_first = batches.front().base == range_.from;
  auto is_last = end == range_.end;
  auto is_whole = size_bytes == range_.size_bytes;
  if (end > range_.end || (!is_first && !is_last) || is_whole != (is_first && is_last))
    return std::nullopt;
  if (!is_whole && !is_measured_ && (range_.needs_whole_copy || (range_.may_differ && is_first)))
    return std::nullopt;
  return is_first ? 0 : range_.size_bytes - size_bytes;
}

// A copy that begins later, because its log does, belongs at the end of the range. Only its size tells where.
repair_core::question repair_core::measure(std::span<const batch_extent> batches, std::uint64_t size_bytes,
                                           const std::function<leader_epoch(offset)>& epoch_at) {
  if (is_measured_ || !is_of_this_history(batches, epoch_at))
    return std::nullopt;
  auto base = batches.front().base;
  if (measured_ ? base != measured_->end : base < range_.from)
    return std::nullopt;
  auto copy = measured_.value_or(lost_range{base, base});
  copy.end = batches.back().last + 1;
  copy.size_bytes += size_bytes;
  if (copy.end > range_.end || copy.size_bytes > range_.size_bytes)
    return std::nullopt;
  measured_ = copy;
  if (copy.end == range_.end) {
    auto is_whole = copy.size_bytes == range_.size_bytes;
    if (is_whole != (copy.from == range_.from) || (!is_whole && range_.needs_whole_copy))
      return std::nullopt;
    range_.position += range_.size_bytes - copy.size_bytes;
    range_.size_bytes = copy.size_bytes;
    range_.from = copy.from;
    measured_.reset();
    is_measured_ = true;
  }
  return repair_question{asked_, ++round_};
}

void repair_core::patching(offset next, std::uint64_t size_bytes) {
  state_ = state::patching;
  has_rest_ = next > range_.from && next < range_.end;
  if (!has_rest_)
    return;
  range_.from = next;
  range_.position += size_bytes;
  range_.size_bytes -= size_bytes;
}

repair_core::question repair_core::patched(std::uint64_t round, bool done, std::int64_t now_ms) {
  if (state_ != state::patching || round != round_)
    return std::nullopt;
  state_ = done && has_rest_ ? state::asking : state::idle;
  if (!done)
    rest(now_ms);
  return is_idle() ? question{} : repair_question{asked_, ++round_};
}

} // namespace troupe::replication
