// The TLS state of one connection, from bytes to bytes. It owns no socket, so any event loop can drive it, and many
// TLS records share one system call.
#pragma once

#include "runtime/net/subject.hpp"
#include "runtime/net/tls.hpp"

#include <optional>
#include <string_view>
#include <vector>

#include <openssl/bio.h>

namespace troupe::net {

class tls_channel {
public:
  static constexpr std::size_t record_max_bytes = 16'384;

  /// A client's first message is in output() at once.
  explicit tls_channel(ssl_ptr session);
  tls_channel(const tls_channel&) = delete;
  tls_channel& operator=(const tls_channel&) = delete;

  /// Takes bytes from the network and passes their plaintext to `deliver`, which must not destroy the channel. May add
  /// to output(). Errors: end_of_input if the other side has closed; otherwise permission_denied.
  result<void> receive(std::string_view ciphertext, const std::function<void(std::string_view)>& deliver);
  /// Encrypts into output(). Plaintext is held until the handshake is complete.
  void send(std::string_view plaintext);
  /// Adds close_notify to output().
  void close();
  /// Bytes for the network. The caller removes what it has sent.
  std::vector<char>& output() noexcept { return output_; }

  bool is_established() const noexcept { return established_; }
  /// The subject of the other side's verified certificate.
  std::optional<subject_names> peer_subject() const;

private:
  static const BIO_METHOD* memory_method();

  std::string_view input_; ///< during receive()
  std::vector<char> output_;
  std::string held_;
  bool established_ = false;
  ssl_ptr session_;
};

} // namespace troupe::net
