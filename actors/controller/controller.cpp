#include "actors/controller/controller.hpp"

#include "actors/controller/quorum_change.hpp"
#include "actors/controller/quorum_report.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/controller/balancer.hpp"

#include <algorithm>
#include <chrono>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// A snapshot replaces this much of the log, or as much as it takes itself: it bounds the time of a start. Each entry
/// has a block of its own, and most are small: 256 of them take 6 ms.
constexpr std::size_t snapshot_after_bytes = limits::mib;
/// How often it is seen whether preferred replicas may lead again.
constexpr auto election_interval = std::chrono::milliseconds{1'000};
/// At a time, so that no proposal grows without bound and other decisions get their turn.
constexpr std::size_t elections_max = 1'000;
/// How often the active controller measures its own delay, and looks again at connections and at brokers that it
/// spared.
constexpr std::int64_t pulse_interval_ms = 100;
/// Less is the ordinary jitter of timers.
constexpr std::int64_t stall_min_ms = 20;
/// A node with a bad entry needs this time between restarts to connect to its peers, and so to learn of a recovery.
constexpr std::int64_t halt_ms = 3'000;

} // namespace

void controller_state::start(controller_settings settings) {
  settings_ = std::move(settings);
  core_.emplace(settings_.config);
  self_->send(settings_.raft, raft_listener{self_});
}

void controller_state::decide(controller_request& request) {
  if (!told_) {
    early_.push_back(std::move(request));
    return;
  }
  if (!leading_) {
    self_->send(request.reply_to, controller_reply{request.tag, errc::not_leader, {}, {}});
    return;
  }
  if (std::holds_alternative<metadata::describe_quorum>(request.what)) {
    self_->spawn(quorum_report, settings_.raft, request.tag, std::move(request.reply_to),
                 settings_.clock->wall().value());
    return;
  }
  if (auto* change = std::get_if<metadata::change_quorum>(&request.what)) {
    self_->spawn(quorum_changer, settings_.raft, request.tag, std::move(request.reply_to), *change);
    return;
  }
  discount_stall();
  auto decision = core_->decide(request.what, now_ms());
  arm_watch();
  controller_reply reply{request.tag, errc::none, std::move(decision.answer), core_->image()->version()};
  if (decision.records.empty() && parked_.empty()) {
    self_->send(request.reply_to, std::move(reply));
    return;
  }
  // "It exists already" is true once that which makes it exist is committed.
  for (auto& line : decision.deletions)
    line += ", requested by " + (request.requester.empty() ? "this node" : printable(request.requester));
  parked_.push_back(
      {!decision.records.empty(), std::move(request.reply_to), std::move(reply), std::move(decision.deletions)});
  if (decision.records.empty())
    return;
  self_->send(settings_.raft, raft_proposal{metadata::encode(decision.records), turn_});
}

void controller_state::restore(const raft_snapshot& message) {
  applied_ = message.snapshot.at;
  auto image = metadata::metadata_image::empty();
  if (!message.snapshot.state.empty()) {
    auto read = metadata::decode_snapshot(message.snapshot.state.view());
    if (!read) {
      die(read.error());
      return;
    }
    image = *read;
  }
  snapshot_bytes_ = message.snapshot.state.size();
  core_->restore(image);
  if (!accept_levels())
    return;
  auto delta = std::make_shared<metadata::metadata_delta>();
  delta->everything = true;
  delta->to = image->version();
  self_->send(settings_.cache, metadata_update{image, std::move(delta)});
}

void controller_state::replay(const raft_committed& message) {
  core_->features().set_voters(message.voters);
  core_->network().set_voters(message.voters);
  for (auto& entry : message.entries)
    if (!failed_)
      replay(entry);
  if (!failed_)
    take_snapshot_if_due();
}

void controller_state::replay(const raft::entry& entry) {
  applied_ = entry.at;
  replayed_bytes_ += std::max(entry.payload.size(), limits::block_size_bytes);
  if (entry.payload.empty())
    return;
  auto records = metadata::decode(entry.payload.view());
  if (!records) {
    halt_at(entry, records.error());
    return;
  }
  auto before = core_->image();
  auto delta = core_->replay(*records, metadata::metadata_version{entry.at.index.value()});
  if (!delta) {
    halt_at(entry, delta.error());
    return;
  }
  if (delta->cluster && before->features() != core_->image()->features() && !accept_levels())
    return;
  if (leading_ && metadata::awaits_migration(*before) && !metadata::awaits_migration(*core_->image()))
    spdlog::info("controller: metadata.version was raised from {} to {}", static_cast<int>(before->level()),
                 static_cast<int>(core_->image()->level()));
  self_->send(settings_.cache,
              metadata_update{core_->image(), std::make_shared<metadata::metadata_delta>(std::move(*delta))});
  release_replies();
}

