// A listener's newest view, shared with its connections.
#pragma once

#include "actors/interface/broker_view.hpp"
#include "actors/supervision/latest_value.hpp"

#include <atomic>
#include <vector>

namespace troupe::kafka {

class session;

/// Each connection looks here before it handles a message or a request, so a change that one connection has confirmed
/// is visible on all, and few need to be woken for it. Thread-safe.
class latest_view : public supervision::latest_value<broker_view> {
public:
  /// Also sends the view to the connections that wait for it.
  void set(const view_ptr& view);
  /// The number of views so far.
  std::uint64_t version() const { return version_; }
  /// Sends `connection` one view_update as soon as version() exceeds `seen`.
  void wake_after(std::uint64_t seen, const session_client& connection) const;

private:
  std::atomic<std::uint64_t> version_{0};
  mutable std::mutex waiters_mutex_;
  mutable std::vector<caf::actor_addr> waiters_;
};

/// Whether the change may end a Produce or Fetch that is waiting.
bool interrupts_requests(const broker_view& before, const broker_view& after);

/// Keeps one session's view current.
class view_follower {
public:
  view_follower(session& follower, std::shared_ptr<const latest_view> latest)
      : session_(follower), latest_(std::move(latest)) {}

  /// Call this before each input to the session.
  void update();
  /// Call this afterwards. It asks for a view_update if a request waits for new metadata.
  void watch();
  /// Drops the session's view, so that it keeps no old metadata in memory. The session needs update() before any use.
  void release();

private:
  session& session_;
  std::shared_ptr<const latest_view> latest_;
  std::uint64_t seen_ = 0;
  std::uint64_t watched_ = UINT64_MAX;
};

} // namespace troupe::kafka
