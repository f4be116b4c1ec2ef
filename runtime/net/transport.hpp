// One connected socket to another node, plain or with TLS, during the handshake. Then a stream takes it over.
#pragma once

#include "runtime/net/socket.hpp"
#include "runtime/net/tls.hpp"
#include <troupe/error.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include <openssl/ssl.h>

namespace troupe::net {

enum class io_outcome : std::uint8_t { done, wants_read, wants_write, ended };

class transport {
public:
  /// Takes a non-blocking socket, and a TLS session that knows whether it connects or accepts (null: plain).
  transport(int descriptor, ssl_ptr ssl, std::string address);
  ~transport();
  transport(const transport&) = delete;
  transport& operator=(const transport&) = delete;

  int descriptor() const noexcept { return descriptor_; }
  SSL* ssl() const noexcept { return ssl_.get(); }
  /// "127.0.0.1:40312": the other end.
  const std::string& address() const noexcept { return address_; }

  /// Goes on with TLS's handshake; done at once without TLS.
  io_outcome secure();
  io_outcome read(void* to, std::size_t size, std::size_t& got);
  io_outcome write(const void* from, std::size_t size, std::size_t& put);
  /// Bytes that were taken from the socket and not read yet: polling the socket would not tell of them.
  bool has_pending() const noexcept;

  /// Why it has ended, if TLS says so: the end of a sentence about the other side.
  const std::string& trouble() const noexcept { return trouble_; }

  /// For a stream. Only address() is of use afterwards.
  unique_socket release_socket() noexcept;
  ssl_ptr release_session() noexcept { return std::move(ssl_); }

  std::uint64_t received_bytes() const noexcept { return received_bytes_; }

private:
  io_outcome outcome_of(int result);
  io_outcome receive(void* to, std::size_t size, std::size_t& got);

  int descriptor_;
  ssl_ptr ssl_;
  std::string address_;
  std::string trouble_;
  std::uint64_t received_bytes_ = 0;
};

using transport_ptr = std::shared_ptr<transport>;

} // namespace troupe::net
