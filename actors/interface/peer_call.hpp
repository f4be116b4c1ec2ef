// Requests from an actor to other nodes. Each call gets an id and is completed exactly once: by its response, or with
// an error when its deadline passes or its peer is lost. The actor encodes and sends the messages itself, because each
// service has its own format.
#pragma once

#include "actors/interface/connected_peers.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/base/random.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <vector>

namespace troupe {

template <class Response>
struct peer_call {
  node_id to; ///< may be the own node, which is always reachable
  /// Runs in the actor, and may open further calls. After an error, the request may or may not have been carried out.
  /// Errors: timed_out; io_error if the connection is lost; not_leader if the call is obsolete.
  std::function<void(result<Response>)> done;
  /// Optional: whether the node is no longer the one to ask. See fail_obsolete().
  std::function<bool()> is_obsolete = {};
};

/// A member of the actor's state. Calls in flight are dropped with it.
template <class Response>
class peer_calls {
public:
  static constexpr std::size_t in_flight_max = 250'000;

  /// Ids start at a number that differs between incarnations, so that a response to an earlier one matches nothing.
  peer_calls(caf::scheduled_actor* self, node_id own, std::chrono::milliseconds timeout)
      : own_(own), timeout_ms_(timeout.count()), timer_(self, [this] { expire(); }) {
    auto started = static_cast<std::uint64_t>(self->clock().now().time_since_epoch().count());
    last_id_ = random_source{random_source{started}.next() + self->id()}.next() / 2;
  }
  peer_calls(const peer_calls&) = delete;
  peer_calls& operator=(const peer_calls&) = delete;

  /// The id to send the request with. After an error nothing must be sent, and `done` is not called. Errors: io_error
  /// if the node is not connected, busy.
  result<std::uint64_t> open(peer_call<Response> call) {
    if (call.to != own_ && !peers_.contains(call.to))
      return fail(errc::io_error, "it is not connected to this node");
    if (in_flight_.size() >= in_flight_max)
      return fail(errc::busy, "too many requests to other nodes are in flight");
    in_flight_.emplace(++last_id_, open_call{std::move(call), timer_.now_ms() + timeout_ms_});
    timer_.set(in_flight_.begin()->second.deadline_ms);
    return last_id_;
  }

  /// Ignores a response that is late, repeated or from another node than the call went to.
  void complete(node_id from, std::uint64_t id, Response response) {
    if (auto found = in_flight_.find(id); found != in_flight_.end() && found->second.call.to == from)
      finish(id, std::move(response));
  }

  void on(const peer_status& status) {
    if (peers_.update(status))
      fail_if([&](const auto& call) { return call.to == status.node; }, errc::io_error, "the connection was lost");
  }

  /// Call it when something has changed that `is_obsolete` depends on.
  void fail_obsolete() {
    fail_if([](const auto& call) { return call.is_obsolete && call.is_obsolete(); }, errc::not_leader,
            "it no longer serves the request");
  }

  const connected_peers& peers() const { return peers_; }

private:
  struct open_call {
    peer_call<Response> call;
    std::int64_t deadline_ms;
  };

  void finish(std::uint64_t id, result<Response> outcome) {
    if (auto found = in_flight_.extract(id))
      found.mapped().call.done(std::move(outcome));
  }

  void fail_if(auto matches, errc code, const char* why) {
    std::vector<std::uint64_t> ids;
    for (const auto& [id, one] : in_flight_)
      if (matches(one.call))
        ids.push_back(id);
    for (auto id : ids)
      finish(id, fail(code, why));
  }

  void expire() {
    while (!in_flight_.empty() && in_flight_.begin()->second.deadline_ms <= timer_.now_ms())
      finish(in_flight_.begin()->first, fail(errc::timed_out, "it did not respond in time"));
    if (!in_flight_.empty())
      timer_.set(in_flight_.begin()->second.deadline_ms);
  }

  node_id own_;
  std::int64_t timeout_ms_;
  deadline_timer timer_;
  connected_peers peers_;
  std::map<std::uint64_t, open_call> in_flight_; ///< by id, and so by deadline
  std::uint64_t last_id_ = 0;
};

} // namespace troupe
