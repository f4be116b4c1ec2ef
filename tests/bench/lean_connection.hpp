// A non-blocking plaintext connection that sends encoded Kafka requests without copying them. Any failure ends the
// program.
#pragma once

#include "runtime/net/socket.hpp"
#include "runtime/wire/header.hpp"
#include "tests/support/rdkafka.hpp"

#include <deque>
#include <optional>
#include <vector>

#include <arpa/inet.h>
#include <poll.h>

namespace outside {

constexpr int response_timeout_ms = 60'000;

template <class T>
T value_of(troupe::result<T> outcome, const char* action) {
  if (!outcome)
    give_up(std::string{"cannot "} + action + ": " + outcome.error().message());
  return std::move(*outcome);
}

/// A whole frame. Responses arrive in order, so all requests have the same correlation id.
template <class Request>
std::vector<char> encode_request(const Request& request, troupe::wire::api_version version) {
  std::vector<char> frame;
  troupe::wire::append_request({.version = version, .client_id = "lean-load"}, request, frame);
  return frame;
}

template <class Response>
Response decode_response(const troupe::bytes& frame, troupe::wire::api_version version) {
  const auto opened = value_of(troupe::wire::open_response(frame, Response::api, version), "read a response header");
  return value_of(troupe::wire::decode<Response>(opened.body, version), "decode a response");
}

class lean_connection {
public:
  explicit lean_connection(const troupe::net::address& broker) {
    const auto addresses = value_of(troupe::net::resolve(broker, true), "resolve the broker");
    socket_ = troupe::net::unique_socket{value_of(troupe::net::begin_connect(addresses.front()), "connect")};
  }

  int descriptor() const { return socket_.get(); }

  /// `frame` must stay unchanged until its response has arrived.
  void enqueue(const std::vector<char>& frame) { unsent_.emplace_back(frame.data(), frame.size()); }

  /// Sends as much as the socket takes.
  void flush() {
    while (!unsent_.empty()) {
      auto& rest = unsent_.front();
      const auto sent = ::send(descriptor(), rest.data(), rest.size(), MSG_NOSIGNAL);
      if (sent < 0)
        return check_would_block();
      rest.remove_prefix(static_cast<size_t>(sent));
      if (rest.empty())
        unsent_.pop_front();
    }
  }

  /// The next response, valid until the next call; nothing once the socket is drained.
  std::optional<troupe::bytes> receive() {
    for (;;) {
      const auto frame_bytes = next_frame_bytes();
      if (end_ - begin_ >= frame_bytes)
        return input_.slice(std::exchange(begin_, begin_ + frame_bytes) + prefix_bytes, frame_bytes - prefix_bytes);
      make_room(frame_bytes);
      const auto count = ::recv(descriptor(), input_.mutable_data() + end_, input_.size() - end_, 0);
      if (count == 0)
        give_up("the broker closed a connection");
      if (count < 0) {
        check_would_block();
        return std::nullopt;
      }
      end_ += static_cast<size_t>(count);
    }
  }

  /// One round trip on an idle connection.
  template <class Response, class Request>
  Response call(const Request& request, troupe::wire::api_version version) {
    const auto frame = encode_request(request, version);
    enqueue(frame);
    for (;;) {
      pollfd ready{descriptor(), static_cast<short>(unsent_.empty() ? POLLIN : POLLOUT), 0};
      if (::poll(&ready, 1, response_timeout_ms) == 0)
        give_up("the broker did not answer a " + std::string{Request::label} + " in time");
      flush();
      if (const auto response = receive())
        return decode_response<Response>(*response, version);
    }
  }

private:
  static constexpr auto prefix_bytes = troupe::wire::frame_size_bytes;

  static void check_would_block() {
    if (!troupe::net::would_block(errno))
      give_up(std::string{"a connection failed: "} + std::strerror(errno));
  }

  /// With the size prefix; only the prefix while that is incomplete.
  size_t next_frame_bytes() const {
    uint32_t size = 0;
    if (end_ - begin_ >= prefix_bytes)
      std::memcpy(&size, input_.data() + begin_, prefix_bytes);
    if (ntohl(size) > troupe::limits::frame_max_bytes)
      give_up("a response claims " + std::to_string(ntohl(size)) + " bytes: is this a plaintext Kafka listener?");
    return prefix_bytes + ntohl(size);
  }

  /// Moves the incomplete frame to the front of a buffer that can hold all of it.
  void make_room(size_t frame_bytes) {
    auto target = frame_bytes > input_.size() ? troupe::bytes::allocate(2 * frame_bytes) : input_;
    if (target.data() != input_.data() + begin_)
      std::memmove(target.mutable_data(), input_.data() + begin_, end_ - begin_);
    end_ -= std::exchange(begin_, 0);
    input_ = std::move(target);
  }

  troupe::net::unique_socket socket_;
  std::deque<std::string_view> unsent_;
  troupe::bytes input_ = troupe::bytes::allocate(4096);
  size_t begin_ = 0, end_ = 0;
};

} // namespace outside
