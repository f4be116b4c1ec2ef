#include "actors/kafka/server/connection.hpp"

#include "actors/kafka/server/client_network.hpp"
#include "actors/kafka/server/latest_view.hpp"
#include "actors/kafka/server/login_queue.hpp"
#include "actors/kafka/server/session_behavior.hpp"
#include "actors/scheduler/pinned_actor.hpp"
#include "actors/security/node_security.hpp"
#include "runtime/base/file_range.hpp"
#include "runtime/net/stream.hpp"

#include <array>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <spdlog/spdlog.h>

namespace troupe::kafka {

namespace {

/// A connection reads and writes about this much before the thread's other connections get their turn.
constexpr std::size_t turn_bytes = 1 * limits::mib;
constexpr std::size_t login_read_bytes = 4 * limits::kib;
/// A login takes fewer than ten turns, or one for each read of a large token. A client that needs more than this queues
/// like a new one, and its waiting counts towards its timeout.
constexpr int login_turns_max = 32;
/// After waiting this long for a turn, the client may have given up.
constexpr std::int64_t long_login_wait_ns = 1'000 * ns_per_ms;
/// The kernel's default is up to 4 MiB, with which a few hundred clients that do not read fill its memory for all of
/// TCP.
constexpr int kernel_unsent_max_bytes = 128 * limits::kib;
/// How soon a connection that paused for the node's memory budget checks again.
constexpr auto budget_retry_interval = std::chrono::milliseconds{10};

class client_connection {
public:
  client_connection(pinned_actor* self, connection_sleep& sleep, connection_setup setup,
                    std::shared_ptr<const latest_view> latest)
      : self_(self), keep_alive_(self->ctrl()), sleep_(sleep), setup_(std::move(setup)),
        stream_(std::move(setup_.client.socket), setup_.tls ? setup_.tls->accepting() : nullptr),
        session_(own_environment(), std::move(setup_.view)), view_(session_, std::move(latest)),
        awaits_tls_(setup_.tls != nullptr), last_moved_ns_(session_.now_ns()),
        login_deadline_ns_(last_moved_ns_ + (setup_.login_timeout_ms + setup_.delay_ms) * ns_per_ms) {
    stream_.limit_unsent(kernel_unsent_max_bytes);
    if (setup_.sasl)
      session_.require_sasl(*setup_.sasl,
                            setup_.sasl->offers_plain_anywhere || setup_.tls || setup_.client.from.is_loopback());
    node().metrics->connections_accepted.add();
    entry_ = metrics::connection_table::add(node().metrics->connections, setup_.client.from.to_string(),
                                            node().clock->wall());
  }

  ~client_connection() {
    if (login_turn_)
      node().metrics->logins_waiting.add(-1);
  }

  caf::behavior start() {
    self_->set_exit_handler([this](caf::exit_msg&) { close("the node is shutting down"); });
    self_->set_down_handler([this](caf::down_msg&) { close("the listener stopped"); });
    auto listener = caf::actor_cast<caf::actor>(setup_.listener);
    auto watch = net::socket_watch::create(setup_.ticket->network, stream_.descriptor(), socket_callback());
    if (!watch || (setup_.listener && !listener)) {
      close(watch ? "the listener stopped" : watch.error().detail);
      return {};
    }
    watch_ = std::move(*watch);
    if (listener)
      self_->monitor(listener);
    if (setup_.delay_ms > 0)
      pause(std::chrono::milliseconds{setup_.delay_ms});
    pump();
    return session_handlers(
        [this](auto& message) {
          wake();
          if constexpr (std::is_same_v<std::decay_t<decltype(message)>, view_update>)
            node().metrics->connection_wakeups.add();
          else
            session_.on(message);
          pump_after_mailbox();
        },
        [this](caf::get_atom) { on_readable(); }, [this](caf::put_atom) { clear_and_pump(awaits_writable_); },
        [this](caf::flush_atom) { clear_and_pump(pump_is_due_); }, [this](caf::ok_atom) { on_login_turn(); },
        [this](connection_resume) { clear_and_pump(paused_); }, [this](connection_tick) { on_tick(); },
        [this](connection_drain) {
          wake();
          draining_ = true;
          pump();
        });
  }

private:
  const session_environment& node() const { return session_.environment(); }

