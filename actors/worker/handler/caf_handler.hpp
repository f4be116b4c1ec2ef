// Makes a CAF actor look like any other handler to its host. Each call is a request, and lasts for a caf_turn.
#pragma once

#include "actors/worker/any_thread/crash_guard.hpp"
#include "actors/worker/handler/caf_turn.hpp"

#include <troupe/actor_handler.hpp>

#include <deque>

namespace troupe::worker {

/// To an instance: its source has asked for a turn.
struct turn_wanted {};

class caf_handler final : public troupe::detail::any_handler {
public:
  struct host {
    caf::event_based_actor* self;
    caf::actor owner{}; ///< gets turn_wanted; may be null
    /// The response has arrived. finish_call() must follow.
    std::function<void()> resume;
    /// The actor has crashed the process during a call. It is called on another thread, and may be empty.
    std::function<void(const crash_report&)> on_crash{};
    bool is_source = false; ///< it gets troupe::started
  };

  caf_handler(host owner, call_state& state, std::function<caf::actor(caf::actor_system&)> spawn);
  caf_handler(const caf_handler&) = delete;
  caf_handler& operator=(const caf_handler&) = delete;
  ~caf_handler() override;

  void start(context& in) override;
  void handle(const message& input, context& in) override;
  void expired(const timer& due, context& in) override;
  void closed(const window& done, context& in) override;
  bool has_expired() const override { return true; }
  bool has_closed() const override { return true; }
  /// Calls a source with the next message that it has sent to started::turns. False if there is none.
  bool take_turn(context& in);

  bool is_awaited() const noexcept { return is_awaited_; }
  /// Replies with the response, or throws what the actor has thrown.
  void finish_call(context& in);
  /// Throws if the actor has ended between calls, or has used a context after its call.
  void check_alive() const;
  bool has_ended_idle() const noexcept { return idle_error_.has_value(); }

private:
  struct turn {
    caf::message content;
    caf::response_promise done;
  };

  void spawn();
  void accept_turns();
  void ask(const caf::message& arguments, context& in);
  void on_response(caf::error outcome);
  void check_late_use() const;
  void on_down(const caf::down_msg& down);
  [[noreturn]] void throw_failure(const caf::error& outcome);
  std::uint64_t schema_refusals() const;

  host host_;
  call_state& state_;
  std::function<caf::actor(caf::actor_system&)> spawn_;
  caf::actor actor_;
  /// The contexts of recent calls. Each has its own address, so that a late use through a reference is noticed too.
  std::shared_ptr<std::array<context, 256>> contexts_ = std::make_shared<std::array<context, 256>>();
  std::size_t calls_ = 0;
  std::shared_ptr<caf_turn> turn_;
  std::shared_ptr<bool> pending_; ///< a response counts only while this lives
  caf::error outcome_;
  std::optional<std::string> idle_error_;
  std::deque<turn> turns_;
  caf::response_promise turn_done_;
  std::string_view expected_;         ///< the first parameter of the current call
  std::uint64_t refusals_before_ = 0; ///< schema_refusals() at the start of the call
  bool is_awaited_ = false;
  bool is_starting_ = false;
  std::optional<actor_crash_guard> guard_;
};

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::turn_wanted)
