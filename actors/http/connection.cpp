#include "actors/http/connection.hpp"

#include "actors/http/session.hpp"
#include "actors/scheduler/actor_callback.hpp"
#include "runtime/net/stream.hpp"

#include <array>
#include <cerrno>

namespace troupe::http {

/// INTERNAL: from a responder.
struct response_ready {
  std::uint64_t request = 0;
  http_response response;
  std::chrono::milliseconds delay{};
};

} // namespace troupe::http

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::http::response_ready)

namespace troupe::http {

namespace {

constexpr std::size_t read_bytes = 16 * limits::kib;
/// A connection writes about this much before the others get their turn.
constexpr std::size_t write_turn_bytes = limits::mib;
/// The same for a live stream, whose pieces take time to produce. Also the most that the kernel holds of it unsent.
constexpr std::size_t live_turn_bytes = 64 * limits::kib;
/// A stream's pieces are small while many streams are sending, and a turn must not grow longer by that.
constexpr std::size_t live_turn_writes = 4;
/// Closing a socket with unread input resets it, and the client could lose the last response.
constexpr std::int64_t linger_ms = 2'000;
constexpr std::int64_t handshake_timeout_ms = 10'000;
constexpr std::string_view input_refusal = "the listener's memory for incoming requests is used up; retry later";

class connection {
public:
  connection(caf::event_based_actor* self, loop_ptr loop, connection_setup setup)
      : self_(self), loop_(std::move(loop)), site_(std::move(setup.served)), clock_(*setup.clock),
        tracker_(std::move(setup.tracker)), host_(setup.client.from.host()),
        stream_(std::move(setup.client.socket), setup.tls ? setup.tls->accepting() : nullptr),
        session_(clock_, *site_, setup.limits,
                 [to = self->address()] { caf::anon_send(caf::actor_cast<caf::actor>(to), caf::update_atom::value); }),
        accepted_ns_(clock_.monotonic_ns()) {
    session_.serve_only_probe(std::move(setup.refusal));
  }

  caf::behavior start() {
    self_->set_exit_handler([this](caf::exit_msg&) { self_->quit(); });
    auto watch =
        net::socket_watch::create(loop_, stream_.descriptor(), [to = self_->address()](net::socket_event event) {
          caf::anon_send(caf::actor_cast<caf::actor>(to), event == net::socket_event::readable
                                                              ? caf::get_atom::get_value()
                                                              : caf::put_atom::get_value());
        });
    if (!watch)
      return {};
    watch_ = std::move(*watch);
    return {
        [this](caf::get_atom) { on_readable(); },
        [this](caf::put_atom) {
          awaits_writable_ = false;
          pump();
        },
        [this](caf::update_atom) {
          session_.resume();
          pump();
        },
        [this](response_ready& m) { on_response(m); },
        [this](connection_tick m) { on_tick(m); },
        [this](input_evicted) {
          session_.refuse_input(input_refusal);
          pump();
        },
    };
  }

private:
  void on_readable() {
    if (linger_until_ns_)
      return discard_input();
    auto size = stream_.read([this](std::string_view data) { session_.receive(data); }, read_bytes);
    if (!size && size.error() == errc::end_of_input) {
      has_input_ended_ = true; // the client may still read
      return pump();
    }
    is_input_paused_ = true; // until pump() or linger() finds that more is wanted
    if (!count_input())
      session_.refuse_input(input_refusal);
    if (size)
      return pump();
    site_->tls_failed(host_, size.error().detail);
    linger();
  }

  bool count_input() {
    return tracker_->set_input(self_->id(), session_.input_bytes(), clock_.monotonic_ns() / ns_per_ms,
                               session_.is_uploading() ? connection_tracker::input_kind::upload
                                                       : connection_tracker::input_kind::header);
  }

  void resume_input() {
    if (std::exchange(is_input_paused_, false))
      watch_->wait(net::socket_event::readable);
  }

  void discard_input() {
    std::array<char, read_bytes> ignored;
    auto size = ::recv(stream_.descriptor(), ignored.data(), ignored.size(), 0);
    if (size == 0 || (size < 0 && !net::would_block(errno)))
      self_->quit();
    else
      watch_->wait(net::socket_event::readable);
  }

  void on_response(response_ready& ready) {
    if (ready.request != requests_)
      return;
    if (auto delay = std::exchange(ready.delay, {}); delay.count() > 0) {
      caf::behavior respond{
          [this, held = std::make_shared<response_ready>(std::move(ready))](caf::tick_atom) { on_response(*held); }};
      return actor_callback{self_, std::move(respond)}.call_after(delay, caf::tick_atom_v);
    }
    session_.respond(std::move(ready.response));
    if (session_.is_live())
      stream_.limit_unsent(live_turn_bytes);
    pump();
  }

