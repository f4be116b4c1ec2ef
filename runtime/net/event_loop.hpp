// An event loop on Boost.Asio. This header keeps Asio out of its users' builds.
#pragma once

#include <troupe/error.hpp>

#include <functional>
#include <memory>

namespace troupe::net {

class event_loop {
public:
  /// Errors: io_error if the process is out of descriptors.
  static result<std::shared_ptr<event_loop>> create();
  ~event_loop();

  /// Runs jobs and callbacks on the calling thread, until finish() was called and none is pending.
  void run();
  void finish();
  /// Thread-safe.
  void post(std::function<void()> job);

private:
  friend class socket_watch;
  struct state;

  event_loop();
  std::unique_ptr<state> state_;
};

enum class socket_event : std::uint8_t { readable, writable };

/// Waits for a socket that it does not own and must not outlive. Used by one thread at a time, which may be any.
class socket_watch {
public:
  /// `ready` is called on the loop's thread, possibly just after the watch was destroyed. Errors: io_error.
  static result<std::unique_ptr<socket_watch>> create(std::shared_ptr<event_loop> loop, int descriptor,
                                                      std::function<void(socket_event)> ready);
  ~socket_watch();

  /// Asks for one call of `ready`, as soon as the socket is in that state or has failed.
  void wait(socket_event event);

private:
  struct state;

  explicit socket_watch(std::unique_ptr<state> watched);
  std::unique_ptr<state> state_;
};

} // namespace troupe::net
