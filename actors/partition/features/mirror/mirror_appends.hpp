// The write path of one leadership of a mirror partition: appends the batches that the link's fetcher has prepared,
// without a producer's checks, and holds the reply until the high watermark is where the fetcher wants it.
#pragma once

#include "actors/partition/log/local_replica.hpp"
#include "runtime/replication/leader_core.hpp"

namespace troupe {

/// Replies to a client's append. A coordinator's marker succeeds without effect: its transaction ended with a failback.
void refuse_on_mirror(const partition_context& context, const append_request& request);

class mirror_appends {
public:
  mirror_appends(const partition_context& context, local_replica& replica, replication::leader_core& core)
      : context_(context), replica_(replica), core_(core) {}

  /// Returns whether the log has new batches to write out.
  [[nodiscard]] bool append(mirror_request& request);
  void on_high_watermark();

private:
  struct waiting_reply {
    mirror_client to;
    std::uint64_t round = 0;
    offset awaits;
  };

  errc admit(const mirror_request& request) const;
  void reply(const mirror_client& to, std::uint64_t round, errc code) const;

  const partition_context& context_;
  local_replica& replica_;
  replication::leader_core& core_;
  waiting_reply waiting_;
};

} // namespace troupe
