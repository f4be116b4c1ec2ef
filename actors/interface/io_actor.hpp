// The base of every actor that owns sockets through CAF.
#pragma once

#include <caf/io/broker.hpp>
#include <sys/socket.h>

namespace troupe {

/// A CAF broker that closes its mailbox when it ends, as other actors do. CAF 0.17 leaves it open: requests then time
/// out, and a late message from the broker to itself, such as a timer, keeps it in memory for ever.
class io_actor : public caf::io::broker {
public:
  using broker::broker;

  /// Closes without waiting for a peer that may never read. The event loop frees the socket when it sees the shutdown:
  /// CAF's close() would leak one that began to read in the same turn of the loop.
  void close_hard(caf::io::connection_handle handle) {
    if (auto scribe = take(handle)) {
      ::shutdown(static_cast<int>(handle.id()), SHUT_RDWR);
      scribe->set_parent(nullptr);
    }
  }

  bool cleanup(caf::error&& reason, caf::execution_unit* host) override {
    close_all();
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): the broker's version skips this one, which closes the mailbox
    return scheduled_actor::cleanup(std::move(reason), host);
  }
};

} // namespace troupe
