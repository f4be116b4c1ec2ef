#include "runtime/net/transport.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/net/socket.hpp"
#include "runtime/net/tls.hpp"

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <utility>

#include <openssl/err.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::net {

namespace {

/// Enough for what is waiting when many small messages pass.
constexpr std::size_t read_ahead_bytes = 16 * limits::kib;

int ssl_size(std::size_t size) { return static_cast<int>(std::min<std::size_t>(size, INT_MAX)); }

} // namespace

transport::transport(int descriptor, ssl_ptr ssl, std::string address)
    : descriptor_(descriptor), ssl_(std::move(ssl)), address_(std::move(address)) {
  if (ssl_)
    SSL_set_fd(ssl_.get(), descriptor_);
}

transport::~transport() {
  if (owned_ && descriptor_ >= 0)
    ::close(descriptor_);
}

io_outcome transport::outcome_of(int result) {
  switch (SSL_get_error(ssl_.get(), result)) {
  case SSL_ERROR_WANT_READ:
    return io_outcome::wants_read;
  case SSL_ERROR_WANT_WRITE:
    return io_outcome::wants_write;
  default:
    trouble_ = tls_trouble(ssl_.get());
    return io_outcome::ended;
  }
}

io_outcome transport::secure() {
  if (!ssl_)
    return io_outcome::done;
  ERR_clear_error();
  auto result = SSL_do_handshake(ssl_.get());
  return result == 1 ? io_outcome::done : outcome_of(result);
}

void transport::leave_to_handler() {
  owned_ = false;
  if (!ssl_)
    ahead_.resize(read_ahead_bytes);
}

io_outcome transport::read(void* to, std::size_t size, std::size_t& got) {
  got = 0;
  if (!ssl_)
    return ahead_.empty() ? receive(to, size, got) : read_ahead(to, size, got);
  ERR_clear_error();
  auto result = SSL_read(ssl_.get(), to, ssl_size(size));
  if (result <= 0)
    return outcome_of(result);
  got = static_cast<std::size_t>(result);
  received_bytes_.fetch_add(got, std::memory_order_relaxed);
  return io_outcome::done;
}

io_outcome transport::receive(void* to, std::size_t size, std::size_t& got) {
  auto result = ::recv(descriptor_, to, size, 0);
  if (result <= 0)
    return result < 0 && would_block(errno) ? io_outcome::wants_read : io_outcome::ended;
  got = static_cast<std::size_t>(result);
  received_bytes_.fetch_add(got, std::memory_order_relaxed);
  return io_outcome::done;
}

io_outcome transport::read_ahead(void* to, std::size_t size, std::size_t& got) {
  if (ahead_at_ == ahead_end_) {
    if (!std::exchange(may_be_more_, true))
      return io_outcome::wants_read; // the last time took all that there was: the socket tells when there is more
    if (size >= ahead_.size())
      return receive(to, size, got);
    ahead_at_ = ahead_end_ = 0;
    if (auto outcome = receive(ahead_.data(), ahead_.size(), ahead_end_); outcome != io_outcome::done)
      return outcome;
    may_be_more_ = ahead_end_ == ahead_.size();
  }
  got = std::min(size, ahead_end_ - ahead_at_);
  std::memcpy(to, ahead_.data() + ahead_at_, got);
  ahead_at_ += got;
  return io_outcome::done;
}

io_outcome transport::write(const void* from, std::size_t size, std::size_t& put) {
  put = 0;
  if (ssl_) {
    ERR_clear_error();
    auto result = SSL_write(ssl_.get(), from, ssl_size(size));
    if (result <= 0)
      return outcome_of(result);
    put = static_cast<std::size_t>(result);
  } else {
    auto result = ::send(descriptor_, from, size, MSG_NOSIGNAL);
    if (result < 0)
      return would_block(errno) ? io_outcome::wants_write : io_outcome::ended;
    put = static_cast<std::size_t>(result);
  }
  return io_outcome::done;
}

bool transport::has_pending() const noexcept { return ahead_at_ < ahead_end_ || (ssl_ && SSL_pending(ssl_.get()) > 0); }

void transport::cut() noexcept {
  std::lock_guard lock{mutex_};
  if (descriptor_ >= 0)
    ::shutdown(descriptor_, SHUT_RDWR);
}

unique_socket transport::release_socket() noexcept {
  std::lock_guard lock{mutex_};
  return unique_socket{std::exchange(descriptor_, -1)};
}

void transport::forget_descriptor() noexcept {
  std::lock_guard lock{mutex_};
  descriptor_ = -1;
}

} // namespace troupe::net
