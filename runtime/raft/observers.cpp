// Who does not vote: how it finds the leader, how a leader goes about it, and how nodes with empty disks become a
// group.
//
// A group of several begins with unanimity. Every one of `config::voters` that is blank (no log, and it never voted)
// tells the others its disk and the disks that it knows of. When all others, still blank, see the same as it does
// itself, these are the members. Once somebody leads, a node whose disk was lost meets somebody who is not blank any
// more, so that it can never vote twice under one name: it observes until the leader has replaced its old disk by its
// new one among the members (members.cpp).
//
// Blank voters may also be new controllers of a running group. So they ask `config::other_nodes` too, and found nothing
// if one of those reports a term.
//
// A majority of blank nodes may be the wiped disks of a group whose last member is out of reach, so it founds only when
// the operator has confirmed that there is none. The absent voters are then members with unknown_disk: every majority
// is one of all `config::voters`, so two nodes that found at the same time still elect one leader.
#include "runtime/raft/core.hpp"
#include "runtime/raft/membership.hpp"

#include <algorithm>

namespace troupe::raft {

namespace {

constexpr std::size_t followers_max = 4096;
/// A leader forgets an observer after so many election timeouts of silence.
constexpr int forgotten_after_elections = 4;
/// An observer asks again after so many missing heartbeats.
constexpr int heartbeats_missed_max = 3;

} // namespace

void raft_core::tick_observer() {
  if (founding_ticks_ > 0 && --founding_ticks_ == 0) {
    found_alone();
    return;
  }
  if (!unheard_.empty() && ++unheard_ticks_ >= config_.founding_ticks)
    unheard_.clear();
  if (confirmed_ticks_ && (*confirmed_ticks_ == 0 || --*confirmed_ticks_ == 0))
    found_with_majority();
  if (++election_elapsed_ >= election_timeout_)
    leader_ = no_node;
  if (leader_ != no_node && election_elapsed_ < heartbeats_missed_max * config_.heartbeat_ticks)
    return;
  if (++heartbeat_elapsed_ < config_.heartbeat_ticks)
    return;
  heartbeat_elapsed_ = 0;
  ask_around();
}

/// Whoever may lead, or know who does.
void raft_core::ask_around() {
  std::vector<node_id> asked = knows_nobody() ? met_ : config_.voters;
  for (auto& v : members().voters)
    asked.push_back(v.node);
  if (members().empty() && std::ranges::count(config_.voters, config_.self) > 0)
    asked.insert(asked.end(), config_.other_nodes.begin(), config_.other_nodes.end());
  asked.push_back(hint_);
  std::sort(asked.begin(), asked.end());
  asked.erase(std::unique(asked.begin(), asked.end()), asked.end());
  for (auto node : asked)
    if (node != config_.self && node != no_node)
      ask_to_observe(node);
}

void raft_core::met(node_id node) {
  auto is_known = std::find(met_.begin(), met_.end(), node) != met_.end();
  if (knows_nobody() && !is_known && met_.size() < voters_max)
    met_.push_back(node);
  if (members().has(node) && !may_campaign())
    ask_to_observe(node);
  if (role_ == role::leader)
    greet(node);
}

bool raft_core::is_blank() const {
  return !config_.group_exists && state_.current == term{} && log_.last_index() == log_index{}
         && config_.voters.size() > 1
         && std::find(config_.voters.begin(), config_.voters.end(), config_.self) != config_.voters.end();
}

void raft_core::ask_to_observe(node_id to) {
  auto m = letter(message_type::observe_request, to);
  m.log = log_.last();
  m.blank = is_blank();
  if (m.blank)
    m.members = founders();
  outbox_.push_back(std::move(m));
}

void raft_core::on_observe_request(const message& m) {
  remember_observer(m);
  if (role_ != role::leader) {
    hear_founder(m);
    auto reply = letter(message_type::observe_reply, m.from);
    reply.leader = leader_;
    reply.blank = is_blank();
    if (reply.blank)
      reply.members = founders();
    outbox_.push_back(std::move(reply));
    return;
  }
  if (followers_.size() >= followers_max && !followers_.contains(m.from))
    return;
  if (auto [met, fresh] = followers_.try_emplace(m.from); fresh)
    met->second.disk = m.from_disk;
  auto& p = *hear(m);
  if (p.sending == progress::mode::snapshot)
    return;
  p.become_probe(std::max(p.match, std::min(m.log.index, log_.last_index())) + 1);
  send_append(m.from, true);
}

void raft_core::on_observe_reply(const message& m) {
  hear_founder(m);
  if (members().has(m.from))
    answered_with_[m.from] = m.from_disk;
  if (m.term > term{}) { // whoever answers knows a group
    founding_ticks_ = 0;
    heard_of_group_ = true;
  }
  if (m.leader == no_node || m.leader == config_.self)
    return;
  hint_ = m.leader;
  if (role_ == role::pre_candidate)
    ask_to_observe(m.leader); // this node votes no more, without knowing it
}

/// Also by those that do not lead: observers ask all voters, and one of these leads next.
void raft_core::remember_observer(const message& m) {
  if (askers_.size() < followers_max || askers_.contains(m.from))
    askers_[m.from] = m.from_disk;
}

/// Of a new leader. Otherwise each of them would first have to miss its heartbeats, and to ask around.
void raft_core::meet_observers() {
  for (auto& [node, disk] : askers_) {
    if (node == config_.self || members().has(node))
      continue;
    auto [met, fresh] = followers_.try_emplace(node);
    if (fresh) {
      met->second.disk = disk;
      met->second.next = log_.last_index() + 1;
    }
  }
}

void raft_core::tick_observers_of_leader() {
  auto forgotten = forgotten_after_elections * config_.election_ticks;
  for (auto& [node, p] : followers_)
    p.age(log_.last_index());
  std::erase_if(followers_, [&](auto& f) {
    auto goes = f.second.silent_ticks > forgotten && !members().has(f.first);
    if (goes)
      askers_.erase(f.first);
    return goes;
  });
}

// --- how a group begins ---

/// Neither its log nor its options name another voter: it asks whoever it meets.
bool raft_core::knows_nobody() const {
  return members().empty() && (config_.voters.empty() || config_.voters == std::vector{config_.self});
}

void raft_core::found_alone() {
  log_.assume({{myself()}, {}});
  members_assumed_ = true;
  become_candidate(false); // nobody else can lead or object
}

/// The members as far as this blank node knows them.
membership raft_core::founders() const {
  if (!is_blank() || !members().empty())
    return members();
  membership all;
  all = with_voter(std::move(all), myself());
  for (auto& [node, f] : founders_)
    all = with_voter(std::move(all), {node, f.disk});
  return all;
}

void raft_core::hear_founder(const message& m) {
  std::erase(unheard_, m.from);
  auto& voters = config_.voters;
  if (!m.blank || !is_blank() || !members().empty() || std::find(voters.begin(), voters.end(), m.from) == voters.end())
    return;
  founders_[m.from] = {m.from_disk, m.members};
  auto all = founders();
  if (all.voters.size() < voters.size() || !unheard_.empty() || heard_of_group_)
    return;
  for (auto& [node, f] : founders_)
    if (!(f.sees == all))
      return;
  found(all);
}

void raft_core::confirm_new_group() {
  if (!confirmed_ticks_)
    confirmed_ticks_ = config_.founding_ticks;
}

void raft_core::found_with_majority() {
  auto all = founders();
  if (!is_blank() || !members().empty() || heard_of_group_ || all.voters.size() <= config_.voters.size() / 2)
    return;
  for (auto node : config_.voters)
    if (!all.has(node))
      all = with_voter(std::move(all), {node, unknown_disk});
  found(all);
}

void raft_core::found(const membership& all) {
  founders_.clear();
  log_.assume(all);
  install_ = snapshot{{}, {}, all};
  reset_election_timer(patience());
  if (all.voters.front() == myself())
    election_timeout_ = 1; // somebody has to be the first
}

quorum_outlook raft_core::outlook() const {
  quorum_outlook seen;
  seen.has_members = !members().empty();
  seen.group_exists = config_.group_exists || heard_of_group_ || state_.current > term{};
  seen.is_confirmed = confirmed_ticks_.has_value();
  if (!seen.has_members)
    seen.voters = config_.voters;
  const auto& disks = votes() ? askers_ : answered_with_;
  for (const auto& v : members().voters) {
    seen.voters.push_back(v.node);
    auto found = disks.find(v.node);
    if (v.node == config_.self ? v.disk != config_.disk : found != disks.end() && found->second != v.disk)
      seen.wiped.push_back(v.node);
  }
  return seen;
}

} // namespace troupe::raft
