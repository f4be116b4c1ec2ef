// What a link's fetcher and the leader of a mirror partition on the same node say to each other.
#pragma once

#include "actors/interface/session_messages.hpp"
#include "runtime/mirror/local_log.hpp"

namespace troupe {

/// Errors: not_leader, fenced_leader_epoch, unknown_leader_epoch; no_space and not_enough_replicas, with which nothing
/// was appended. A leader that ends or restarts may not reply at all.
struct mirror_reply {
  topic_partition partition;
  std::uint64_t round = 0;
  errc code = errc::none;
  mirror::local_log log{};
};

using mirror_client = caf::typed_actor<caf::reacts_to<mirror_reply>>;

/// Replaces an earlier request that has no reply yet.
struct mirror_request {
  std::uint64_t round = 0;
  leader_epoch epoch;
  mirror::log_write write{};
  mirror_client reply_to{};
};

/// The interface of a partition that is on this node.
using mirror_target = caf::typed_actor<caf::reacts_to<mirror_request>>;

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::mirror_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::mirror_request)
