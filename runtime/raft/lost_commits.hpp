// Every leader has all committed entries, unless a voter has gone back to an older copy of its disk.
#pragma once

#include "runtime/raft/core.hpp"

#include <algorithm>

namespace troupe::raft {

/// Whether `m` shows that a current leader lacks an entry that this node has committed. It can never follow that
/// leader.
inline bool shows_lost_commit(const raft_core& core, const message& m) {
  auto contradicts = [&core](const position& at) {
    return at.index <= core.commit_index() && core.log().term_at(at.index).value_or(at.term) != at.term;
  };
  return m.type == message_type::append_request && m.term >= core.current().term
         && (contradicts(m.log) || std::ranges::any_of(m.entries, contradicts, &entry::at));
}

} // namespace troupe::raft
