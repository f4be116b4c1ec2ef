#include "runtime/worker/failures/trial_gate.hpp"

#include <algorithm>

namespace troupe::worker {

std::shared_ptr<trial_gate::ticket> trial_gate::queue(bool is_certain, std::int64_t now_ms) {
  auto added = std::make_shared<ticket>(ticket{now_ms, is_certain});
  std::lock_guard lock{mutex_};
  tickets_.push_back(added);
  return added;
}

bool trial_gate::is_safe(const ticket& which, std::int64_t now_ms) const {
  return down_.empty() || (!which.is_certain && now_ms - which.since_ms >= presumed_trial_patience_ms);
}

std::shared_ptr<trial_gate::ticket> trial_gate::first_ticket(std::int64_t now_ms) {
  std::erase_if(tickets_, [](const auto& one) { return one.expired(); });
  std::shared_ptr<ticket> first;
  for (const auto& weak : tickets_)
    if (auto one = weak.lock(); one && (one->has_entered || (!first && is_safe(*one, now_ms))))
      first = std::move(one);
  return first;
}

result<void> trial_gate::enter(ticket& which, std::int64_t now_ms) {
  std::lock_guard lock{mutex_};
  if (which.has_entered)
    return {};
  if (!is_safe(which, now_ms))
    return fail(errc::not_found, "waiting for node " + std::to_string(down_.front())
                                     + ", so that another crash does not leave two nodes down");
  auto is_settled = !has_peers_ || (which.announced_ms && updated_ms_ - *which.announced_ms >= trial_settle_ms);
  if (first_ticket(now_ms).get() != &which || !is_settled || is_peer_first_ || is_dying_)
    return fail(errc::busy, "waiting for its turn, because one node at a time retries after a crash");
  which.has_entered = true;
  return {};
}

trial_claim trial_gate::update(const surroundings& around, std::int64_t now_ms) {
  std::lock_guard lock{mutex_};
  updated_ms_ = now_ms;
  down_ = around.down;
  is_peer_first_ = std::ranges::any_of(around.claims, [&](const auto& other) {
    return other.second == trial_claim::holding || (other.second == trial_claim::waiting && other.first < around.here);
  });
  if (end_delay_)
    end_in_turn(around, now_ms);
  auto first = first_ticket(now_ms);
  for (const auto& weak : tickets_)
    if (auto one = weak.lock())
      one->announced_ms = is_safe(*one, now_ms) ? std::optional{one->announced_ms.value_or(now_ms)} : std::nullopt;
  if (is_dying_ || (first && first->has_entered))
    return trial_claim::holding;
  return first ? trial_claim::waiting : trial_claim::none;
}

void trial_gate::end_in_turn(const surroundings& around, std::int64_t now_ms) {
  auto goes_first = [&](const auto& other) {
    return other.second == trial_claim::holding && other.first < around.here;
  };
  if (!around.down.empty() || std::ranges::any_of(around.claims, goes_first))
    may_end_since_ms_.reset();
  else if (!may_end_since_ms_)
    may_end_since_ms_ = now_ms;
  else if (now_ms - *may_end_since_ms_ >= crash_settle_ms)
    end_delay_ = nullptr;
}

void trial_gate::note_crash(std::shared_ptr<const void> delay, std::optional<crashed_record> in_queue) {
  if (in_queue)
    remember({std::move(*in_queue)});
  std::lock_guard lock{mutex_};
  is_dying_ = true;
  if (has_peers_)
    end_delay_ = std::move(delay);
}

void trial_gate::remember(const std::vector<crashed_record>& records) {
  std::lock_guard lock{mutex_};
  crashed_.insert(records.begin(), records.end());
  has_crashed_records_ = !crashed_.empty();
  while (crashed_.size() > crashed_records_max)
    crashed_.erase(crashed_.begin());
}

std::vector<crashed_record> trial_gate::crashed() const {
  std::lock_guard lock{mutex_};
  return {crashed_.begin(), crashed_.end()};
}

bool trial_gate::has_crashed(const std::string& actor, const record_id& record) const {
  if (!has_crashed_records_) // every record of a queue asks
    return false;
  std::lock_guard lock{mutex_};
  return std::ranges::any_of(crashed_, [&](const auto& one) { return one.actor == actor && one.record == record; });
}

} // namespace troupe::worker
