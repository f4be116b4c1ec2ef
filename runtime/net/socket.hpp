// Name resolution and non-blocking TCP sockets.
#pragma once

#include "runtime/net/address.hpp"

#include <utility>

#include <sys/socket.h>

namespace troupe::net {

struct socket_address {
  sockaddr_storage storage{};
  socklen_t size = 0;

  /// "127.0.0.1:9192", "[::1]:9192"
  std::string to_string() const;
  /// Without the port. An IPv4-mapped address is written as IPv4.
  std::string host() const;
  bool is_loopback() const;
};

/// Owns a descriptor.
class unique_socket {
public:
  explicit unique_socket(int descriptor = -1) noexcept : descriptor_(descriptor) {}
  unique_socket(unique_socket&& other) noexcept : descriptor_(other.release()) {}
  unique_socket& operator=(unique_socket other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  ~unique_socket();

  int get() const noexcept { return descriptor_; }
  int release() noexcept { return std::exchange(descriptor_, -1); }

private:
  int descriptor_;
};

/// The addresses of a host, in the system's order. With `wait` it asks the name service, which may take seconds;
/// without, it only accepts IP addresses. Errors: not_found.
result<std::vector<socket_address>> resolve(const std::string& host, std::uint16_t port, bool wait);
result<std::vector<socket_address>> resolve(const address& server, bool wait);

/// Starts to connect; the socket becomes writable when that has ended. The caller owns it. Errors: not_found if the
/// connection is refused, io_error.
result<int> begin_connect(const socket_address& to);
/// The errno with which connecting has ended, or 0.
int connect_error(int descriptor);

/// The caller owns the socket. With port 0 the system chooses one. Errors: in_use, io_error.
result<int> listen_at(const socket_address& where);
/// Listens at the first address of the host that this machine has. May wait for the name service.
result<unique_socket> listen_at(const address& where);
/// The same without listening, which reserves a port for later listeners.
result<unique_socket> bind_to(const address& where);
std::uint16_t port_of(int descriptor);

struct accepted_socket {
  unique_socket socket;
  socket_address from;
};

/// Nothing if no client is waiting. Error busy: out of descriptors or memory; pause before trying again.
result<std::optional<accepted_socket>> accept_from(int listener);

/// Whether a failed read or write only has to be repeated when the socket is ready.
bool would_block(int error_number) noexcept;

/// Whether the kernel offers IPv6 sockets to this process.
bool has_ipv6();

} // namespace troupe::net
