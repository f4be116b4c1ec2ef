// The part of the share manager that carries requests to a group's coordinator or a partition's leader, on this broker
// or another one. It never retries.
#pragma once

#include "actors/coordinator/leader_requests.hpp"
#include "actors/interface/share_messages.hpp"
#include "actors/share/share_manager.hpp"
#include "runtime/share/peer_messages.hpp"

namespace troupe {

/// The sender always gets one back, with the same kind and the response's code and state.
struct routed_call {
  share::peer_message message;
  bytes batch = {};
};

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::routed_call)

namespace troupe {

class share_router {
public:
  /// `settings` outlives it.
  share_router(caf::event_based_actor* self, const share_manager_settings& settings);
  void set_view(view_ptr view);
  /// Wakes the share-partitions that have dead letters to copy, for the groups that this broker coordinates. After a
  /// restart or a leader change, they would otherwise wait for the next fetch.
  void resume_dead_letters();

  /// `own`, followed by the router's handlers.
  template <class... Handlers>
  caf::behavior behavior(Handlers... own) {
    return {std::move(own)...,
            [this](routed_call& m) { on(m); },
            [this](const group_reply& m) { on(m); },
            [this](const peer_received& m) { on(m); },
            [this](const log_end_request& m) { on(m); },
            [this](const append_reply& m) { respond(m.tag, m.code); },
            [this](const list_offset_reply& m) { respond(m.tag, m.code, {.start = m.found}); },
            [this](const peer_status& m) { requests_.on(m); }};
  }

private:
  using requests = leader_requests<share::peer_message>;

  void on(routed_call& call);
  void on(const log_end_request& request);
  void on(const group_reply& reply);
  void on(const peer_received& received);
  std::optional<topic_partition> coordinator_log(const std::string& group) const;
  void ask(routed_call call, requests::completion done);
  void resume(const std::string& group, const coordinator::share_states_reply& stored);
  void send(node_id to, routed_call call);
  void receive(node_id from, routed_call call);
  void respond(request_tag tag, errc code, coordinator::share_state state = {});

  caf::event_based_actor* self_;
  const share_manager_settings& settings_;
  view_ptr view_ = std::make_shared<broker_view>();
  requests requests_;
  std::map<std::uint64_t, std::string> scanned_groups_; ///< by request number
  std::uint64_t scans_ = 0;
};

} // namespace troupe
