// The copies that a node keeps of instances that run elsewhere. Part of a placed actor's state.
#pragma once

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/restorer.hpp"
#include "runtime/worker/placement/placement.hpp"

namespace troupe::worker {

/// From a standby to its placed actor: it has read the changelog to its end.
struct standby_warm {
  std::int32_t instance = 0;
};

class standbys {
public:
  /// `on_change` is called when list() has changed by itself.
  standbys(caf::event_based_actor* self, supervision::supervisor& children,
           std::shared_ptr<const placed_settings> actor, std::function<void()> on_change)
      : self_(self), children_(children), actor_(std::move(actor)), on_change_(std::move(on_change)) {}

  /// Starts and stops standbys until there is one for each of these instances.
  void keep(const std::set<std::int32_t>& instances, topic_id changelog);
  /// Stops the instance's standby, and returns what it has restored; null if there is none.
  std::shared_ptr<restorer> take(std::int32_t instance);
  void on(const standby_warm& notice);
  standby_list list() const;

private:
  struct kept_copy {
    topic_id changelog;
    status_entry status;
    supervision::child_id id = 0;
    caf::actor running{};
    std::shared_ptr<restorer> copy{};
  };

  void add(std::int32_t instance, topic_id changelog);

  caf::event_based_actor* self_;
  supervision::supervisor& children_;
  std::shared_ptr<const placed_settings> actor_;
  std::function<void()> on_change_;
  std::map<std::int32_t, kept_copy> copies_;
};

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::standby_warm)
