// The root of a node's actors (actors/supervision/tree.hpp). It reports when the node is ready, and carries out the two
// policies that concern the whole node: restart_all and exit. An exit message ends all actors at once, in no order.
#pragma once

#include "actors/controller/controller_access.hpp"
#include "actors/kafka/handlers/producer_ids.hpp"
#include "actors/node/migration_watch.hpp"
#include "actors/node/node_admin.hpp"
#include "actors/node/node_wiring.hpp"
#include "actors/node/quorum_watch.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace troupe {

/// What the world is told of the node's life; called on the supervisor's thread.
struct node_events {
  /// Again each time that all actors were started anew.
  std::function<void(const node_access&)> ready = [](const node_access&) {};
  /// Everything ends, and starts anew: what `ready` gave is good for nothing until it is called again.
  std::function<void(const std::string& why)> restarting = [](const std::string&) {};
  /// Empty: an orderly stop. Otherwise one sentence.
  std::function<void(const std::string&)> ended = [](const std::string&) {};
};

class node_supervisor_state {
public:
  static inline const char* name = "node_supervisor";

  explicit node_supervisor_state(node_supervisor_actor::pointer self);

  void start(std::shared_ptr<node_parts> parts, node_events events);
  void on_ready(const node_access& access);
  void on_view(const view_update& update);
  void on_metadata(const metadata_update& update);
  void on_quorum(const quorum_leader& message);
  void on_migration_reply(const controller_reply& reply);
  void on_down(const caf::down_msg& down) { children_.on_down(down); }
  void escalate(supervision::restart_policy policy, const std::string& why);
  caf::typed_response_promise<caf::strong_actor_ptr> find(const find_child& wanted);
  void stop();

private:
  enum class phase : std::uint8_t { starting, ready, restarting, stopping };

  bool is_ending() const { return phase_ >= phase::restarting; }
  void start_children();
  void watch_quorum_later();
  void start_worker_when_ready();
  void recover_later(const std::string& why);
  void recover();
  void fail(const std::string& why);

  node_supervisor_actor::pointer self_;
  std::shared_ptr<node_parts> parts_;
  node_events events_;
  node_shared shared_;
  supervision::supervisor children_;
  node_admin admin_;
  caf::actor native_listener_;
  broker_actor broker_;
  supervision::child_options worker_;                     ///< starts once the node is ready
  supervision::child_options http_;                       ///< likewise; empty without http_listener
  std::function<void(const node_access&)> host_registry_; ///< likewise; null without schema_registry_listener
  std::optional<meta_file_writer> meta_;                  ///< only without a broker
  std::optional<quorum_watch> quorum_;                    ///< only with peers
  std::optional<migration_watch> migration_;              ///< likewise
  metadata::image_ptr image_;
  phase phase_ = phase::starting;
  restart_backoff backoff_;
  std::string stop_failure_;         ///< what a stop has lost
  std::int64_t locked_since_ms_ = 0; ///< since when a restart waits for the data directory; 0: it does not
};

node_supervisor_actor::behavior_type
node_supervisor(node_supervisor_actor::stateful_pointer<node_supervisor_state> self, std::shared_ptr<node_parts> parts,
                node_events events);

} // namespace troupe
