// The reads that wait for an instance's committed state. Part of the instance's state.
//
// An entry is read between two steps, when nothing is uncommitted. The answer is held back until the group's
// coordinator has confirmed that this node still owns the instance, so a fenced one never answers. A reply to an ask
// cannot change once it is committed, and needs no confirmation.
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/placement/report.hpp"

#include <troupe/cluster_access.hpp>
#include <troupe/group_types.hpp>

namespace troupe::worker {

class call_state;
class progress_tracker;

/// A read on its way to an instance. If it is destroyed without an answer, the caller is told to try again.
class pending_read {
public:
  pending_read(wire::read_actor_request asked, worker_board::read_callback done)
      : request(std::move(asked)), done_(std::move(done)) {}
  pending_read(const pending_read&) = delete;
  pending_read& operator=(const pending_read&) = delete;
  ~pending_read() { retry("the instance has stopped or moved"); }

  void answer(wire::read_actor_response response) {
    if (done_)
      std::exchange(done_, {})(std::move(response));
  }
  void retry(std::string why) { answer(refuse_read(wire::error_code::not_leader_or_follower, std::move(why))); }

  const wire::read_actor_request request;

private:
  worker_board::read_callback done_;
};

/// To a worker, a placed actor or an instance.
struct state_read {
  std::shared_ptr<pending_read> read;
};

class instance_reads {
public:
  /// Both references outlive it.
  instance_reads(caf::event_based_actor* self, const cluster_access& cluster, const client::group_identity& identity)
      : self_(self), cluster_(cluster), identity_(identity), timer_(self, [this] { expire(); }) {}

  /// serve() must follow.
  void add(std::shared_ptr<pending_read> read);
  /// A reply that is being committed.
  void note_reply(std::string_view id);
  /// Call it whenever the stores hold only committed state.
  void serve(call_state& state, progress_tracker& progress);

private:
  struct waiting_read {
    std::shared_ptr<pending_read> read;
    std::int64_t deadline_ms = 0;
    std::vector<std::string_view> unanswered{}; ///< sorted ids that had no reply; empty: look them up
  };
  using answers = std::vector<std::pair<std::shared_ptr<pending_read>, wire::read_actor_response>>;

  void expire();
  void confirm_ownership();
  void on_confirmation(const result<std::int16_t>& code);

  caf::event_based_actor* self_;
  const cluster_access& cluster_;
  const client::group_identity& identity_;
  deadline_timer timer_;
  std::vector<waiting_read> waiting_;
  answers unconfirmed_;
  answers confirming_; ///< were read before the requests that are in flight
  int confirmations_missing_ = 0;
  std::string refusal_;
};

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::state_read)
