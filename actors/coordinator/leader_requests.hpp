// An actor's requests to the leaders of partitions. Each is completed exactly once: by its response, or with an error
// when it times out, the connection is lost or the leader changes.
#pragma once

#include "actors/interface/peer_messages.hpp"
#include "actors/supervision/supervisor.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/base/random.hpp"
#include "runtime/metadata/image.hpp"

#include <map>
#include <set>

namespace troupe {

/// `Response` has an errc named `code`.
template <class Response>
class leader_requests {
public:
  using completion = std::function<void(const Response&)>;

  explicit leader_requests(caf::scheduled_actor* self) : self_(self) {}

  /// Numbers start at random, so that a response to an earlier incarnation matches nothing.
  void start(node_id own, std::uint64_t seed, const clock_port& clock) {
    connected_.insert(own);
    last_ = random_source{seed + static_cast<std::uint64_t>(clock.monotonic_ns())}.next() / 2;
  }

  node_id leader_of(const topic_partition& partition) const {
    const auto* state = image_->find_partition(partition);
    return state ? state->leader : metadata::no_leader;
  }

  /// The number to send the request under. Nothing if it has failed already.
  std::optional<std::uint64_t> open(const topic_partition& partition, completion done) {
    auto leader = leader_of(partition);
    if (!connected_.contains(leader)) {
      done({.code = errc::not_leader});
      return std::nullopt;
    }
    in_flight_[++last_] = {partition, leader, std::move(done)};
    sweep_later();
    return last_;
  }

  void complete(std::uint64_t number, const Response& response) {
    if (auto request = in_flight_.extract(number))
      request.mapped().done(response);
  }

  void on(const peer_status& status) {
    if (status.connected && status.protocol >= peer_protocol::features)
      connected_.insert(status.node);
    else if (connected_.erase(status.node) > 0)
      fail_lost(0);
  }

  void on(metadata::image_ptr image) {
    image_ = std::move(image);
    fail_lost(0);
  }

private:
  /// A request times out after one to two of these.
  static constexpr std::chrono::milliseconds sweep_interval{4'000};

  struct open_request {
    topic_partition led; ///< it went to the leader of this partition
    node_id node;
    completion done;
  };

  /// Fails the requests up to number `overdue`, and those whose leader is gone.
  void fail_lost(std::uint64_t overdue) {
    std::erase_if(in_flight_, [&](auto& entry) {
      auto& request = entry.second;
      if (entry.first > overdue && connected_.contains(request.node) && leader_of(request.led) == request.node)
        return false;
      request.done({.code = errc::timed_out});
      return true;
    });
  }

  void sweep_later() {
    if (in_flight_.empty() || std::exchange(is_sweep_due_, true))
      return;
    supervision::run_after(self_, sweep_interval, [this, overdue = last_] {
      is_sweep_due_ = false;
      fail_lost(overdue);
      sweep_later();
    });
  }

  caf::scheduled_actor* self_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  std::set<node_id> connected_;
  std::map<std::uint64_t, open_request> in_flight_;
  std::uint64_t last_ = 0;
  bool is_sweep_due_ = false;
};

} // namespace troupe
