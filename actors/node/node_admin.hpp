// The root's side of the admin listener, which starts first, stops last, and stays up when all other actors restart.
#pragma once

#include "actors/node/node_messages.hpp"
#include "actors/node/node_parts.hpp"
#include "actors/supervision/supervisor.hpp"
#include "config/node/admin_listener.hpp"

namespace troupe {

struct metadata_actors;

class node_admin {
public:
  /// The references are to the state of `root`. `fail` is called if a configured address cannot be opened.
  node_admin(node_supervisor_actor::pointer root, supervision::supervisor& children,
             const std::shared_ptr<node_parts>& parts, std::function<void(const std::string&)> fail)
      : root_(root), children_(children), parts_(parts), fail_(std::move(fail)) {}

  /// Shows the current parts, and first starts the listener or takes it over if necessary.
  void start();
  void show(view_ptr view);
  /// Starts the relay, and gives the console its way to the cluster.
  void connect(const metadata_actors& cluster);

private:
  result<caf::actor> open(const config::admin_address& where);
  void publish();

  node_supervisor_actor::pointer root_;
  supervision::supervisor& children_;
  const std::shared_ptr<node_parts>& parts_;
  std::function<void(const std::string&)> fail_;
  supervision::child_id id_ = 0;
  caf::actor listener_;
  std::shared_ptr<const admin::console_backend> console_;
  view_ptr view_ = std::make_shared<broker_view>();
};

} // namespace troupe
