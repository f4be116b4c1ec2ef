#include "actors/controller/controller_access.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/metadata/archive/commands_archive.hpp"

#include <algorithm>
#include <chrono>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// Between two tries while nobody is known to lead, or the one that does is not ready yet: at first, as a new leader is
/// ready once its first entry is committed, and at the most.
constexpr auto first_wait = std::chrono::milliseconds{2};
constexpr auto longest_wait = std::chrono::milliseconds{10};
/// Of this node's actors, and of all other nodes together.
constexpr std::size_t questions_max = 10'000;

/// Without an answer for so long, a leader_search asks another node.
constexpr std::int64_t search_patience_ns = 700 * ns_per_ms;

/// The part in the tag of a request that the local controller serves for another node.
constexpr std::uint32_t foreign_part = 1;
/// The part in the tag of this actor's own report_connections.
constexpr std::uint32_t connections_part = 2;

/// Who is asked the second time refuses a change of the voters that is done: and a leader that is removed hands over
/// before its answer arrives.
bool is_asked_once(const metadata::command& what) { return std::holds_alternative<metadata::change_quorum>(what); }

} // namespace

void controller_access_state::start(controller_access_settings settings) {
  settings_ = std::move(settings);
  wait_ = first_wait;
  calls_.emplace(self_, settings_.self, std::chrono::milliseconds{settings_.deadline_ms});
  if (settings_.gate)
    self_->send(settings_.gate, peer_subscription{peer_service::controller, self_});
  else
    leader_ = settings_.self;
}

// --- this node's questions ---

void controller_access_state::ask(controller_request& request) {
  if (questions_.size() >= questions_max) {
    self_->send(request.reply_to, controller_reply{request.tag, errc::busy, {}, {}});
    return;
  }
  auto give_up_ns = settings_.clock->monotonic_ns() + settings_.deadline_ms * ns_per_ms;
  auto id = next_id_++;
  auto& question = questions_[id];
  question.request = std::move(request);
  question.give_up_ns = give_up_ns;
  dispatch(id, question);
  arm();
}

void controller_access_state::dispatch(std::uint64_t id, question& of) {
  of.asked = raft::no_node;
  if (leader_ == raft::no_node)
    return;
  auto call = calls_->open(
      {leader_, [this, id, node = leader_](result<controller_reply> reply) { on_answer(node, id, std::move(reply)); }});
  if (!call)
    return;
  of.asked = leader_;
  auto message = metadata::encode(metadata::command_message{*call, of.request.what, of.request.requester});
  if (!message) // what it leads to would not fit through the quorum either
    calls_->complete(leader_, *call, {{}, errc::too_large, {}, {}});
  else if (leader_ == settings_.self)
    self_->send(settings_.local, controller_request{{*call, 0}, of.request.what, self_, of.request.requester});
  else
    self_->send(settings_.gate, peer_send{leader_, peer_service::controller, std::move(*message), {}});
}

void controller_access_state::answer(std::uint64_t id, controller_reply reply) {
  auto found = questions_.find(id);
  if (found == questions_.end())
    return; // given up
  reply.tag = found->second.request.tag;
  self_->send(found->second.request.reply_to, std::move(reply));
  questions_.erase(found);
}

void controller_access_state::on_reply(controller_reply& reply) {
  auto id = reply.tag.request;
  if (reply.tag.part == connections_part) {
    connections_in_flight_ = false;
    connections_changed_ |= reply.code == errc::timed_out;
    report_connections();
  } else if (reply.tag.part != foreign_part) {
    calls_->complete(settings_.self, id, std::move(reply));
  } else if (auto foreign = foreign_.extract(id)) {
    answer_peer(foreign.mapped(), reply);
  }
}

// Who does not lead any more, or not yet, has done nothing: the question waits for the next try, as it does when
// the connection is lost.
void controller_access_state::on_answer(node_id from, std::uint64_t id, result<controller_reply> reply) {
  auto found = questions_.find(id);
  if (found == questions_.end())
    return;
  if (reply && reply->code != errc::not_leader) {
    progress_ns_ = settings_.clock->monotonic_ns();
    answer(id, std::move(*reply));
  } else if (found->second.asked == from) {
    found->second.asked = raft::no_node;
  }
}

void controller_access_state::on_leader(const quorum_leader& message) {
  if (!settings_.gate)
    return;
  raft_leader_ = message.leader;
  if (std::exchange(term_, message.term) != message.term)
    leader_ = raft::no_node; // the same node in a new term needs the connections again
  turn_to(raft_leader_);
}

void controller_access_state::search(leader_search message) {
  is_searching_ = message.is_active;
  if (!is_searching_)
    return turn_to(raft_leader_);
  auto peers = calls_->peers().nodes();
  if (questions_.empty() || peers.empty())
    return;
  auto asked_ns = questions_.begin()->second.give_up_ns - settings_.deadline_ms * ns_per_ms;
  if (settings_.clock->monotonic_ns() - std::max(asked_ns, progress_ns_) < search_patience_ns)
    return;
  auto next = std::ranges::upper_bound(peers, leader_);
  turn_to(next == peers.end() ? peers.front() : *next);
}

