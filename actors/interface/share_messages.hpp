// What sessions ask of the share-partitions on their broker.
#pragma once

#include "actors/interface/share_reply.hpp"
#include "runtime/share/request.hpp"

namespace troupe {

struct share_partition_name {
  std::string group;
  topic_partition partition;
  friend auto operator<=>(const share_partition_name&, const share_partition_name&) = default;
};

/// Always replies: with not_leader if it is dropped, as in the mailbox of a killed actor.
class share_promise {
public:
  share_promise(share_client to, request_tag tag) : to_(std::move(to)), tag_(tag) {}
  ~share_promise() { keep({errc::not_leader, {errc::not_leader, {}}}); }
  share_promise(const share_promise&) = delete;
  share_promise& operator=(const share_promise&) = delete;

  void keep(share::outcome what, idle_mark idle = {}) {
    caf::anon_send(std::exchange(to_, nullptr), share_reply{tag_, std::move(what), std::move(idle)});
  }
  const share_client& client() const { return to_; }

private:
  share_client to_;
  request_tag tag_;
};

struct share_request {
  share_partition_name of;
  share::request what;
  std::shared_ptr<share_promise> reply; ///< may be null
};

/// Another partition has something for this fetch, so it no longer waits for new records.
struct share_stop_waiting {
  share_partition_name of;
  std::shared_ptr<share::fetch_budget> fetch;
};

/// For a partition on any broker. The response is a list_offset_reply.
struct log_end_request {
  request_tag tag;
  topic_partition partition;
  partition_client reply_to;
};

using share_actor = caf::typed_actor<caf::reacts_to<share_request>, caf::reacts_to<share_stop_waiting>,
                                     caf::reacts_to<log_end_request>>;

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::share_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::share_stop_waiting)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::log_end_request)
