#include "runtime/raft/recovery.hpp"

#include "runtime/raft/membership.hpp"

namespace troupe::raft {

snapshot recovered_base(const voter& survivor, term current, log_index last, const membership& before) {
  auto members = with_voter(before, survivor);
  for (const auto& old : before.voters)
    if (old.node != survivor.node)
      members = awaiting(std::move(members), old.node);
  if (members.awaited.size() >= voters_max)
    members.awaited.resize(voters_max - 1);
  return {{current + recovery_term_gap, last + recovery_index_gap}, {}, std::move(members)};
}

} // namespace troupe::raft