  void on_tick(connection_tick tick) {
    auto now_ns = clock_.monotonic_ns();
    if (linger_until_ns_) {
      if (now_ns >= *linger_until_ns_)
        self_->quit();
    } else if (stream_.tls() && !stream_.tls()->is_established()
               && now_ns - accepted_ns_ > handshake_timeout_ms * ns_per_ms) {
      site_->tls_failed(host_, "the TLS handshake timed out");
      self_->quit();
    } else {
      if (tick.is_draining)
        session_.drain();
      session_.tick(tick.is_crowded);
      pump();
    }
  }

  /// Writes what is ready, then starts the next request or closes.
  void pump() {
    if (linger_until_ns_)
      return;
    auto was_blocked = awaits_writable_;
    if (!write() || session_.is_aborted() || (has_input_ended_ && (!session_.is_in_flight() || session_.is_live())))
      return self_->quit();
    if (session_.wants_input())
      resume_input();
    count_input();
    tracker_->set_output(self_->id(), session_.output_bytes(), !was_blocked);
    if (session_.is_finished())
      linger();
    else if (auto request = session_.take_request())
      site_->handle(with_client(std::move(*request)), next_responder());
    else if (auto header = session_.take_header())
      site_->admit(with_client(std::move(*header)), next_responder());
  }

  /// False if the connection is lost.
  bool write() {
    for (std::size_t total = 0, writes = 1; !awaits_writable_; ++writes) {
      auto buffered = stream_.buffered_bytes();
      auto output = session_.output();
      if (output.empty() && buffered == 0)
        break;
      auto size = stream_.write({&output, buffered == 0 ? 1u : 0u});
      if (!size)
        return false;
      total += *size;
      encrypted_bytes_ += *size;
      auto moved = *size > 0 || stream_.buffered_bytes() < buffered;
      if (moved)
        session_.consume(stream_.buffered_bytes() == 0 ? std::exchange(encrypted_bytes_, 0) : 0);
      const auto is_turn_over =
          session_.is_live() ? total >= live_turn_bytes || writes >= live_turn_writes : total >= write_turn_bytes;
      if (!moved || stream_.buffered_bytes() > 0 || is_turn_over) {
        awaits_writable_ = true;
        watch_->wait(net::socket_event::writable);
      }
    }
    return true;
  }

  http_request with_client(http_request request) {
    const auto* tls = stream_.tls();
    std::string authorization{request.header("authorization")};
    request.client = {host_, tls != nullptr, tls ? tls->peer_subject() : std::nullopt, authorization_ != authorization};
    authorization_ = std::move(authorization);
    return request;
  }

  responder next_responder() {
    auto send = [to = self_->address(), number = ++requests_](http_response response, std::chrono::milliseconds delay) {
      caf::anon_send(caf::actor_cast<caf::actor>(to), response_ready{number, std::move(response), delay});
    };
    return responder{std::move(send)};
  }

  void linger() {
    resume_input();
    stream_.close_output();
    tracker_->set_finished(self_->id());
    linger_until_ns_ = clock_.monotonic_ns() + linger_ms * ns_per_ms;
  }

  caf::event_based_actor* self_;
  loop_ptr loop_;
  std::shared_ptr<site> site_;
  const clock_port& clock_;
  std::shared_ptr<connection_tracker> tracker_;
  std::string host_;
  net::stream stream_;
  std::unique_ptr<net::socket_watch> watch_;
  http_session session_;
  std::int64_t accepted_ns_;
  std::optional<std::int64_t> linger_until_ns_;
  std::optional<std::string> authorization_; ///< of the previous request
  std::uint64_t requests_ = 0;
  /// Of the session's output, taken by TLS but not by the socket yet. The session's time limits still apply to them.
  std::size_t encrypted_bytes_ = 0;
  bool awaits_writable_ = false;
  bool is_input_paused_ = false;
  bool has_input_ended_ = false;
};

} // namespace

caf::actor spawn_connection(caf::actor_system& system, const char* name, const loop_ptr& loop, connection_setup setup) {
  auto actor = spawn_on_loop<connection>(system, name, loop, std::move(setup));
  caf::anon_send(actor, caf::get_atom::value);
  return actor;
}

} // namespace troupe::http
