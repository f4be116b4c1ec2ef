#include "runtime/net/socket.hpp"

#include <cerrno>
#include <cstring>
#include <memory>

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

namespace troupe::net {

namespace {

const sockaddr_in& ipv4(const socket_address& address) { return reinterpret_cast<const sockaddr_in&>(address.storage); }
const sockaddr_in6& ipv6(const socket_address& address) {
  return reinterpret_cast<const sockaddr_in6&>(address.storage);
}

std::uint16_t port_in(const socket_address& address) {
  return ntohs(address.storage.ss_family == AF_INET6 ? ipv6(address).sin6_port : ipv4(address).sin_port);
}

void set_option(int descriptor, int level, int name, int value) {
  ::setsockopt(descriptor, level, name, &value, sizeof value);
}

void set_connection_options(int descriptor) {
  set_option(descriptor, IPPROTO_TCP, TCP_NODELAY, 1);
  set_option(descriptor, SOL_SOCKET, SO_KEEPALIVE, 1); // with the system's intervals, as in Kafka
}

unique_socket new_socket(const socket_address& address) {
  return unique_socket{::socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
}

/// The error's detail is only the cause.
result<unique_socket> bind_socket(const socket_address& where, bool listens) {
  if (where.host() == "::" && !has_ipv6()) // every interface that there is
    return bind_socket(resolve("0.0.0.0", port_in(where), false)->front(), listens);
  auto socket = new_socket(where);
  if (socket.get() >= 0) {
    set_option(socket.get(), SOL_SOCKET, SO_REUSEADDR, 1);
    if (where.storage.ss_family == AF_INET6)
      set_option(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, 0);
    if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&where.storage), where.size) == 0
        && (!listens || ::listen(socket.get(), SOMAXCONN) == 0))
      return socket;
  }
  return fail(errno == EADDRINUSE ? errc::in_use : errc::io_error, std::strerror(errno));
}

result<unique_socket> bind_first(const address& where, bool listens) {
  auto addresses = resolve(where.host.empty() ? "0.0.0.0" : where.host, where.port, true);
  if (!addresses)
    return fail(std::move(addresses));
  error cause;
  for (const auto& one : *addresses) {
    auto socket = bind_socket(one, listens);
    if (socket)
      return socket;
    cause = socket.error();
    if (cause == errc::in_use)
      break;
  }
  return fail(cause.code, "cannot listen at " + where.to_string() + ": " + cause.detail);
}

} // namespace

unique_socket::~unique_socket() {
  if (descriptor_ >= 0)
    ::close(descriptor_);
}

std::string socket_address::host() const {
  char text[INET6_ADDRSTRLEN] = {};
  if (storage.ss_family == AF_INET6)
    ::inet_ntop(AF_INET6, &ipv6(*this).sin6_addr, text, sizeof text);
  else
    ::inet_ntop(AF_INET, &ipv4(*this).sin_addr, text, sizeof text);
  return canonical_ip(text).value_or(text);
}

std::string socket_address::to_string() const { return written_address(host(), port_in(*this)); }

bool socket_address::is_loopback() const { return net::is_loopback(host()); }

result<std::vector<socket_address>> resolve(const std::string& host, std::uint16_t port, bool wait) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = AI_NUMERICSERV | (wait ? 0 : AI_NUMERICHOST);
  addrinfo* found = nullptr;
  if (auto problem = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found); problem != 0)
    return fail(errc::not_found, "cannot find the host '" + host + "': " + ::gai_strerror(problem));
  std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner{found, freeaddrinfo};
  std::vector<socket_address> addresses;
  for (auto* one = found; one; one = one->ai_next) {
    auto& address = addresses.emplace_back();
    std::memcpy(&address.storage, one->ai_addr, one->ai_addrlen);
    address.size = one->ai_addrlen;
  }
  return addresses;
}

result<std::vector<socket_address>> resolve(const address& server, bool wait) {
  return resolve(server.host, server.port, wait);
}

result<int> begin_connect(const socket_address& to) {
  auto socket = new_socket(to);
  if (socket.get() < 0)
    return fail(errc::io_error, std::string{"cannot create a socket: "} + std::strerror(errno));
  set_connection_options(socket.get());
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&to.storage), to.size) == 0 || errno == EINPROGRESS)
    return socket.release();
  return fail(errno == ECONNREFUSED ? errc::not_found : errc::io_error, std::strerror(errno));
}

int connect_error(int descriptor) {
  int problem = 0;
  socklen_t size = sizeof problem;
  return ::getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &problem, &size) == 0 ? problem : errno;
}

result<int> listen_at(const socket_address& where) {
  auto socket = bind_socket(where, true);
  if (!socket)
    return fail(std::move(socket));
  return socket->release();
}

result<unique_socket> listen_at(const address& where) { return bind_first(where, true); }

result<unique_socket> bind_to(const address& where) { return bind_first(where, false); }

result<std::optional<accepted_socket>> accept_from(int listener) {
  socket_address from;
  from.size = sizeof from.storage;
  unique_socket socket{
      ::accept4(listener, reinterpret_cast<sockaddr*>(&from.storage), &from.size, SOCK_NONBLOCK | SOCK_CLOEXEC)};
  if (socket.get() >= 0) {
    set_connection_options(socket.get());
    return std::optional{accepted_socket{std::move(socket), from}};
  }
  if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)
    return fail(errc::busy, std::strerror(errno));
  return std::optional<accepted_socket>{};
}

bool has_ipv6() { return unique_socket{::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0)}.get() >= 0; }

bool would_block(int error_number) noexcept { return error_number == EAGAIN || error_number == EINTR; }

std::uint16_t port_of(int descriptor) {
  socket_address bound;
  bound.size = sizeof bound.storage;
  ::getsockname(descriptor, reinterpret_cast<sockaddr*>(&bound.storage), &bound.size);
  return port_in(bound);
}

} // namespace troupe::net