  session_environment own_environment() {
    auto environment = std::move(setup_.environment);
    environment.self = caf::actor_cast<session_client>(keep_alive_);
    environment.principal = {};
    environment.principal.host = environment.client_address = setup_.client.from.host();
    environment.sends_files = !setup_.tls;
    return environment;
  }

  /// Sends `get` when the socket is readable and `put` when it is writable. CAF matches atoms faster than structs.
  std::function<void(net::socket_event)> socket_callback() const {
    return [self = self_, address = self_->address()](net::socket_event event) {
      auto atom = event == net::socket_event::readable ? caf::get_atom::get_value() : caf::put_atom::get_value();
      if (auto alive = caf::actor_cast<caf::strong_actor_ptr>(address))
        self->send_from_network_thread(atom);
    };
  }

  bool is_logging_in() const { return awaits_tls_ || (node().sasl && !node().sasl->is_authenticated()); }

  bool may_read() const {
    return !closed_ && !paused_ && !draining_ && session_.unsent() < session_.unsent_limit() && session_.wants_input();
  }

  /// Precedes any use of the session. The listener publishes a view before it looks at `is_idle`, so none is missed.
  void wake() {
    if (sleep_.until_ns != 0) {
      sleep_.until_ns = 0;
      sleep_.is_idle = false;
    }
    view_.update();
  }

  void sleep_if_quiet() {
    auto rest_ns = std::min(session_.rest_ns(), INT64_MAX - last_moved_ns_);
    if (rest_ns == 0 || closed_)
      return;
    sleep_.until_ns = std::min(last_moved_ns_ + rest_ns, login_deadline_ns());
    sleep_.is_idle = session_.idle();
    view_.release();
  }

  /// The time that a client waits for the node does not count.
  std::int64_t login_deadline_ns() const {
    return login_turn_ && login_turns_ < login_turns_max ? INT64_MAX : login_deadline_ns_;
  }

  void on_readable() {
    if (login_deadline_ns_ == INT64_MAX) // a re-authentication does not wait for new clients either
      return read();
    node().metrics->logins_waiting.add(1);
    queued_ns_ = session_.now_ns();
    self_->use_login_thread(true);
    // A message that arrived while the actor still runs here would be handled on the network thread.
    auto on_turn = [address = self_->address()] {
      after_round([address] { caf::anon_send(caf::actor_cast<caf::actor>(address), caf::ok_atom::value); });
    };
    login_turn_ = setup_.network->logins().enter(login_turns_ > 0 && login_turns_ < login_turns_max, on_turn);
  }

  void on_login_turn() {
    const auto turn = std::exchange(login_turn_, nullptr);
    node().metrics->logins_waiting.add(-1);
    auto waited_ns = session_.now_ns() - queued_ns_;
    if (login_turns_++ < login_turns_max && login_deadline_ns_ != INT64_MAX)
      login_deadline_ns_ += waited_ns;
    if (pollfd hangup{stream_.descriptor(), POLLRDHUP, 0}; waited_ns > long_login_wait_ns && ::poll(&hangup, 1, 0) > 0)
      close("it closed the connection while it waited to log in");
    else
      read();
  }

  void read() {
    wake();
    awaits_readable_ = false;
    for (std::size_t total = 0; total < turn_bytes && may_read();) {
      auto size = stream_.read([this](std::string_view data) { receive(data); },
                               is_logging_in() ? login_read_bytes : session_.read_limit(), session_.input_room());
      if (!size) {
        size.error() == errc::end_of_input ? close(size.error().detail) : reject(size.error().detail);
        return;
      }
      finish_tls();
      last_moved_ns_ = session_.now_ns();
      total += *size;
      if (*size < net::stream::read_max_bytes)
        break;
    }
    if (!has_name_ && !session_.client_name().empty()) {
      has_name_ = true;
      entry_.client(session_.client_name());
    }
    acknowledge_input();
    pump();
  }

