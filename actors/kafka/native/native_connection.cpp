#include "actors/kafka/native/native_connection.hpp"

#include "actors/kafka/server/latest_view.hpp"
#include "actors/kafka/server/session_behavior.hpp"
#include "actors/scheduler/deadline_timer.hpp"

#include <deque>
#include <optional>

namespace troupe::kafka {

namespace {

class native_connection_state {
public:
  static inline const char* name = "native_connection";

  explicit native_connection_state(caf::event_based_actor* self) : self_(self) {}
  ~native_connection_state() { self_->demonitor(client_.address()); }

  caf::behavior start(session_environment environment, view_ptr view, const caf::actor& client,
                      std::shared_ptr<const latest_view> latest) {
    client_ = client;
    environment.self = caf::actor_cast<session_client>(self_);
    session_.emplace(std::move(environment), std::move(view));
    auto takes_views_from_messages = latest->version() == 0;
    view_.emplace(*session_, std::move(latest));
    self_->monitor(client_);
    self_->set_down_handler([this](caf::down_msg&) { self_->quit(); });
    self_->send(client_, stream_frame{stream_frame::kind::opened});
    auto deliver = [this, takes_views_from_messages](auto& message) {
      view_->update();
      if (!std::is_same_v<std::decay_t<decltype(message)>, view_update> || takes_views_from_messages)
        session_->on(message);
      pump();
    };
    return session_handlers(deliver, [this](stream_frame& frame) { on_frame(frame); });
  }

private:
  static constexpr std::int64_t tick_ms = 100;

  void on_frame(stream_frame& frame) {
    if (frame.what == stream_frame::kind::closed)
      return self_->quit();
    view_->update();
    input_.push_back(std::move(frame.data));
    pump();
  }

  void on_tick() {
    view_->update();
    session_->tick();
    pump();
  }

  void pump() {
    for (write(); !input_.empty() && session_->wants_input(); write()) {
      session_->receive(input_.front().view());
      owed_bytes_ += static_cast<std::uint32_t>(input_.front().size());
      input_.pop_front();
    }
    if (owed_bytes_ >= stream_window_bytes / 4)
      self_->send(client_, stream_frame{stream_frame::kind::credit, {}, std::exchange(owed_bytes_, 0)});
    if (session_->failed()) {
      self_->send(client_, stream_frame::closing(session_->failure()));
      self_->quit();
    }
    const auto rest_ns = !input_.empty() ? 0 : session_->idle() ? INT64_MAX : session_->rest_ns();
    if (rest_ns < INT64_MAX)
      timer_.set(timer_.now_ms() + std::max(tick_ms, rest_ns / ns_per_ms));
    view_->watch();
    if (rest_ns > 0)
      view_->release();
  }

  // Responses need no window: a client reserves memory for a fetch before it sends it.
  void write() {
    std::vector<char> out;
    for (session_->drain(out, stream_window_bytes); !out.empty(); session_->drain(out, stream_window_bytes)) {
      self_->send(client_, stream_frame{stream_frame::kind::data, bytes::copy_of({out.data(), out.size()})});
      out.clear();
    }
  }

  caf::event_based_actor* self_;
  caf::actor client_;
  std::optional<session> session_;
  std::optional<view_follower> view_;
  std::deque<bytes> input_; ///< bounded by the client's window
  std::uint32_t owed_bytes_ = 0;
  deadline_timer timer_{self_, [this] { on_tick(); }};
};

} // namespace

caf::actor spawn_native_connection(caf::actor_system& system, session_environment environment, view_ptr view,
                                   const caf::actor& client) {
  return spawn_native_connection(system, std::move(environment), std::move(view), client,
                                 std::make_shared<latest_view>());
}

caf::actor spawn_native_connection(caf::actor_system& system, session_environment environment, view_ptr view,
                                   const caf::actor& client, std::shared_ptr<const latest_view> latest) {
  return system.spawn([=](caf::stateful_actor<native_connection_state>* self) {
    return self->state.start(environment, view, client, latest);
  });
}

} // namespace troupe::kafka
