// Sends the requests of one shard straight to the actors of its groups. Thread-safe.
//
// Requests for a group without an actor go to the shard. While the shard has any, later ones follow them there, so the
// commits of one connection keep their order when an actor starts.
#pragma once

#include "actors/coordinator/group_calls.hpp"

#include <mutex>

namespace troupe {

using group_call_receiver = caf::typed_actor<caf::reacts_to<group_call_ptr>>;

class group_routes {
public:
  void send(group_request request, const group_call_receiver& shard);

  // The rest is for the shard.

  /// Sends a call to its group's open route.
  void forward(group_call_ptr call);
  /// The shard has answered, forwarded or held a call from send().
  void received(const std::string& group);
  /// Opens a route and forwards `held` first.
  void open(const std::string& group, group_call_receiver actor, std::vector<group_call_ptr> held);
  /// With `handled`, only if the actor was sent no more calls than that.
  bool close(const std::string& group, std::optional<std::uint64_t> handled = {});

private:
  struct route {
    group_call_receiver actor;
    std::uint64_t sent = 0;   ///< to the actor
    std::size_t at_shard = 0; ///< in the shard's mailbox

    void deliver(group_call_ptr call);
  };

  std::mutex mutex_;
  std::map<std::string, route> routes_;
};

} // namespace troupe