  /// Linux delays its ACK until the response. A client with Nagle's algorithm, such as librdkafka 2.0, holds its next
  /// requests back for that long, so they cannot share a sync with those that wait.
  void acknowledge_input() {
    auto waiting = session_.waiting_requests();
    pipelines_ = pipelines_ || waiting > 1;
    if (const int on = 1; pipelines_ && waiting > 0)
      ::setsockopt(stream_.descriptor(), IPPROTO_TCP, TCP_QUICKACK, &on, sizeof on);
  }

  void receive(std::string_view data) {
    view_.update();
    finish_tls();
    if (entry_->received_bytes.value() == 0)
      starts_like_tls_ = data.starts_with("\x16\x03");
    entry_->received_bytes.add_alone(data.size());
    if (!closed_)
      session_.receive(data);
  }

  /// A client certificate names the principal, unless SASL will.
  void finish_tls() {
    if (closed_ || !awaits_tls_ || !stream_.tls()->is_established())
      return;
    if (auto subject = stream_.tls()->peer_subject(); subject && !setup_.sasl) {
      auto user = node().security->principal_of(*subject, node().client_address);
      if (!user) {
        reject(user.error().detail);
        return;
      }
      session_.set_principal(std::move(*user));
      node().metrics->authentications.add();
      node().security->audit_login(node().principal, node().options->listener_name, "SSL");
    }
    awaits_tls_ = false;
  }

  void write() {
    std::array<std::string_view, net::stream::write_parts_max> parts;
    for (std::size_t total = 0; !awaits_writable_;) {
      auto count = session_.gather(parts, turn_bytes);
      auto buffered = stream_.buffered_bytes();
      auto in_file = session_.next_file_range();
      if (count == 0 && buffered == 0 && in_file.empty())
        break;
      auto size = in_file.empty() ? stream_.write({parts.data(), count}) : stream_.write_file(range_of(in_file));
      if (!size) {
        close(size.error().detail);
        return;
      }
      session_.consume(*size);
      entry_->sent_bytes.add_alone(*size);
      total += *size;
      auto moved = *size > 0 || stream_.buffered_bytes() < buffered;
      if (moved)
        last_moved_ns_ = last_written_ns_ = session_.now_ns();
      if (!moved || stream_.buffered_bytes() > 0 || total >= turn_bytes) {
        awaits_writable_ = true;
        watch_->wait(net::socket_event::writable);
      }
    }
    session_.set_undelivered(stream_.buffered_bytes());
  }

  /// Writes what is ready, then closes or waits for input.
  void pump() {
    if (closed_)
      return;
    // Input must reach the login queue from the network thread. A busy login thread would be a second queue before it.
    self_->use_login_thread(login_turn_ || (is_logging_in() && login_deadline_ns_ == INT64_MAX));
    if (!is_logging_in() && std::exchange(login_deadline_ns_, INT64_MAX) != INT64_MAX)
      entry_.user(node().principal.user());
    if (!session_.failure().empty())
      report_session_failure();
    if (!session_.is_revoked())
      write();
    view_.watch();
    entry_->requests.set(static_cast<std::int64_t>(session_.requests()));
    entry_->waiting_requests.set(static_cast<std::int64_t>(session_.waiting_requests()));
    entry_->unsent_bytes.set(static_cast<std::int64_t>(session_.unsent()));
    if (session_.is_revoked() || (session_.failed() && session_.unsent() == 0))
      close(session_.failure());
    else if (draining_ && session_.idle() && session_.unsent() == 0)
      close("the node is shutting down");
    else if (!awaits_readable_)
      await_input();
  }

  void await_input() {
    if (may_read()) {
      awaits_readable_ = true;
      watch_->wait(net::socket_event::readable);
    } else if (!paused_ && session_.waits_for_others()) {
      pause(budget_retry_interval);
    }
  }

  /// Lets the responses to all replies in the mailbox leave in one write.
  void pump_after_mailbox() {
    if (!session_.has_output())
      view_.watch();
    if ((session_.has_output() || !awaits_readable_ || !session_.failure().empty())
        && !std::exchange(pump_is_due_, true))
      self_->send(self_, caf::flush_atom::value);
  }

  void clear_and_pump(bool& flag) {
    wake();
    flag = false;
    pump();
  }

  void pause(std::chrono::milliseconds time) {
    paused_ = true;
    self_->delayed_send(self_, time, connection_resume{});
  }

