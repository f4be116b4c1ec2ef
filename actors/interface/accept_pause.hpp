// CAF retries a failed accept at once, so a listener spins while the process is out of file descriptors.
#pragma once

#include <sys/eventfd.h>
#include <unistd.h>

namespace troupe {

/// Stops accepting while no descriptor is free. New clients wait in the kernel's backlog.
class accept_pause {
public:
  /// Call on every tick of the listener. Returns true when a pause begins.
  template <class Broker, class Handle>
  bool update(Broker* listener, Handle acceptor) {
    auto probe = ::eventfd(0, EFD_CLOEXEC);
    auto exhausted = probe < 0;
    if (!exhausted)
      ::close(probe);
    if (exhausted == paused_)
      return false;
    paused_ = exhausted;
    if (paused_)
      listener->halt(acceptor);
    else
      listener->trigger(acceptor);
    return paused_;
  }

private:
  bool paused_ = false;
};

} // namespace troupe
