#include "actors/remote/link.hpp"

#include "actors/remote/link_threads.hpp"
#include "actors/scheduler/migrating_actor.hpp"
#include "runtime/base/text.hpp"
#include "runtime/net/name_cache.hpp"
#include "runtime/net/stream.hpp"

#include <chrono>
#include <cstring>
#include <spdlog/spdlog.h>

namespace troupe::remote {

/// INTERNAL: the addresses of the node, from whoever asked the name service.
struct link_resolved {
  result<std::vector<socket_address>> addresses;
};
/// INTERNAL: an OAUTHBEARER token, from the thread that waited for it.
struct link_token {
  result<std::string> token;
};

} // namespace troupe::remote

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote::link_resolved)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote::link_token)

namespace troupe::remote {

namespace {

constexpr auto link_tick_interval = std::chrono::milliseconds{100};
/// A node that was paused is quiet, and its connections stay: who waits so long for it asks who leads now.
constexpr std::int64_t link_slow_ms = 500;
/// About this much is encoded at a time. Further requests wait as calls, which share their bytes.
constexpr std::size_t link_write_bytes = 256 * limits::kib;
/// A link reads or writes about this much before the thread's other links get their turn.
constexpr std::size_t link_turn_bytes = 1 * limits::mib;
/// How long a closing link tries to send what it has.
constexpr std::int64_t link_linger_ns = 2'000 * ns_per_ms;
constexpr const char* link_not_needed = "the connection is no longer needed";

class socket_link_state {
public:
  static inline const char* name = "remote_link";

  explicit socket_link_state(caf::event_based_actor* self) : self_(self) {}

  caf::behavior start(link_settings settings) {
    settings_ = std::move(settings);
    pipeline_.emplace(settings_.options, clock_ns());
    auto thread = link_thread_for(self_->system(), settings_.server);
    if (!thread) {
      lose(thread.error().detail);
      return {};
    }
    thread_ = std::move(*thread);
    self_->set_exit_handler([this](caf::exit_msg&) { close(); });
    self_->delayed_send(self_, link_tick_interval, caf::tick_atom::value);
    look_up_server();
    if (!pipeline_)
      return {};
    return {
        [this](caf::get_atom) { on_readable(); },
        [this](caf::put_atom) { on_writable(); },
        [this](caf::flush_atom) {
          pump_is_due_ = false;
          pump();
        },
        [this](const link_call& m) { submit(m.call); },
        [this](caf::tick_atom) { on_tick(); },
        [this](link_leave) { is_leaving_ = true; },
        [this](link_close) { close(); },
        [this](link_token& m) {
          login_->start(std::move(m.token), clock_ns());
          pump();
        },
        [this](const link_resolved& m) { connect(m.addresses); },
    };
  }

  const loop_threads::lease& thread() const { return thread_; }

private:
  std::int64_t clock_ns() const { return std::chrono::nanoseconds{self_->clock().now().time_since_epoch()}.count(); }
  caf::actor handle() const { return caf::actor_cast<caf::actor>(self_); }

  // --- connecting ---

  void log_step(std::string_view step) const {
    spdlog::debug("remote: {}: {}", printable(settings_.server.to_string()), printable(step));
  }

  void look_up_server() {
    log_step("connecting");
    if (auto addresses = resolve(settings_.server, false))
      return connect(addresses);
    auto has_tls = settings_.options.security && uses_tls(settings_.options.security->settings.protocol);
    self_->system().spawn<caf::detached>([server = settings_.server, link = handle(), has_tls] {
      caf::anon_send(link,
                     link_resolved{has_tls ? net::name_cache::of_process().look_up(server) : resolve(server, true)});
    });
  }

