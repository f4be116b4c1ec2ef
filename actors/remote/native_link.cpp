#include "actors/remote/native_link.hpp"

#include "actors/scheduler/deadline_timer.hpp"

#include <optional>

namespace troupe::remote {

namespace {

class native_link_state {
public:
  static inline const char* name = "native_link";

  explicit native_link_state(caf::event_based_actor* self) : self_(self) {}
  ~native_link_state() { self_->demonitor(other_end_.address()); }

  caf::behavior start(link_settings settings, const caf::actor& listener, const security::principal& who) {
    settings_ = std::move(settings);
    pipeline_.emplace(settings_.options, clock_ns());
    self_->set_down_handler([this](caf::down_msg&) { lose("the connection was closed"); });
    talk_to(listener);
    self_->send(listener, open_stream{node_id{settings_.node}, who, self_, settings_.watch});
    pump();
    return {
        [this](stream_frame& m) { on_frame(m); },
        [this](const link_call& m) {
          pipeline_->submit(m.call);
          pump();
        },
        [this](link_leave) {
          is_leaving_ = true;
          pump();
        },
        [this](link_close) { self_->quit(); },
    };
  }

private:
  static constexpr std::int64_t tick_ms = 100;
  static constexpr std::int64_t slow_ms = 500;

  std::int64_t clock_ns() const { return std::chrono::nanoseconds{self_->clock().now().time_since_epoch()}.count(); }

  void talk_to(const caf::actor& actor) {
    self_->demonitor(std::exchange(other_end_, actor).address());
    self_->monitor(actor);
  }

  void on_frame(const stream_frame& frame) {
    if (frame.what == stream_frame::kind::closed)
      return lose(std::string{frame.data.view()});
    if (!std::exchange(is_open_, true))
      talk_to(caf::actor_cast<caf::actor>(self_->current_sender()));
    unconfirmed_bytes_ -= frame.credit_bytes;
    auto was_ready = pipeline_->is_ready();
    if (auto taken = pipeline_->receive(frame.data.view(), clock_ns()); !taken)
      return lose(taken.error().message());
    if (!was_ready && pipeline_->is_ready())
      self_->send(settings_.owner, link_up{caf::actor_cast<link_handle>(self_)});
    pump();
  }

  void on_tick() {
    if (auto in_time = pipeline_->tick(clock_ns()); !in_time)
      return lose(in_time.error().detail);
    if (pipeline_->late_ms(clock_ns()) >= slow_ms)
      self_->send(settings_.owner, link_slow{caf::actor_cast<link_handle>(self_)});
    pump();
  }

  void pump() {
    std::vector<char> out;
    if (is_open_ && unconfirmed_bytes_ < stream_window_bytes)
      pipeline_->drain(out, stream_window_bytes - unconfirmed_bytes_, clock_ns());
    unconfirmed_bytes_ += out.size();
    for (std::size_t at = 0; at < out.size(); at += stream_window_bytes) {
      auto piece = std::string_view{out.data(), out.size()}.substr(at, stream_window_bytes);
      self_->send(other_end_, stream_frame{stream_frame::kind::data, bytes::copy_of(piece)});
    }
    if (is_leaving_ && pipeline_->is_idle())
      self_->quit();
    else if (!pipeline_->is_ready() || !pipeline_->is_idle())
      timer_.set(timer_.now_ms() + tick_ms + std::max<std::int64_t>(pipeline_->patience_left_ms(clock_ns()), 0));
  }

  // Calls fail when they are destroyed, whether in the pipeline or in the mailbox.
  void lose(const std::string& why) {
    auto where = settings_.node < 0 ? std::string{} : "broker " + std::to_string(settings_.node) + ": ";
    self_->send(settings_.owner, link_trouble{caf::actor_cast<link_handle>(self_), where + why});
    self_->quit();
  }

  caf::event_based_actor* self_;
  link_settings settings_;
  std::optional<pipeline> pipeline_;
  caf::actor other_end_;
  std::size_t unconfirmed_bytes_ = 0;
  bool is_open_ = false;
  bool is_leaving_ = false;
  deadline_timer timer_{self_, [this] { on_tick(); }};
};

} // namespace

link_factory native_links(caf::actor listener, security::principal principal) {
  return
      [listener = std::move(listener), who = std::move(principal)](caf::actor_system& system, link_settings settings) {
        return caf::actor_cast<link_handle>(system.spawn(
            [=](caf::stateful_actor<native_link_state>* self) { return self->state.start(settings, listener, who); }));
      };
}

} // namespace troupe::remote
