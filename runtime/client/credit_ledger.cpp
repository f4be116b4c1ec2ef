#include "runtime/client/credit_ledger.hpp"

#include "runtime/base/limits.hpp"
#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::client {

namespace {

/// Shares are not made smaller, however many senders there are: the others wait for their turn.
constexpr std::size_t share_min_bytes = 16 * limits::kib;
/// Each time something comes back.
constexpr std::size_t looked_at_max = 4;

} // namespace

credit_ledger::credit_ledger(std::size_t memory_bytes)
    : credit_total_(memory_bytes / 4 * 3), open_total_(memory_bytes - credit_total_), free_credit_(credit_total_) {}

std::size_t credit_ledger::fair_share() const noexcept {
  return credit_total_ / std::max<std::size_t>(senders_.size(), 1);
}

/// An idle sender keeps what it holds: some is left for those who come.
std::size_t credit_ledger::share_of(const share& one) const noexcept {
  auto most = (free_credit_ + one.held()) / 4 * 3;
  return std::min(std::max({std::min(fair_share(), most), share_min_bytes, one.largest}), credit_total_);
}

void credit_ledger::join(sender_key sender) {
  auto [known, is_new] = senders_.try_emplace(sender);
  if (is_new)
    want(sender, known->second);
  distribute();
}

void credit_ledger::leave(sender_key sender) {
  auto found = senders_.find(sender);
  if (found == senders_.end())
    return;
  free_credit_ += found->second.promised + found->second.unspent;
  senders_.erase(found);
  distribute();
}

bool credit_ledger::take_credit(sender_key from, std::size_t cost_bytes) {
  auto found = senders_.find(from);
  if (found == senders_.end() || found->second.unspent < cost_bytes)
    return false;
  found->second.unspent -= cost_bytes;
  found->second.in_use += cost_bytes;
  credit_used_ += cost_bytes;
  return true;
}

void credit_ledger::has_sent(sender_key from, std::size_t record_bytes, std::size_t message_bytes) {
  auto found = senders_.find(from);
  if (found == senders_.end())
    return;
  auto& share = found->second;
  share.largest_record = std::max(share.largest_record, record_bytes);
  if (share.largest < message_bytes) {
    share.largest = message_bytes;
    want(from, share);
  }
}

bool credit_ledger::take_open(std::size_t cost_bytes) {
  if (open_used_ > 0 && open_used_ + cost_bytes > open_total_)
    return false;
  open_used_ += cost_bytes;
  return true;
}

void credit_ledger::announced(sender_key to, std::size_t credit_bytes) {
  auto found = senders_.find(to);
  if (found == senders_.end())
    return;
  // It may have left and joined again in between.
  auto told = std::min(credit_bytes, found->second.promised);
  found->second.promised -= told;
  found->second.unspent += told;
}

void credit_ledger::give_back(sender_key from, account to, std::size_t cost_bytes) {
  if (to == account::open) {
    CHECK(open_used_ >= cost_bytes, "no more is given back than was taken");
    open_used_ -= cost_bytes;
    return;
  }
  CHECK(credit_used_ >= cost_bytes, "no more is given back than was taken");
  credit_used_ -= cost_bytes;
  free_credit_ += cost_bytes;
  if (auto found = senders_.find(from); found != senders_.end() && found->second.in_use >= cost_bytes) {
    auto& share = found->second;
    share.in_use -= cost_bytes;
    // A record as large as one that it has sent can be sent again, whoever waits.
    grant(from, share, std::min(share.largest_record - std::min(share.largest_record, share.held()), free_credit_));
    want(from, share);
  }
  distribute();
}

void credit_ledger::grant(sender_key to, share& of, std::size_t credit_bytes) {
  if (credit_bytes == 0)
    return;
  free_credit_ -= credit_bytes;
  of.promised += credit_bytes;
  if (!grants_.empty() && grants_.back().first == to)
    grants_.back().second += credit_bytes;
  else
    grants_.emplace_back(to, credit_bytes);
}

void credit_ledger::want(sender_key sender, share& of) {
  if (!std::exchange(of.waits, true))
    waiting_.push_back(sender);
}

/// True once it has its share.
bool credit_ledger::fill(sender_key sender, share& of) {
  auto target = share_of(of);
  auto missing = target - std::min(target, of.held());
  auto given = std::min(missing, free_credit_);
  grant(sender, of, given);
  return given == missing;
}

void credit_ledger::distribute() {
  // Whoever waits is looked at once: who gets less than all of its share goes on waiting, in its place.
  for (; !waiting_.empty(); waiting_.pop_front()) {
    auto found = senders_.find(waiting_.front());
    if (found == senders_.end())
      continue;
    if (!fill(found->first, found->second))
      return;
    found->second.waits = false;
    hope(found->first, found->second);
  }
  for (auto left = std::min(hopeful_.size(), looked_at_max); left > 0; --left) {
    auto found = senders_.find(hopeful_.front());
    hopeful_.pop_front();
    if (found == senders_.end())
      continue;
    found->second.hopes = false;
    fill(found->first, found->second);
    hope(found->first, found->second);
  }
}

/// Its share may be more later, until it is fair.
void credit_ledger::hope(sender_key sender, share& of) {
  if (of.held() < fair_share() && !std::exchange(of.hopes, true))
    hopeful_.push_back(sender);
}

} // namespace troupe::client