  void on_tick() {
    node().metrics->connection_wakeups.add();
    wake();
    session_.tick();
    auto now_ns = session_.now_ns();
    if (awaits_writable_)
      session_.release_if_stalled(now_ns - last_written_ns_);
    if (now_ns > login_deadline_ns())
      reject(awaits_tls_ ? "the TLS handshake timed out" : "the SASL exchange timed out");
    else if (auto why = session_.overdue(now_ns - last_moved_ns_, session_.unsent() > 0); !why.empty() && !login_turn_)
      close(why);
    pump();
    sleep_if_quiet();
  }

  void reject(const std::string& cause) {
    if (is_logging_in())
      report_failed_login(cause);
    close(cause);
  }

  void report_session_failure() {
    const std::string cause = starts_like_tls_ && session_.requests() == 0
                                  ? "the client uses TLS, and listener " + node().options->listener_name + " does not"
                                  : session_.failure();
    if (is_logging_in())
      report_failed_login(cause);
    else if (session_.got_invalid_request() && !std::exchange(failure_reported_, true))
      setup_.network->invalid_requests().add(node().client_address, cause, session_.now_ns());
  }

  void report_failed_login(const std::string& cause) {
    if (std::exchange(failure_reported_, true))
      return;
    const auto& host = node().client_address;
    auto user = awaits_tls_ ? std::string{} : node().sasl->user();
    node().metrics->authentication_failures.add();
    node().security->audit_login(user.empty() ? node().principal : security::principal::of_user(user, host),
                                 node().options->listener_name, awaits_tls_ ? "SSL" : node().sasl->method(), cause);
    setup_.network->failed_logins().add("kafka_listener", host, user, cause, session_.now_ns());
  }

  void close(std::string_view why) {
    if (std::exchange(closed_, true))
      return;
    spdlog::debug("connection {}: closed: {}", setup_.client.from.to_string(), printable(why));
    self_->demonitor(setup_.listener); // or it would stay in the listener's list
    self_->quit();
  }

  pinned_actor* self_;
  caf::strong_actor_ptr keep_alive_; ///< so that the actor always terminates on one of its own threads
  connection_sleep& sleep_;
  connection_setup setup_;
  net::stream stream_;
  std::unique_ptr<net::socket_watch> watch_;
  session session_;
  view_follower view_;
  metrics::connection_table::entry entry_;
  bool awaits_tls_;
  std::int64_t last_moved_ns_; ///< the last byte, in or out
  std::int64_t login_deadline_ns_;
  login_queue::ticket login_turn_; ///< while it waits for one
  std::int64_t queued_ns_ = 0;
  int login_turns_ = 0;
  std::int64_t last_written_ns_ = 0;
  bool pipelines_ = false; ///< has had several requests in flight
  bool awaits_readable_ = false;
  bool awaits_writable_ = false;
  bool pump_is_due_ = false;
  bool paused_ = false;
  bool draining_ = false;
  bool closed_ = false;
  bool has_name_ = false;
  bool starts_like_tls_ = false;
  bool failure_reported_ = false;
};

class connection_actor final : public pinned_actor {
public:
  connection_actor(caf::actor_config& config, connection_setup setup, std::shared_ptr<const latest_view> latest)
      : pinned_actor(config, setup.ticket->network, setup.ticket->login),
        state_(std::make_unique<client_connection>(this, sleep_, std::move(setup), std::move(latest))) {}

  const char* name() const override { return "connection"; }
  caf::behavior make_behavior() override { return state_->start(); }
  void on_exit() override { state_.reset(); }
  const connection_sleep& sleep() const { return sleep_; }

private:
  connection_sleep sleep_;
  std::unique_ptr<client_connection> state_;
};

} // namespace

caf::actor spawn_connection(caf::actor_system& system, connection_setup setup,
                            std::shared_ptr<const latest_view> latest) {
  return system.spawn<connection_actor>(std::move(setup), std::move(latest));
}

const connection_sleep& sleep_of(const caf::actor& connection) {
  return caf::actor_cast<connection_actor*>(connection)->sleep();
}

} // namespace troupe::kafka