/// False, and the actor ends, if the log has finalized a level that this release does not support.
bool controller_state::accept_levels() {
  auto& levels = core_->image()->features();
  if (auto mismatch = metadata::feature_mismatch(settings_.config.self, metadata::supported_features(), levels)) {
    die({errc::wrong_format, std::move(*mismatch)});
    return false;
  }
  std::string text;
  for (auto& [feature, level] : levels)
    text += fmt::format("{}{} is {}", text.empty() ? "" : ", ", feature, level);
  if (!text.empty())
    spdlog::info("controller: {}", text);
  return true;
}

// While this node leads, entries come through in the order of its proposals, and nobody else's are among them.
void controller_state::release_replies() {
  if (!leading_ || parked_.empty())
    return;
  do {
    auto& front = parked_.front();
    for (const auto& line : front.deletions)
      spdlog::info("controller: deleted {}", line);
    front.reply.version = core_->image()->version();
    if (front.reply_to)
      self_->send(front.reply_to, std::move(front.reply));
    parked_.pop_front();
  } while (!parked_.empty() && !parked_.front().has_entry);
}

void controller_state::lead(const raft_leadership& message) {
  if (failed_)
    return;
  turn_ = message.turn;
  if (leading_ && !message.leading) {
    refuse_parked(errc::not_leader);
    core_->abandon();
    settings_.balancing->resign();
    settings_.monitor->resign();
  }
  if (!std::exchange(leading_, message.leading) && leading_) {
    propose_unasked(core_->lead(now_ms()));
    pulse_due_ms_ = now_ms() + pulse_interval_ms;
    for (auto& [node, incarnation] : ended_)
      core_->report_dead(node, incarnation); // who died with the leader of before need not fall silent first
    for (auto& [node, since_ms] : silent_since_ms_)
      core_->report_silent(node, since_ms);
    decide_what_is_due();
    arm_watch();
    arm_election();
  }
  told_ = true;
  for (auto& request : std::exchange(early_, {}))
    decide(request);
}

void controller_state::refuse_parked(errc why) {
  for (auto& parked : std::exchange(parked_, {})) {
    for (const auto& line : parked.deletions)
      spdlog::warn("controller: the next leader of the quorum may still delete {}", line);
    parked.reply.code = why;
    if (parked.reply_to)
      self_->send(parked.reply_to, std::move(parked.reply));
  }
}

void controller_state::take_snapshot_if_due() {
  if (replayed_bytes_ < std::max(snapshot_after_bytes, snapshot_bytes_))
    return;
  auto state = metadata::encode_snapshot(*core_->image());
  replayed_bytes_ = 0;
  snapshot_bytes_ = state.size();
  self_->send(settings_.raft, snapshot_taken{applied_, std::move(state)});
}

// --- brokers that fall silent, leaders that are better placed ---

void controller_state::on_process_ended(const process_ended& message) {
  auto& ended = ended_[message.node];
  ended.reset();
  if (message.incarnation)
    ended = metadata::broker_incarnation{*message.incarnation};
  core_->report_dead(message.node, ended);
  decide_what_is_due();
}

/// Who fell silent with the leader of before: its time began then, not when this node began to lead.
void controller_state::on_heard(const node_heard& message) {
  core_->network().set_connected(message.node, message.connected);
  if (message.connected) {
    core_->features().connected(message.node, message.features);
    silent_since_ms_.erase(message.node);
    // Whoever is there now may be registered before this node leads, or was only out of reach for a moment.
    auto ended = ended_.find(message.node);
    if (ended != ended_.end() && (!ended->second || ended->second->value() == message.incarnation))
      ended_.erase(ended);
    return;
  }
  core_->features().disconnected(message.node);
  auto since_ms = now_ms() - message.silent_ms;
  silent_since_ms_[message.node] = since_ms;
  if (!leading_)
    return;
  core_->report_silent(message.node, since_ms);
  decide_what_is_due();
  arm_watch();
}

void controller_state::on_watch_due() {
  decide_what_is_due();
  if (leading_ && now_ms() >= pulse_due_ms_) {
    check_network();
    pulse_due_ms_ = now_ms() + pulse_interval_ms;
  }
  arm_watch();
}

/// Heartbeats may be waiting in the mailbox or in a socket, or their senders stood still together with this process.
void controller_state::discount_stall() {
  auto now = now_ms();
  auto stall_ms = now - std::max(pulse_due_ms_, discounted_ms_);
  if (!settings_.watches_brokers || stall_ms < stall_min_ms)
    return;
  discounted_ms_ = now;
  core_->report_stall(stall_ms, now);
  settings_.monitor->count_stall(stall_ms);
}

void controller_state::decide_what_is_due() {
  if (!leading_ || !settings_.watches_brokers)
    return;
  discount_stall();
  judged_ms_ = now_ms();
  settings_.monitor->update(*core_, settings_.config.session_timeout_ms, judged_ms_);
  for (auto& command : core_->due(judged_ms_))
    decide_unasked(command);
}

