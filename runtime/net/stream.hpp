// A connected, non-blocking socket with optional TLS and gather writes. Used by one thread at a time.
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/net/socket.hpp"
#include "runtime/net/tls_channel.hpp"

#include <span>

namespace troupe {
struct file_range;
}

namespace troupe::net {

class stream {
public:
  static constexpr std::size_t read_max_bytes = 256 * limits::kib;
  static constexpr std::size_t write_parts_max = 128;

  /// A null `session` means plaintext.
  stream(unique_socket socket, ssl_ptr session);
  /// Closes without waiting for the other side.
  ~stream();

  int descriptor() const noexcept { return socket_.get(); }
  /// Null for plaintext.
  const tls_channel* tls() const noexcept { return tls_.get(); }

  /// Reads the socket once and passes the plaintext to `deliver`. Returns the bytes read, 0 if none were ready.
  /// Errors: end_of_input if the connection is closed or lost, permission_denied if TLS fails.
  /// Without TLS, the first bytes are read into `room`, and delivered from there.
  result<std::size_t> read(const std::function<void(std::string_view)>& deliver, std::size_t max_bytes = read_max_bytes,
                           std::span<char> room = {});

  /// Sends what is buffered, then a prefix of `parts`, and returns the size of that prefix. Errors: end_of_input.
  result<std::size_t> write(std::span<const std::string_view> parts);
  /// Sends a prefix of the range, and returns its size. Not for TLS. Errors: end_of_input, also if the file is too
  /// short.
  result<std::size_t> write_file(const file_range& range);
  /// Ciphertext that the socket has not taken yet. Call write() again, with or without parts.
  std::size_t buffered_bytes() const noexcept { return tls_ ? tls_->output().size() - flushed_bytes_ : 0; }
  /// The socket takes no more while about this much waits in the kernel. Bytes in flight do not count.
  void limit_unsent(int size_bytes);
  /// Ends the sending side, with TLS's close_notify or the alert of a failed handshake if the socket takes it.
  void close_output();

private:
  result<std::size_t> send(std::span<const std::string_view> parts);
  std::size_t encrypt(std::span<const std::string_view> parts);
  result<void> flush();

  unique_socket socket_;
  std::unique_ptr<tls_channel> tls_;
  std::size_t flushed_bytes_ = 0; ///< of the channel's output
  bool is_output_closed_ = false;
};

} // namespace troupe::net
