// Peer calls to the leaders of partitions, with the error codes that a partition's clients expect.
#pragma once

#include "actors/interface/peer_call.hpp"
#include "runtime/metadata/image.hpp"

namespace troupe {

/// `Response` has an errc named `code`: not_leader if the request was not sent, timed_out if it has no response in
/// time, the connection is lost or the leader changes.
template <class Response>
class leader_requests {
public:
  using completion = std::function<void(const Response&)>;

  leader_requests(caf::scheduled_actor* self, node_id own) : calls_(self, own, std::chrono::seconds{4}) {}

  node_id leader_of(const topic_partition& partition) const {
    const auto* state = image_->find_partition(partition);
    return state ? state->leader : metadata::no_leader;
  }

  /// The id to send the request with. Nothing if it has failed already.
  std::optional<std::uint64_t> open(const topic_partition& partition, completion done) {
    auto leader = leader_of(partition);
    auto id = calls_.open(
        {leader, [done](result<Response> response) { done(response ? *response : Response{.code = errc::timed_out}); },
         [this, partition, leader] { return leader_of(partition) != leader; }});
    if (id)
      return *id;
    done({.code = errc::not_leader});
    return std::nullopt;
  }

  void complete(node_id from, std::uint64_t id, Response response) { calls_.complete(from, id, std::move(response)); }
  void on(const peer_status& status) { calls_.on(status); }

  void on(metadata::image_ptr image) {
    image_ = std::move(image);
    calls_.fail_obsolete();
  }

private:
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  peer_calls<Response> calls_;
};

} // namespace troupe
