// From the first one who joins to the next generation, and what time ends.
#include "runtime/coordinator/classic/classic_group.hpp"

#include "runtime/base/placement_protocol.hpp"

#include <algorithm>
#include <utility>

namespace troupe::coordinator {

void classic_group::wait_to_join(ticket who, member& known, moment now, group_output& out) {
  if (known.joining) // its client has lost the connection, and asks on another one
    out.answers.push_back({*known.joining, errc::rebalance_in_progress, join_group_reply{}});
  else
    ++joining_;
  known.joining = who;
  if (known.is_new)
    known.expires_ms = now.ms + new_member_wait_ms;
  wake_at(known.expires_ms);
  if (state_ != group_state::preparing_rebalance)
    prepare(now, out);
  complete_if_ready(now, out);
}

std::int64_t classic_group::rebalance_timeout_ms() const {
  std::int64_t longest = rebalance_timeout_min_ms;
  for (auto& [id, one] : members_)
    longest = std::max<std::int64_t>(longest, one.rebalance_timeout_ms);
  return longest;
}

/// Placed actors join together, so they need not wait long for each other.
std::int64_t classic_group::initial_delay_ms() const {
  constexpr std::int64_t placement_delay_max_ms = 100;
  auto is_placement = !members_.empty() && members_.begin()->second.protocols.front().name == placement_protocol;
  return std::min(settings_->initial_rebalance_delay_ms, is_placement ? placement_delay_max_ms : never_ms);
}

void classic_group::prepare(moment now, group_output& out) {
  for (auto& [id, one] : members_) {
    one.owes_sync = false;
    if (one.beating)
      sign_of_life(one, now);
    answer_beat(one, errc::rebalance_in_progress, out);
    if (!one.syncing)
      continue;
    sign_of_life(one, now);
    out.answers.push_back({*std::exchange(one.syncing, {}), errc::rebalance_in_progress, sync_group_reply{}});
  }
  is_storing_ = false;
  auto timeout_ms = rebalance_timeout_ms();
  auto delay_ms = initial_delay_ms();
  // A group that begins has more members than the first one: others are about to come.
  waits_for_more_ = state_ == group_state::empty && delay_ms > 0;
  more_came_ = false;
  extension_ms_ = std::max<std::int64_t>(timeout_ms - delay_ms, 0);
  ends_ms_ = now.ms + (waits_for_more_ ? delay_ms : timeout_ms);
  state_ = group_state::preparing_rebalance;
  wake_at(ends_ms_);
}

void classic_group::complete_if_ready(moment now, group_output& out) {
  if (state_ == group_state::preparing_rebalance && !waits_for_more_ && joining_ == members_.size()
      && announced_.empty())
    complete(now, out);
}

void classic_group::complete(moment now, group_output& out) {
  for (auto one = members_.begin(); one != members_.end();) {
    auto next = std::next(one);
    if (!one->second.joining && !one->second.who.instance)
      remove(one, errc::unknown_member, out);
    one = next;
  }
  waits_for_more_ = false;
  ends_ms_ = now.ms + rebalance_timeout_ms();
  if (members_.empty()) {
    ++generation_;
    protocol_.clear();
    state_ = group_state::empty;
    since_ = now.wall;
    ends_ms_ = never_ms;
    out.store.push_back({to_store(since_), {}});
    return;
  }
  wake_at(ends_ms_);
  if (!elect())
    return; // static members alone, and none of them is here: their sessions decide
  ++generation_;
  is_agreed_ = false;
  protocol_ = vote();
  state_ = group_state::completing_rebalance;
  for (auto& [id, one] : members_) {
    if (!one.joining)
      continue;
    one.is_new = false;
    one.owes_sync = true;
    sign_of_life(one, now);
    wake_at(one.expires_ms);
    out.answers.push_back({*std::exchange(one.joining, {}), errc::none, reply_to(one)});
  }
  joining_ = 0;
}

/// Who leads stays leader; else the first one who is here.
bool classic_group::elect() {
  auto leader = members_.find(leader_);
  if (leader != members_.end() && leader->second.joining)
    return true;
  auto here = std::find_if(members_.begin(), members_.end(), [](auto& entry) { return entry.second.joining; });
  if (here == members_.end())
    return false;
  leader_ = here->first;
  return true;
}

/// Each votes for the first of its protocols that all know.
std::string classic_group::vote() const {
  std::map<std::string, std::size_t> known;
  for (auto& [id, one] : members_)
    for (auto& protocol : one.protocols)
      ++known[protocol.name];
  std::map<std::string, std::size_t> votes;
  for (auto& [id, one] : members_)
    for (auto& protocol : one.protocols)
      if (known[protocol.name] >= members_.size()) {
        ++votes[protocol.name];
        break;
      }
  auto most = std::max_element(votes.begin(), votes.end(), [](auto& a, auto& b) { return a.second < b.second; });
  return most == votes.end() ? std::string{} : most->first;
}

void classic_group::remove(member_map::iterator gone, errc why, group_output& out) {
  auto& one = gone->second;
  answer_beat(one, why, out);
  if (one.joining) {
    --joining_;
    out.answers.push_back({*one.joining, why, join_group_reply{}});
  }
  if (one.syncing)
    out.answers.push_back({*one.syncing, why, sync_group_reply{}});
  if (one.who.instance)
    instances_.erase(*one.who.instance);
  auto led = gone->first == leader_;
  members_.erase(gone);
  if (led)
    leader_ = members_.empty() ? std::string{} : members_.begin()->first;
}

void classic_group::dissolve(group_output& out) {
  while (!members_.empty())
    remove(members_.begin(), errc::rebalance_in_progress, out);
  *this = classic_group{*settings_};
}

void classic_group::members_changed(moment now, group_output& out) {
  if (state_ == group_state::stable || state_ == group_state::completing_rebalance)
    prepare(now, out);
  complete_if_ready(now, out);
}

void classic_group::tick(moment now, group_output& out) {
  due_ms_ = never_ms;
  for (auto& [id, one] : members_) {
    if (one.beating && one.beat_ends_ms <= now.ms) {
      sign_of_life(one, now); // the member counts its session from the response
      answer_beat(one, errc::none, out);
    }
    wake_at(one.beating ? one.beat_ends_ms : never_ms);
  }
  if (expire(now, out))
    members_changed(now, out);
  else
    complete_if_ready(now, out);
  if (ends_ms_ <= now.ms)
    end_of_wait(now, out);
  for (auto& [id, until_ms] : announced_)
    wake_at(until_ms);
  for (auto& [id, one] : members_)
    if (!one.syncing && (!one.joining || one.is_new))
      wake_at(one.expires_ms);
  wake_at(ends_ms_);
}

/// Whoever waits for an answer is not silent.
bool classic_group::expire(moment now, group_output& out) {
  std::erase_if(announced_, [&](auto& entry) { return entry.second <= now.ms; });
  auto members = members_.size();
  for (auto one = members_.begin(); one != members_.end();) {
    auto next = std::next(one);
    auto& known = one->second;
    if (known.expires_ms <= now.ms && !known.syncing && (!known.joining || known.is_new))
      remove(one, errc::unknown_member, out);
    one = next;
  }
  return members_.size() < members;
}

void classic_group::end_of_wait(moment now, group_output& out) {
  if (state_ == group_state::preparing_rebalance) {
    if (waits_for_more_ && std::exchange(more_came_, false) && extension_ms_ > 0) {
      auto longer_ms = std::min(initial_delay_ms(), extension_ms_);
      extension_ms_ -= longer_ms;
      ends_ms_ = now.ms + longer_ms;
    } else {
      complete(now, out);
    }
    return;
  }
  ends_ms_ = never_ms;
  auto members = members_.size(); // and those who have never asked for their assignment
  for (auto one = members_.begin(); one != members_.end();) {
    auto next = std::next(one);
    if (one->second.owes_sync)
      remove(one, errc::unknown_member, out);
    one = next;
  }
  if (members_.size() < members)
    members_changed(now, out);
}

stored_generation classic_group::to_store(timestamp_ms since) const {
  stored_generation what;
  what.protocol_type = protocol_type_;
  what.generation = generation_;
  what.since = since;
  if (members_.empty())
    return what;
  what.protocol = protocol_;
  what.leader = leader_;
  for (auto& [id, one] : members_)
    what.members.push_back({one.who, one.client_id, one.client_host, one.rebalance_timeout_ms, one.session_timeout_ms,
                            metadata_of(one), one.assignment});
  return what;
}

} // namespace troupe::coordinator
