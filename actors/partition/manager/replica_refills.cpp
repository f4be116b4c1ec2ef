// A refill takes the steps of a replica in a failed directory, with the same reports to the controller:
//
//   offline -> no longer eligible, once another replica leads -> the log is set aside and emptied -> online
//
// Without a refill in progress, an offline replica in a healthy directory is reported online. So a refill that fails,
// or a restart before the log is emptied, leaves the replica as it was.
#include "actors/partition/manager/replica_directories.hpp"
#include "runtime/directories/replica_refill.hpp"
#include "runtime/metadata/node_list.hpp"

namespace troupe {

namespace {

constexpr std::int64_t refill_timeout_ms = 30'000;

} // namespace

std::string replica_directories::obstacle_to_refill(const topic_partition& name,
                                                    const metadata::partition& state) const {
  if (!metadata::contains(state.replicas, node_))
    return "that broker has no replica of it";
  if (moves_.contains(name) || verdict_on(name) != verdict::run)
    return "the replica is offline, or is moving to another data directory";
  if (state.leader == metadata::no_leader || state.isr == std::vector{node_})
    return "no other replica is in sync";
  return {};
}

bool replica_directories::review_refill(const topic_partition& name, const metadata::partition* state) {
  const auto refill = board().refill_of(name);
  if (!refill)
    return false;
  const auto now_ns = clock_->monotonic_ns();
  refill->deadline_ns = refill->deadline_ns.value_or(now_ns + refill_timeout_ms * ns_per_ms);
  if (auto obstacle = state ? obstacle_to_refill(name, *state) : "the topic was deleted"; !obstacle.empty())
    refill->finish(fail(errc::invalid_request, std::move(obstacle)));
  else if (now_ns >= *refill->deadline_ns)
    refill->finish(fail(errc::timed_out, "the controller or the disk did not respond in time"));
  else if (!metadata::contains(state->offline, node_))
    report(name, metadata::replica_state::offline);
  else if (metadata::contains(state->isr, node_) || metadata::contains(state->elr, node_))
    report(name, metadata::replica_state::lost);
  else if (const auto child = calls_.child(name); child && *child)
    self_->send(*child, refill_order{state->leader_epoch, refill});
  due_.insert(name);
  return !refill->outcome();
}

} // namespace troupe
