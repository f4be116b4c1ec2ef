// A command's part in a consumer group: keeps it a member, and commits what it has done.
#pragma once

#include "cli/common/kafka_client.hpp"
#include "cli/common/offsets.hpp"
#include "cli/group/group_membership.hpp"

#include <string>
#include <vector>

namespace troupe::command {

class group_session {
public:
  /// With connections of its own: an answer may take as long as the others need.
  group_session(client_options connecting, const group_membership_options& member, std::int64_t give_up_ms);

  /// To be called again and again: joins, step by step, if this is no member, commits `done` now and then, and says
  /// that this is still here. True if partitions were dealt anew: then `done` begins anew, too.
  result<bool> go_on(const offsets_by_partition& done);
  /// Partitions may be read.
  bool is_reading() const noexcept { return member_.where() == group_membership::state::reading; }
  const std::vector<partition_id>& partitions() const noexcept { return member_.partitions(); }
  /// Where the group goes on in its topic; without the partitions that have none.
  result<offsets_by_partition> committed();

  /// Commits, and gives the partitions to the others.
  result<void> leave(const offsets_by_partition& done);

private:
  template <class Response, class Request>
  result<Response> ask(const Request& request);
  result<void> take_step();
  result<void> commit(const offsets_by_partition& done);

  group_membership_options options_;
  std::int64_t give_up_ms_;
  kafka_client client_;
  group_membership member_;
  offsets_by_partition committed_;
  std::int64_t commit_at_ms_ = 0;
  bool owes_commit_ = false; ///< of what it read before it has to join again
  std::int64_t heard_at_ms_;
};

} // namespace troupe::command
