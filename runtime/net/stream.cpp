#include "runtime/net/stream.hpp"

#include "runtime/base/file_range.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/sendfile.h>

namespace troupe::net {

namespace {

/// Small enough to be in the CPU cache still when the kernel copies it.
constexpr std::size_t encrypt_max_bytes = 128 * limits::kib;
/// Smaller parts are copied together instead of getting a TLS record each.
constexpr std::size_t own_record_min_bytes = 2 * limits::kib;
constexpr std::size_t large_room_bytes = 64 * limits::kib;
/// Enough for the size and the header of the next message.
constexpr std::size_t peek_bytes = 4 * limits::kib;

result<std::size_t> transferred(ssize_t size) {
  if (size >= 0)
    return static_cast<std::size_t>(size);
  if (would_block(errno))
    return std::size_t{0};
  return fail(errc::end_of_input, std::generic_category().message(errno));
}

} // namespace

stream::stream(unique_socket socket, ssl_ptr session)
    : socket_(std::move(socket)), tls_(session ? std::make_unique<tls_channel>(std::move(session)) : nullptr) {}

stream::~stream() {
  close_output();
  ::shutdown(socket_.get(), SHUT_RD);
}

void stream::limit_unsent(int size_bytes) {
  ::setsockopt(socket_.get(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &size_bytes, sizeof size_bytes);
}

void stream::close_output() {
  if (std::exchange(is_output_closed_, true))
    return;
  if (tls_) {
    tls_->close();
    static_cast<void>(flush());
  }
  ::shutdown(socket_.get(), SHUT_WR);
}

result<std::size_t> stream::read(const std::function<void(std::string_view)>& deliver, std::size_t max_bytes,
                                 std::span<char> room) {
  // One buffer per thread, so that an idle connection holds none.
  thread_local std::vector<char> buffer(read_max_bytes);
  room = room.first(tls_ ? 0 : std::min(room.size(), max_bytes));
  // After a large message, the next one is probably large too, and should not pass through the buffer either.
  auto rest_bytes = std::min(max_bytes - room.size(), room.size() < large_room_bytes ? buffer.size() : peek_bytes);
  std::array<iovec, 2> vectors{{{room.data(), room.size()}, {buffer.data(), rest_bytes}}};
  msghdr message{};
  message.msg_iov = vectors.data();
  message.msg_iovlen = vectors.size();
  auto received = room.empty() ? ::recv(socket_.get(), buffer.data(), rest_bytes, 0) //
                               : ::recvmsg(socket_.get(), &message, 0);
  if (received == 0)
    return fail(errc::end_of_input, "it closed the connection");
  if (received < 0)
    return transferred(received);
  const auto size = static_cast<std::size_t>(received);
  const std::string_view placed{room.data(), std::min(size, room.size())};
  const std::string_view data{buffer.data(), size - placed.size()};
  if (tls_)
    return tls_->receive(data, deliver).transform([size] { return size; });
  for (auto part : {placed, data})
    if (!part.empty())
      deliver(part);
  return size;
}

result<std::size_t> stream::write(std::span<const std::string_view> parts) {
  if (!tls_)
    return send(parts);
  auto flushed = flush();
  std::size_t taken = 0;
  if (flushed && buffered_bytes() == 0) {
    taken = encrypt(parts);
    flushed = flush();
  }
  if (!flushed)
    return fail(std::move(flushed));
  return taken;
}

result<std::size_t> stream::write_file(const file_range& range) {
  CHECK(!tls_);
  if (thread_local bool blocks_sigpipe = false; !std::exchange(blocks_sigpipe, true)) { // sendfile has no MSG_NOSIGNAL
    sigset_t broken_pipe;
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
  }
  auto position = static_cast<off_t>(range.position);
  auto sent = ::sendfile(socket_.get(), range.descriptor, &position, range.size_bytes);
  if (sent == 0)
    return fail(errc::end_of_input, "a segment was truncated while it was being sent");
  return transferred(sent);
}

result<std::size_t> stream::send(std::span<const std::string_view> parts) {
  if (parts.empty())
    return std::size_t{0};
  std::array<iovec, write_parts_max> vectors;
  msghdr message{};
  message.msg_iov = vectors.data();
  message.msg_iovlen = std::min(parts.size(), vectors.size());
  for (std::size_t i = 0; i < message.msg_iovlen; ++i)
    vectors[i] = {const_cast<char*>(parts[i].data()), parts[i].size()};
  return transferred(::sendmsg(socket_.get(), &message, MSG_NOSIGNAL));
}

std::size_t stream::encrypt(std::span<const std::string_view> parts) {
  std::size_t total = 0;
  for (auto part : parts)
    total = std::min(total + part.size(), encrypt_max_bytes);
  tls_->output().reserve(total + total / 32); // with the records' headers and tags
  std::string small;
  auto left = total;
  for (auto part : parts) {
    part = part.substr(0, left);
    left -= part.size();
    if (part.size() < own_record_min_bytes) {
      small += part;
    } else {
      tls_->send(std::exchange(small, {}));
      tls_->send(part);
    }
  }
  tls_->send(small);
  return total;
}

result<void> stream::flush() {
  if (buffered_bytes() == 0)
    return {};
  const std::string_view rest{tls_->output().data() + flushed_bytes_, buffered_bytes()};
  auto sent = send({&rest, 1});
  if (!sent)
    return fail(std::move(sent));
  flushed_bytes_ += *sent;
  if (buffered_bytes() == 0) {
    tls_->output() = std::vector<char>{}; // frees the memory
    flushed_bytes_ = 0;
  }
  return {};
}

} // namespace troupe::net
