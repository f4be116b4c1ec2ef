// A listener's newest view, shared with its connections.
#pragma once

#include "actors/interface/broker_view.hpp"

#include <mutex>

namespace troupe::kafka {

/// Connections get their view_update messages one by one, on other threads. Each also looks here before it reads a
/// request, so a change that one connection has confirmed is visible on all.
class latest_view {
public:
  void set(view_ptr view) {
    const std::lock_guard lock{mutex_};
    view_.swap(view);
  }

  view_ptr get() const {
    const std::lock_guard lock{mutex_};
    return view_;
  }

private:
  mutable std::mutex mutex_;
  view_ptr view_;
};

} // namespace troupe::kafka
