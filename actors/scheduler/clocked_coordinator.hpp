// The clock behind use_nonblocking_clock(), and the scheduler module that owns it.
#pragma once

#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <tuple>

#include <caf/actor_system.hpp>
#include <caf/detail/thread_safe_actor_clock.hpp>

namespace troupe {

/// Callers edit the schedule under a mutex. Entries are delivered and destroyed only while it is unlocked, because both
/// run code that may use the clock. The base class is unused: CAF's schedulers declare it as their clock's type.
class nonblocking_clock final : public caf::detail::thread_safe_actor_clock {
public:
  void start(caf::actor_system& system);
  /// Drops all entries, and later ones at once.
  void stop();

  void set_ordinary_timeout(time_point due, caf::abstract_actor* self, caf::atom_value type, std::uint64_t id) override;
  void set_multi_timeout(time_point due, caf::abstract_actor* self, caf::atom_value type, std::uint64_t id) override;
  void set_request_timeout(time_point due, caf::abstract_actor* self, caf::message_id id) override;
  void cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) override;
  void cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) override;
  void cancel_timeouts(caf::abstract_actor* self) override;
  void schedule_message(time_point due, caf::strong_actor_ptr receiver, caf::mailbox_element_ptr content) override;
  void schedule_message(time_point due, caf::group target, caf::strong_actor_ptr sender, caf::message content) override;
  void cancel_all() override;

private:
  enum class timeout_kind : std::uint8_t { ordinary, multi, request };

  /// The actor, the kind, and the timeout's type or the request's id.
  using timeout_key = std::tuple<caf::actor_id, timeout_kind, std::uint64_t>;

  struct entry {
    caf::strong_actor_ptr receiver;
    caf::mailbox_element_ptr content;
    caf::group target{};                  ///< if there is no receiver
    std::optional<timeout_key> timeout{}; ///< delayed messages cannot be cancelled
  };

  using entry_map = std::multimap<time_point, entry>;

  void add(time_point due, entry added);
  void add_timeout(time_point due, caf::abstract_actor* self, timeout_key key, caf::mailbox_element_ptr content);
  void cancel_range(const timeout_key& first, const timeout_key& last);
  /// Waits until an entry is due. Empty after stop().
  entry_map::node_type next_due();

  std::mutex mutex_;
  std::condition_variable changed_;
  entry_map entries_;
  std::multimap<timeout_key, entry_map::iterator> timeouts_;
  bool is_stopped_ = false;
  std::thread thread_;
};

/// One of CAF's schedulers with a nonblocking_clock. The thread of CAF's own clock still starts, and stays idle.
template <class Coordinator>
class clocked_coordinator final : public Coordinator {
public:
  using Coordinator::Coordinator;

  static caf::actor_system::module* make(caf::actor_system& system, caf::detail::type_list<>) {
    return new clocked_coordinator(system);
  }

  nonblocking_clock& clock() noexcept override { return nonblocking_; }

  void start() override {
    nonblocking_.start(this->system());
    Coordinator::start();
  }

  void stop() override {
    Coordinator::stop();
    nonblocking_.stop();
  }

private:
  nonblocking_clock nonblocking_;
};

} // namespace troupe
