// The base of every actor that owns sockets through CAF.
#pragma once

#include <caf/io/broker.hpp>

namespace troupe {

/// A CAF broker that closes its mailbox when it ends, as other actors do. CAF 0.17 leaves it open: requests then time
/// out, and a late message from the broker to itself, such as a timer, keeps it in memory for ever.
class io_actor : public caf::io::broker {
public:
  using broker::broker;

  bool cleanup(caf::error&& reason, caf::execution_unit* host) override {
    close_all();
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): the broker's version skips this one, which closes the mailbox
    return scheduled_actor::cleanup(std::move(reason), host);
  }
};

} // namespace troupe