void controller_state::check_network() {
  for (auto& report : core_->network_faults_due(now_ms())) {
    const auto* known = core_->image()->find_broker(report.node);
    if (report.recovered)
      spdlog::info("controller: the links of broker {} are up again", report.node.value());
    else if (known && known->sickness != report.what)
      spdlog::warn("controller: broker {} steps aside: {}", report.node.value(), metadata::sickness_text(report.what));
    decide_unasked(report);
  }
  if (auto voter = core_->network().successor_due(*core_->image(), now_ms())) {
    spdlog::warn("controller: node {} reaches more brokers than this node: transferring quorum leadership",
                 voter->value());
    self_->send(settings_.raft, hand_over_quorum{*voter});
  }
}

void controller_state::decide_unasked(const metadata::command& what) {
  propose_unasked(core_->decide(what, now_ms()).records);
}

void controller_state::propose_unasked(const std::vector<metadata::record>& records) {
  if (!records.empty()) {
    parked_.push_back({true, controller_client{}, {}});
    self_->send(settings_.raft, raft_proposal{metadata::encode(records), turn_});
  }
}

void controller_state::balance() {
  auto decided = core_->balance(now_ms());
  for (const auto& line : decided.news)
    spdlog::info("controller: {}", line);
  propose_unasked(decided.records);
  settings_.balancing->update(core_->moves(now_ms()), *core_->image(), decided.records);
}

void controller_state::arm_watch() {
  if (!leading_ || !settings_.watches_brokers)
    return;
  watch_timer_.set(pulse_due_ms_);
  if (auto due_ms = core_->next_due_ms(); due_ms > judged_ms_)
    watch_timer_.set(due_ms);
}

void controller_state::arm_election() {
  if (settings_.watches_brokers && !std::exchange(election_armed_, true))
    self_->delayed_send(self_, election_interval, leader_election_due{});
}

void controller_state::on_election_due() {
  election_armed_ = false;
  if (!leading_)
    return;
  auto due = core_->elections_due(now_ms());
  if (due.size() > elections_max)
    due.resize(elections_max);
  if (!due.empty())
    decide_unasked(metadata::elect_leaders{metadata::election_kind::preferred, std::move(due)});
  if (auto growth = core_->growth_due(); !growth.partitions.empty()) {
    growth.partitions.resize(std::min(growth.partitions.size(), elections_max));
    spdlog::info("controller: adding replicas to {} partitions of internal topics", growth.partitions.size());
    decide_unasked(metadata::move_replicas{std::move(growth), metadata::move_cause::internal_topic});
  }
  replace_voters();
  balance();
  arm_election();
}

void controller_state::replace_voters() {
  const auto& image = *core_->image();
  auto options = metadata::balancer_options::of(settings_.config.defaults.node(), image);
  if (!options.auto_balance)
    return;
  raft::replacement_policy policy{options.broker_replace_after_ms / raft_tick_ms};
  image.for_each_broker([&policy](const metadata::broker& one) {
    policy.racks[one.node] = one.rack.value_or("");
    if (one.fenced || one.shutting_down || one.drained || one.is_sick())
      policy.unfit.insert(one.node);
  });
  self_->send(settings_.raft, replace_lost_voters{std::move(policy)});
}

void controller_state::halt_at(const raft::entry& entry, const error& why) {
  if (why == errc::wrong_format) // a newer release can apply it
    return die(why);
  spdlog::critical("controller: the metadata log cannot be applied: entry {}: {}; if every controller reports this, "
                   "stop all nodes and run `troupe recover FILE --name NODE --drop-bad-entry` on one of them",
                   entry.at.index.value(), why.message());
  lead(raft_leadership{false});
  failed_ = true;
  if (settings_.watches_brokers)
    halt_timer_.set(now_ms() + halt_ms);
  else
    self_->quit(caf::exit_reason::unhandled_exception);
}

void controller_state::die(const error& why) {
  spdlog::critical("controller: the metadata log cannot be applied: {}", why.message());
  failed_ = true;
  self_->quit(caf::exit_reason::unhandled_exception);
}

controller_internal::behavior_type controller(controller_internal::stateful_pointer<controller_state> self,
                                              controller_settings settings) {
  auto* state = &self->state;
  state->start(std::move(settings));
  return {
      [state](controller_request& m) { state->decide(m); },
      [state](const raft_snapshot& m) { state->restore(m); },
      [state](const raft_committed& m) { state->replay(m); },
      [state](const raft_leadership& m) { state->lead(m); },
      [state](const process_ended& m) { state->on_process_ended(m); },
      [state](const node_heard& m) { state->on_heard(m); },
      [state](leader_election_due) { state->on_election_due(); },
  };
}

} // namespace troupe
