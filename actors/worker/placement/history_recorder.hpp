// Writes each version of an actor's definition to __actor_history, and creates that topic for the first one.
//
// Every broker that has a replica of the topic writes every version that it sees, so a version is missed only if all of
// them stop before they have written it, and it is replaced before one is back. Compaction removes the duplicates.
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/image.hpp"

#include <troupe/cluster_access.hpp>

#include <deque>

namespace troupe::worker {

class history_recorder {
public:
  struct settings {
    node_id node;
    std::int32_t replicas = 1; ///< of the topic, if there are that many brokers; the controller adds the rest later
    /// Connects as the node, because no client may write to the topic.
    std::function<std::shared_ptr<const cluster_access>()> connect;
  };

  history_recorder(caf::event_based_actor* self, settings given) : self_(self), settings_(std::move(given)) {}

  void follow(metadata::image_ptr image, const metadata::metadata_delta& delta);

private:
  struct version {
    std::string key;
    metadata::actor_configs configs;
  };

  void note_versions();
  void send_next();
  void create_topic();
  void write(const metadata::topic& history);
  void retry_later();
  void disconnect_later();

  caf::event_based_actor* self_;
  settings settings_;
  metadata::image_ptr image_;
  std::shared_ptr<const cluster_access> cluster_; ///< only while it writes, and shortly after
  std::optional<topic_id> topic_;                 ///< as last seen
  std::map<std::string, std::string> noted_;      ///< the key of each actor's latest version
  std::deque<version> unwritten_;
  std::int64_t writes_ = 0;
  bool is_waiting_ = false;   ///< for a response or a timer
  std::int64_t failures_ = 0; ///< in a row
};

} // namespace troupe::worker
