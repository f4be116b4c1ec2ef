#include "actors/share/share_router.hpp"

#include "runtime/coordinator/shard.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/share/delivery_window.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

using call_kind = share::peer_message::kind;

/// In place of a node id, it marks the requests of resume_dead_letters().
constexpr std::uint32_t scan_tag = UINT32_MAX;

share_router::share_router(caf::event_based_actor* self, const share_manager_settings& settings)
    : self_(self), settings_(settings), requests_(self, settings.self) {
  caf::anon_send(settings.gate, peer_subscription{peer_service::share, caf::actor_cast<peer_client>(self)});
}

void share_router::set_view(view_ptr view) {
  view_ = std::move(view);
  requests_.on(view_->image);
}

void share_router::on(routed_call& call) {
  auto done = [to = caf::actor_cast<caf::actor>(self_->current_sender()),
               kind = call.message.what](share::peer_message response) {
    response.what = kind;
    caf::anon_send(to, routed_call{std::move(response)});
  };
  ask(std::move(call), done);
}

void share_router::on(const log_end_request& request) {
  ask({{call_kind::find_log_end, request.partition}}, [request](const share::peer_message& response) {
    caf::anon_send(request.reply_to, list_offset_reply{request.tag, response.code, response.state.start});
  });
}

std::optional<topic_partition> share_router::coordinator_log(const std::string& group) const {
  const auto* log = view_->image->find_topic(metadata::offsets_topic_name);
  if (!log)
    return std::nullopt;
  auto count = static_cast<std::int32_t>(log->partitions.size());
  return topic_partition{log->id, partition_id{coordinator::partition_of(group, count)}};
}

void share_router::ask(routed_call call, requests::completion done) {
  auto led =
      call.message.what == call_kind::update_state ? coordinator_log(call.message.group) : call.message.partition;
  if (!led)
    return done({.code = errc::group_not_found});
  if (auto number = requests_.open(*led, std::move(done))) {
    call.message.number = *number;
    send(requests_.leader_of(*led), std::move(call));
  }
}

void share_router::resume_dead_letters() {
  scanned_groups_.clear();
  view_->image->group_configs().for_each([this](const std::string& group, const metadata::config_overrides& configs) {
    auto log = coordinator_log(group);
    const auto may_have_letters =
        configs.contains(metadata::dead_letter_topic_config) || configs.contains(metadata::share_defaults_config);
    if (!may_have_letters || !log || requests_.leader_of(*log) != settings_.self)
      return;
    scanned_groups_[++scans_] = group;
    caf::anon_send(settings_.groups, group_request{{scans_, scan_tag},
                                                   group,
                                                   coordinator::describe_share_offsets{},
                                                   caf::actor_cast<group_client>(self_)});
  });
}

void share_router::resume(const std::string& group, const coordinator::share_states_reply& stored) {
  for (const auto& [partition, state] : stored.states)
    if (auto leader = requests_.leader_of(partition); leader != metadata::no_leader && share::has_dead_records(state))
      send(leader, {{call_kind::resume, partition, group}});
}

void share_router::send(node_id to, routed_call call) {
  if (to == settings_.self)
    return receive(to, std::move(call));
  peer_send message{to, peer_service::share, share::encode(call.message), {}};
  if (!call.batch.empty())
    message.body.push_back(std::move(call.batch));
  caf::anon_send(settings_.gate, std::move(message));
}

void share_router::on(const peer_received& received) {
  if (auto message = share::decode_peer_message(received.head.view()))
    receive(received.from, {std::move(*message), bytes::copy_of(received.body.view())}); // the partition writes into it
  else
    spdlog::warn("share_manager: invalid message from node {}: {}", received.from.value(), message.error().message());
}

/// The tag holds the request's number and its node, so serving it needs no state.
void share_router::receive(node_id from, routed_call call) {
  auto& message = call.message;
  const request_tag tag{message.number, static_cast<std::uint32_t>(from.value())};
  const auto* log = view_->find(message.partition.topic, message.partition.partition.value());
  auto client = caf::actor_cast<partition_client>(self_);
  if (message.what == call_kind::response)
    requests_.complete(from, message.number, message);
  else if (message.what == call_kind::update_state)
    caf::anon_send(settings_.groups,
                   group_request{tag, std::move(message.group),
                                 coordinator::update_share_state{message.partition, std::move(message.state)},
                                 caf::actor_cast<group_client>(self_)});
  else if (message.what == call_kind::resume)
    self_->send(self_,
                share_request{{std::move(message.group), message.partition}, {.member = {}, .resumes = true}, nullptr});
  else if (!log)
    respond(tag, errc::not_leader);
  else if (message.what == call_kind::append)
    caf::anon_send(*log, append_request{tag, std::move(call.batch), -1, true, client});
  else
    caf::anon_send(*log, list_offset_request{tag, list_offset::latest, no_leader_epoch, client});
}

void share_router::on(const group_reply& reply) {
  const auto* found = std::get_if<coordinator::share_states_reply>(&reply.what);
  if (reply.tag.part == scan_tag) {
    if (auto group = scanned_groups_.extract(reply.tag.request); group && found)
      resume(group.mapped(), *found);
    return;
  }
  respond(reply.tag, reply.code,
          found && !found->states.empty() ? found->states.front().second : coordinator::share_state{});
}

void share_router::respond(request_tag tag, errc code, coordinator::share_state state) {
  send(node_id{static_cast<std::int32_t>(tag.part)},
       {{.state = std::move(state), .code = code, .number = tag.request}});
}

} // namespace troupe