  void connect(const result<std::vector<socket_address>>& addresses) {
    if (!addresses)
      return lose(addresses.error().message());
    net::ssl_ptr session;
    if (const auto& wanted = settings_.options.security) {
      if (!wanted->tls)
        return lose(wanted->tls.error().detail, errc::authentication_failed);
      if (*wanted->tls)
        session = (*wanted->tls)->connecting(settings_.server.host);
      if (uses_sasl(wanted->settings.protocol))
        login_.emplace(*pipeline_, wanted->settings);
    }
    auto descriptor = begin_connect((*addresses)[settings_.attempt % addresses->size()]);
    if (!descriptor)
      return cannot_connect(descriptor.error().detail);
    stream_.emplace(net::unique_socket{*descriptor}, std::move(session));
    // CAF matches atoms faster than structs.
    auto watch = net::socket_watch::create(thread_, *descriptor, [address = self_->address()](net::socket_event event) {
      if (auto link = caf::actor_cast<caf::actor>(address); event == net::socket_event::readable)
        caf::anon_send(link, caf::get_atom::value);
      else
        caf::anon_send(link, caf::put_atom::value);
    });
    if (!watch)
      return cannot_connect(watch.error().detail);
    watch_ = std::move(*watch);
    await_writable();
  }

  void cannot_connect(const std::string& cause) { lose("cannot connect to the broker: " + cause); }

  void log_in_when_due() {
    if (!login_ || !pipeline_->is_ready() || !login_->take_due(clock_ns()))
      return;
    if (!login_->needs_token())
      return login_->start({}, clock_ns());
    self_->system().spawn<caf::detached>([from = settings_.options.security, link = handle()] {
      caf::anon_send(link, link_token{from->settings.token()});
    });
  }

  // --- responses ---

  void on_readable() {
    if (!read())
      return;
    watch_->wait(net::socket_event::readable);
    if (pipeline_->is_ready() && (!login_ || login_->has_succeeded()) && !std::exchange(is_announced_, true))
      self_->send(settings_.owner, link_up{caf::actor_cast<link_handle>(self_)});
    pump();
  }

  /// False if the connection is lost.
  bool read() {
    result<void> taken;
    result<std::size_t> size = net::stream::read_max_bytes;
    for (std::size_t total = 0; taken && size && *size == net::stream::read_max_bytes && total < link_turn_bytes;
         total += size.value_or(0))
      size = stream_->read([&](std::string_view data) {
        has_responses_ = is_announced_;
        if (taken)
          taken = pipeline_->receive(data, clock_ns());
      });
    if (!taken)
      lose(taken.error().message(), taken.error().code);
    else if (login_ && login_->failure()) // before the broker's close, which follows a rejection
      lose(login_->failure()->detail, login_->failure()->code);
    else if (!size && size.error() == errc::end_of_input)
      lose(cause_of_close());
    else if (!size)
      lose(size.error().detail, is_announced_ ? errc::io_error : errc::authentication_failed);
    return pipeline_.has_value();
  }

  std::string cause_of_close() const {
    return has_responses_ ? "the node closed the connection"
                          : "the node closed the connection at once: check that security.protocol matches its listener";
  }

  // --- requests ---

  /// The calls that are in the mailbox together leave in one write.
  void submit(const call_ptr& call) {
    has_one_way_calls_ |= !call->what().is_answered();
    pipeline_->submit(call);
    if (!awaits_writable_ && !std::exchange(pump_is_due_, true))
      self_->send(self_, caf::flush_atom::value);
  }

  void await_writable() {
    awaits_writable_ = true;
    watch_->wait(net::socket_event::writable);
  }

  void on_writable() {
    awaits_writable_ = false;
    if (!std::exchange(is_connected_, true)) {
      if (auto problem = net::connect_error(stream_->descriptor()); problem != 0)
        return cannot_connect(std::strerror(problem));
      log_step("connected");
      watch_->wait(net::socket_event::readable);
    }
    pump();
  }

  bool has_unsent() const { return written_bytes_ < out_.size() || stream_->buffered_bytes() > 0; }

