#include "runtime/metadata/controller/broker_watch.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace troupe::metadata {

namespace {

/// How often a delay must occur within a minute to count. Isolated outages must not slow down the next failover.
constexpr int recurring_delays = 2;
constexpr int recurring_outages = 3;
/// Each relapse adds this much to the time for which a broker's heartbeats must be regular before it is unfenced.
constexpr std::int64_t regular_per_relapse_ms = 3'000;
constexpr std::int64_t relapses_max = 3;

} // namespace

void broker_watch::arm(const metadata_image& image, std::int64_t now_ms) {
  sessions_.clear();
  stalls_ = {};
  armed_ms_ = heard_any_ms_ = now_ms;
  image.for_each_broker([&](const broker& b) { await(b.node, b.epoch, now_ms); });
}

void broker_watch::await(node_id node, broker_epoch epoch, std::int64_t now_ms) {
  auto& s = sessions_[node];
  if (s.epoch != epoch)
    s = session{epoch, now_ms, now_ms, false, std::nullopt};
  s.last_ms = std::max(s.last_ms, now_ms);
  s.is_dead = false;
}

void broker_watch::hear(node_id node, broker_epoch epoch, metadata_version has, std::int64_t now_ms) {
  if (auto found = sessions_.find(node); adapts() && found != sessions_.end() && found->second.epoch == epoch)
    note_gap(found->second, now_ms);
  // After a silence of all brokers, the first to be heard does not prove the others dead.
  if (now_ms - std::exchange(heard_any_ms_, now_ms) >= timeout_ms_ && adapts())
    for (auto& [other, s] : sessions_)
      s.awaited_ms = now_ms;
  await(node, epoch, now_ms);
  sessions_[node].heard_ms = now_ms;
  auto& known = sessions_[node].version;
  known = known ? std::max(*known, has) : has;
}

void broker_watch::note_gap(session& s, std::int64_t now_ms) const {
  auto gap_ms = now_ms - s.last_ms;
  if (gap_ms >= timeout_ms_)
    s.regular_since_ms = now_ms;
  if (std::exchange(s.is_out, false)) {
    s.relapses = std::min(s.outages.count(now_ms), relapses_max);
    s.outages.add(gap_ms, now_ms);
    s.back_ms = now_ms;
  } else if (s.version && 2 * gap_ms > timeout_ms_) {
    s.gaps.add(gap_ms, now_ms);
  }
}

void broker_watch::report_stall(std::int64_t stall_ms, std::int64_t now_ms) {
  for (auto& [node, s] : sessions_) {
    s.last_ms = std::min(s.last_ms + stall_ms, now_ms);
    s.awaited_ms = std::min(s.awaited_ms + stall_ms, now_ms);
  }
  heard_any_ms_ = std::min(heard_any_ms_ + stall_ms, now_ms);
  if (2 * stall_ms > timeout_ms_)
    stalls_.add(stall_ms, now_ms);
}

void broker_watch::report_fenced(node_id node) {
  if (auto found = sessions_.find(node); found != sessions_.end())
    found->second.is_out = true;
}

void broker_watch::count_fencing(node_id node, std::int64_t now_ms) {
  if (auto found = sessions_.find(node); found != sessions_.end())
    found->second.was_fenced_repeatedly =
        std::exchange(found->second.fenced_ms, now_ms) > now_ms - recent_delays::window_ms;
}

bool broker_watch::was_fenced_repeatedly(node_id node, std::int64_t now_ms) const {
  auto found = sessions_.find(node);
  return found != sessions_.end() && found->second.was_fenced_repeatedly
         && found->second.fenced_ms > now_ms - recent_delays::window_ms;
}

void broker_watch::report_dead(node_id node, broker_epoch epoch) {
  if (auto found = sessions_.find(node); found != sessions_.end() && found->second.epoch == epoch)
    found->second.is_dead = true;
}

void broker_watch::report_silent(node_id node, std::int64_t since_ms) {
  auto found = sessions_.find(node);
  if (found != sessions_.end() && !found->second.version)
    found->second.last_ms = std::min(found->second.last_ms, since_ms);
}

