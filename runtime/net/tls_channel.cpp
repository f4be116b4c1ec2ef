#include "runtime/net/tls_channel.hpp"

#include <troupe/check.hpp>

#include <array>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace troupe::net {

// OpenSSL's own memory BIO would copy every byte once more in each direction.
const BIO_METHOD* tls_channel::memory_method() {
  static const BIO_METHOD* const method = [] {
    auto* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "troupe");
    CHECK(made != nullptr);
    BIO_meth_set_read(made, [](BIO* bio, char* to, int size) {
      auto& input = static_cast<tls_channel*>(BIO_get_data(bio))->input_;
      BIO_clear_retry_flags(bio);
      if (input.empty()) {
        BIO_set_retry_read(bio);
        return -1;
      }
      auto count = input.copy(to, static_cast<std::size_t>(size));
      input.remove_prefix(count);
      return static_cast<int>(count);
    });
    BIO_meth_set_write(made, [](BIO* bio, const char* from, int size) {
      auto& output = static_cast<tls_channel*>(BIO_get_data(bio))->output_;
      output.insert(output.end(), from, from + size);
      return size;
    });
    BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  return method;
}

tls_channel::tls_channel(ssl_ptr session) : session_(std::move(session)) {
  auto* bio = BIO_new(memory_method());
  CHECK(bio != nullptr);
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(session_.get(), bio, bio);
  established_ = SSL_is_init_finished(session_.get()) == 1;
  if (!established_ && SSL_is_server(session_.get()) == 0)
    SSL_do_handshake(session_.get());
}

result<void> tls_channel::receive(std::string_view ciphertext, const std::function<void(std::string_view)>& deliver) {
  input_ = ciphertext;
  std::array<char, record_max_bytes> record;
  // Each call returns a whole record, so OpenSSL holds no plaintext once the input is used up.
  while (!input_.empty()) {
    ERR_clear_error();
    auto size = SSL_read(session_.get(), record.data(), static_cast<int>(record.size()));
    if (size <= 0 && SSL_get_error(session_.get(), size) != SSL_ERROR_WANT_READ) {
      input_ = {};
      auto why = tls_trouble(session_.get());
      return why.empty() ? fail(errc::end_of_input, "it closed the connection") : fail(errc::permission_denied, why);
    }
    if (!established_ && SSL_is_init_finished(session_.get()) == 1) {
      established_ = true;
      send(std::exchange(held_, {}));
    }
    if (size > 0)
      deliver({record.data(), static_cast<std::size_t>(size)});
  }
  return {};
}

// The output takes everything, so a write fails only after receive() has reported the end of the session.
void tls_channel::send(std::string_view plaintext) {
  if (!established_) {
    held_ += plaintext;
    return;
  }
  std::size_t written = 0;
  while (!plaintext.empty() && SSL_write_ex(session_.get(), plaintext.data(), plaintext.size(), &written) == 1)
    plaintext.remove_prefix(written);
}

void tls_channel::close() {
  if (SSL_is_init_finished(session_.get()) == 1)
    SSL_shutdown(session_.get());
}

std::optional<subject_names> tls_channel::peer_subject() const {
  const auto* certificate = SSL_get0_peer_certificate(session_.get());
  if (!established_ || !certificate || SSL_get_verify_result(session_.get()) != X509_V_OK)
    return std::nullopt;
  return names_of(X509_get_subject_name(certificate));
}

} // namespace troupe::net
