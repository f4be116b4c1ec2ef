// Remembers the addresses of host names, so that reconnecting does not depend on the name service.
#pragma once

#include "runtime/net/socket.hpp"

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>

namespace troupe::net {

/// A remembered address may be another machine's by now, so use it only where the handshake identifies the other side.
/// Safe from any thread.
class name_cache : public std::enable_shared_from_this<name_cache> {
public:
  using addresses = result<std::vector<socket_address>>;
  using resolver = std::function<addresses(const address&)>;

  /// `patience`: how long a lookup is awaited when an earlier one has succeeded.
  name_cache(resolver ask, std::chrono::milliseconds patience) : ask_(std::move(ask)), patience_(patience) {}
  static name_cache& of_process();

  /// Asks the name service. If that fails or is slow, returns its last good response. Blocks.
  addresses look_up(const address& name);
  /// Why the name's last lookup failed; empty if it did not. Never blocks, and repeats the lookup every 10 s.
  std::string problem_of(const address& name);

private:
  using clock = std::chrono::steady_clock;
  struct entry {
    std::vector<socket_address> last_good;
    std::string problem;
    bool is_pending = false;
    clock::time_point asked_at = clock::time_point::min();
  };

  void begin_lookup(const address& name, entry& known);

  resolver ask_;
  std::chrono::milliseconds patience_;
  std::mutex mutex_;
  std::condition_variable answered_;
  std::map<address, entry> entries_;
};

} // namespace troupe::net