const broker_watch::session* broker_watch::find(node_id node, broker_epoch epoch) const {
  auto found = sessions_.find(node);
  return found != sessions_.end() && found->second.epoch == epoch ? &found->second : nullptr;
}

bool broker_watch::is_alive(node_id node, broker_epoch epoch, std::int64_t now_ms) const {
  auto* s = find(node, epoch);
  return s && s->version && !s->is_dead && now_ms < s->last_ms + timeout_ms_;
}

std::optional<metadata_version> broker_watch::version_of(node_id node, broker_epoch epoch) const {
  auto* s = find(node, epoch);
  return s ? s->version : std::nullopt;
}

std::int64_t broker_watch::age_ms(node_id node, broker_epoch epoch, std::int64_t now_ms) const {
  auto* s = find(node, epoch);
  return s ? now_ms - s->since_ms : -1;
}

std::int64_t broker_watch::timeout_ms(node_id node, std::int64_t now_ms) const {
  auto delay_ms = stalls_.reached_ms(recurring_delays, now_ms);
  if (auto found = sessions_.find(node); found != sessions_.end())
    delay_ms = std::max({delay_ms, found->second.gaps.reached_ms(recurring_delays, now_ms),
                         found->second.outages.reached_ms(recurring_outages, now_ms)});
  return std::clamp(2 * delay_ms, timeout_ms_, timeout_max_ms_);
}

bool broker_watch::was_heard_since(node_id node, std::int64_t since_ms) const {
  auto found = sessions_.find(node);
  return found != sessions_.end() && found->second.heard_ms >= since_ms;
}

bool broker_watch::is_dead(node_id node, broker_epoch epoch) const {
  auto* s = find(node, epoch);
  return s && s->is_dead;
}

/// Brokers that fall silent together expire one after the other, so only a recent sign of life counts.
bool broker_watch::hears_others(const metadata_image& image, node_id node, std::int64_t now_ms) const {
  auto heard = false;
  image.for_each_broker([&](const broker& b) {
    heard |= b.node != node && !b.fenced && !b.shutting_down && !is_dead(b.node, b.epoch)
             && 2 * (now_ms - silent_since_ms(b)) <= timeout_ms_;
  });
  return heard;
}

bool broker_watch::is_flapping(node_id node, std::int64_t now_ms) const {
  auto found = sessions_.find(node);
  if (found == sessions_.end() || found->second.outages.count(now_ms) == 0)
    return false;
  return now_ms - found->second.regular_since_ms < found->second.relapses * regular_per_relapse_ms;
}

bool broker_watch::has_settled(const broker& b, std::int64_t settle_ms, std::int64_t now_ms) const {
  auto* s = find(b.node, b.epoch);
  return age_ms(b.node, b.epoch, now_ms) >= settle_ms
         && (!s || s->relapses == 0 || now_ms - s->back_ms >= s->relapses * settle_ms);
}

std::int64_t broker_watch::silent_since_ms(const broker& b) const {
  auto* s = find(b.node, b.epoch);
  return s ? std::max(s->last_ms, s->awaited_ms) : armed_ms_;
}

std::int64_t broker_watch::deadline_ms(const broker& b) const {
  if (is_dead(b.node, b.epoch))
    return std::numeric_limits<std::int64_t>::min();
  auto since_ms = silent_since_ms(b);
  return since_ms + timeout_ms(b.node, since_ms);
}

std::vector<const broker*> broker_watch::silent(const metadata_image& image, std::int64_t now_ms) const {
  std::vector<const broker*> due;
  image.for_each_broker([&](const broker& b) {
    if (!b.fenced && deadline_ms(b) <= now_ms)
      due.push_back(&b);
  });
  return due;
}

std::optional<std::int64_t> broker_watch::next_deadline_ms(const metadata_image& image) const {
  std::optional<std::int64_t> next;
  image.for_each_broker([&](const broker& b) {
    if (!b.fenced)
      next = std::min(next.value_or(std::numeric_limits<std::int64_t>::max()), deadline_ms(b));
  });
  return next;
}

} // namespace troupe::metadata
