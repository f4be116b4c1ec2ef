// The connection of a link. The link reads and writes it itself, with gather writes.
#pragma once

#include "actors/peer/link_frames.hpp"
#include "runtime/net/event_loop.hpp"
#include "runtime/net/stream.hpp"
#include "runtime/net/transport.hpp"
#include "runtime/wire/frame.hpp"

#include <deque>

namespace troupe::peer {

/// After any error the connection is unusable; the error's detail says why.
class link_socket {
public:
  /// Takes over the socket and the TLS session of a finished handshake.
  explicit link_socket(net::transport& from) : stream_(from.release_socket(), from.release_session()) {}

  /// `ready` is called on the loop's thread when read() or on_writable() is due.
  result<void> watch(std::shared_ptr<net::event_loop> loop, std::function<void(net::socket_event)> ready);

  /// The frames that one read completes.
  result<std::vector<link_frame>> read();
  void push(link_frame frame);
  /// Writes as many pushed frames as the socket takes.
  result<void> flush();
  void on_writable() noexcept { awaits_writable_ = false; }

  /// More records would only delay the heartbeats that follow them.
  bool is_congested() const noexcept { return awaits_writable_ || unsent_bytes_ >= piece_max_bytes; }
  int descriptor() const noexcept { return stream_.descriptor(); }
  std::uint64_t received_bytes() const noexcept { return received_bytes_; }

private:
  void push_part(bytes part);
  void consume(std::size_t size_bytes);

  net::stream stream_;
  std::unique_ptr<net::socket_watch> watch_;
  wire::frame_reader frames_{link_frame_max_bytes};
  std::deque<bytes> unsent_;
  std::size_t unsent_bytes_ = 0;
  std::uint64_t received_bytes_ = 0;
  bool awaits_writable_ = false;
};

} // namespace troupe::peer
