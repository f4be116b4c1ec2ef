// The client's side of a fetch session (KIP-227): its id and epoch. The owner tracks which partitions are in it.
#pragma once

#include "runtime/wire/error_code.hpp"
#include "runtime/wire/fetch.hpp"

namespace troupe::client {

/// For one request at a time.
class fetch_session {
public:
  /// Whether the next request is incremental: it names only the partitions that have changed or left.
  bool is_open() const { return id_ != 0 && continues_; }
  /// Makes the next request a full one, even if a response is still due.
  void restart() { continues_ = false; }

  /// A full request closes the previous session, and asks for a new one if `wants_session`.
  void prepare(wire::fetch_request& request, bool wants_session) {
    if (is_open())
      epoch_ = epoch_ == INT32_MAX ? 1 : epoch_ + 1;
    else
      epoch_ = wants_session ? 0 : -1;
    continues_ = epoch_ >= 0;
    request.session_id = id_;
    request.session_epoch = epoch_;
  }

  /// Whether the last request was incremental. Its response leaves out the partitions that have not changed.
  bool is_incremental() const { return epoch_ > 0; }

  /// False if the broker has only refused the session, as after an eviction. A full request may follow at once.
  bool on_response(const result<wire::fetch_response>& response) {
    if (response && response->error_code == 0) {
      id_ = response->session_id;
      return true;
    }
    restart();
    if (!response || !is_incremental())
      return true;
    using enum wire::error_code;
    const wire::error_code code{response->error_code};
    if (code == fetch_session_id_not_found)
      id_ = 0;
    return code != fetch_session_id_not_found && code != invalid_fetch_session_epoch
           && code != fetch_session_topic_id_error;
  }

private:
  std::int32_t id_ = 0;
  std::int32_t epoch_ = -1; ///< of the last request
  bool continues_ = false;
};

/// Appends to a request's `topics` or `forgotten_topics_data`.
template <class Topic, class Partition>
void add_partition(std::vector<Topic>& topics, const std::string& name, const topic_id& id, Partition partition) {
  if (topics.empty() || topics.back().topic_id != id || topics.back().topic != name)
    topics.push_back({name, id, {}});
  topics.back().partitions.push_back(std::move(partition));
}

} // namespace troupe::client