void controller_access_state::turn_to(node_id leader) {
  if (leader == leader_)
    return;
  leader_ = leader;
  progress_ns_ = settings_.clock->monotonic_ns();
  connections_changed_ = true;
  report_connections();
  for (auto next = questions_.begin(); next != questions_.end();) {
    auto& [id, question] = *next++;
    auto waits = question.asked != raft::no_node && is_asked_once(question.request.what);
    if (question.asked != leader_ && leader_ != raft::no_node && !waits)
      dispatch(id, question);
  }
  wait_ = first_wait;
  armed_ = false;
  arm();
}

void controller_access_state::arm() {
  if (!questions_.empty() && !std::exchange(armed_, true))
    self_->delayed_send(self_, wait_, look_at_questions{++alarm_});
}

void controller_access_state::look_again(look_at_questions message) {
  if (message.alarm != alarm_)
    return;
  armed_ = false;
  wait_ = next_backoff(wait_, first_wait, longest_wait);
  auto now_ns = settings_.clock->monotonic_ns();
  while (!questions_.empty() && questions_.begin()->second.give_up_ns <= now_ns)
    answer(questions_.begin()->first, {{}, errc::timed_out, {}, {}});
  for (auto next = questions_.begin(); next != questions_.end();)
    if (auto& [id, question] = *next++; question.asked == raft::no_node)
      dispatch(id, question);
  arm();
}

// --- the other nodes ---

/// One report is in flight at a time, so that none overtakes another. The active controller knows its own connections.
void controller_access_state::report_connections() {
  if (!settings_.reports_links || !connections_changed_ || connections_in_flight_ || !calls_->peers().contains(leader_))
    return;
  connections_changed_ = false;
  connections_in_flight_ = true;
  controller_request request{
      {0, connections_part}, metadata::report_connections{settings_.self, calls_->peers().nodes()}, self_};
  ask(request);
}

void controller_access_state::on_peer(const peer_received& message) {
  auto read = metadata::decode_controller_message(message.head.view());
  if (!read)
    spdlog::error("controller_access: cannot decode a message from node {}: {}", message.from.value(),
                  read.error().message());
  else if (auto* command = std::get_if<metadata::command_message>(&*read))
    on_question(message, command->correlation, {{}, std::move(command->what), self_, std::move(command->requester)});
  else if (auto* reply = std::get_if<metadata::reply_message>(&*read)) {
    calls_->complete(message.from, reply->correlation, {{}, reply->code, std::move(reply->what), reply->version});
    if (is_searching_ && reply->code == errc::not_leader && message.from == leader_ && reply->leader != raft::no_node)
      turn_to(reply->leader);
  }
}

void controller_access_state::on_question(const peer_received& message, std::uint64_t correlation,
                                          controller_request request) {
  foreign_question from{message.from, correlation};
  if (raft_leader_ != settings_.self || foreign_.size() >= questions_max) {
    answer_peer(from, {{}, raft_leader_ == settings_.self ? errc::busy : errc::not_leader, {}, {}});
    return;
  }
  auto id = next_id_++;
  foreign_[id] = from;
  request.tag = {id, foreign_part};
  if (request.requester.empty())
    request.requester = "a client of node " + std::to_string(message.from.value());
  self_->send(settings_.local, std::move(request));
}

void controller_access_state::answer_peer(const foreign_question& to, const controller_reply& reply) {
  auto message =
      metadata::encode(metadata::reply_message{to.correlation, reply.code, raft_leader_, reply.version, reply.what});
  if (!message)
    message =
        metadata::encode(metadata::reply_message{to.correlation, errc::too_large, raft_leader_, reply.version, {}});
  self_->send(settings_.gate, peer_send{to.from, peer_service::controller, std::move(*message), {}});
}

// Answers that were under way from there do not come any more.
void controller_access_state::on_peer_status(const peer_status& status) {
  connections_changed_ |= status.connected || calls_->peers().contains(status.node);
  calls_->on(status);
  report_connections();
  if (status.connected) {
    self_->send(settings_.local, node_heard{status.node, true, 0, status.incarnation.value(), status.features});
    return;
  }
  if (status.silent_ms >= 0)
    self_->send(settings_.local, node_heard{status.node, false, status.silent_ms});
  // Where nobody listens any more, the process that did is dead: its broker need not miss heartbeats first.
  if (status.refused) {
    auto known = calls_->peers().last_incarnation(status.node);
    self_->send(settings_.local, process_ended{status.node, known ? known->value() : std::optional<std::uint64_t>{}});
  }
  std::erase_if(foreign_, [&](auto& entry) { return entry.second.from == status.node; });
}

controller_access_actor::behavior_type
controller_access(controller_access_actor::stateful_pointer<controller_access_state> self,
                  controller_access_settings settings) {
  auto* state = &self->state;
  state->start(std::move(settings));
  return {
      [state](controller_request& m) { state->ask(m); },
      [state](controller_reply& m) { state->on_reply(m); },
      [state](const quorum_leader& m) { state->on_leader(m); },
      [state](const peer_received& m) { state->on_peer(m); },
      [state](const peer_status& m) { state->on_peer_status(m); },
      [state](leader_search m) { state->search(m); },
      [state](look_at_questions m) { state->look_again(m); },
  };
}

} // namespace troupe
