// Lets the connections of a dead process close at once, however much memory it had.
//
// When a process is killed, the kernel frees its memory first and closes its connections after that: 130 ms for each
// GB, in which no other node knows of the death. An heir shares the memory and nothing else, so that the connections go
// first, and ends, with the memory, when the process has. See docs/design/failover.md.
#pragma once

namespace troupe {

/// Makes the heir: a process of its own, whose name in lists is troupe-heir. To be called once, before there are other
/// threads or files. Where the kernel does not allow it, everything goes on without.
void appoint_memory_heir() noexcept;

} // namespace troupe