  /// False if the socket has failed.
  bool write() {
    for (std::size_t total = 0; !awaits_writable_;) {
      if (!has_unsent()) {
        for (auto& call : std::exchange(one_way_calls_, {}))
          call->sent();
        out_.clear();
        written_bytes_ = 0;
        if (total < link_turn_bytes)
          pipeline_->drain(out_, link_write_bytes, clock_ns(), &one_way_calls_);
        else
          await_writable();
        if (out_.empty())
          break;
      }
      const std::string_view rest{out_.data() + written_bytes_, out_.size() - written_bytes_};
      auto size = stream_->write({&rest, rest.empty() ? 0U : 1U});
      if (!size)
        return false;
      written_bytes_ += *size;
      total += *size;
      if (has_unsent() && (*size == 0 || stream_->buffered_bytes() > 0 || total >= link_turn_bytes))
        await_writable();
    }
    return true;
  }

  void pump() {
    if (!is_connected_)
      return;
    log_in_when_due();
    if (login_ && login_->failure()) {
      lose(login_->failure()->detail, login_->failure()->code);
    } else if (!write()) {
      if (read()) // a TLS alert may say why
        lose(cause_of_close());
    } else if (close_by_ns_ && ((!has_unsent() && !pipeline_->has_unwritten()) || clock_ns() >= *close_by_ns_)) {
      lose(link_not_needed);
    }
  }

  // --- ending ---

  void on_tick() {
    if (auto in_time = pipeline_->tick(clock_ns()); !in_time)
      return lose(in_time.error().detail);
    if (pipeline_->late_ms(clock_ns()) >= link_slow_ms)
      self_->send(settings_.owner, link_slow{caf::actor_cast<link_handle>(self_)});
    if (out_.empty() && out_.capacity() > 2 * link_turn_bytes)
      out_ = std::vector<char>{};
    is_leaving_ && pipeline_->is_idle() ? close() : pump();
    if (pipeline_)
      self_->delayed_send(self_, link_tick_interval, caf::tick_atom::value);
  }

  // A request with acks=0 is never retried, so it gets some time to leave.
  void close() {
    if (!is_announced_ || !has_one_way_calls_)
      return lose(link_not_needed);
    if (!close_by_ns_)
      close_by_ns_ = clock_ns() + link_linger_ns;
    pump();
  }

  /// The actor handles no message afterwards.
  void lose(const std::string& why, errc code = errc::io_error) {
    log_step(why);
    watch_.reset();
    stream_.reset();
    pipeline_.reset(); // fails the calls in flight
    one_way_calls_.clear();
    self_->send(settings_.owner,
                link_trouble{caf::actor_cast<link_handle>(self_), settings_.server.to_string() + ": " + why, code});
    self_->quit();
  }

  caf::event_based_actor* self_;
  link_settings settings_;
  loop_threads::lease thread_;
  std::optional<sasl_login> login_;  ///< empty without SASL
  std::optional<pipeline> pipeline_; ///< empty once the connection is lost
  std::optional<net::stream> stream_;
  std::unique_ptr<net::socket_watch> watch_;
  std::vector<char> out_;               ///< encoded requests
  std::size_t written_bytes_ = 0;       ///< of out_
  std::vector<call_ptr> one_way_calls_; ///< those in out_ with acks=0, which succeed when the socket has taken it all
  std::optional<std::int64_t> close_by_ns_; ///< set: closes once all is sent
  bool is_connected_ = false;
  bool is_announced_ = false;
  bool is_leaving_ = false;    ///< ends once nothing waits for a response
  bool has_responses_ = false; ///< beyond ApiVersions and SASL
  bool has_one_way_calls_ = false;
  bool awaits_writable_ = false;
  bool pump_is_due_ = false;
};

struct on_link_thread {
  static wake_on of(const caf::type_erased_tuple&) { return wake_on::home_loop_always; }
};

caf::behavior socket_link(migrating_actor<caf::stateful_actor<socket_link_state>, on_link_thread>* self,
                          link_settings settings) {
  auto behavior = self->state.start(std::move(settings));
  self->set_home(self->state.thread());
  return behavior;
}

} // namespace

link_handle open_link(caf::actor_system& system, link_settings settings) {
  return caf::actor_cast<link_handle>(system.spawn(socket_link, std::move(settings)));
}

} // namespace troupe::remote
