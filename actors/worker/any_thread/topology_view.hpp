// What a node knows about the topics and actors around an instance. It is constant, so any thread may read it.
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

#include <troupe/handler_traits.hpp>

namespace troupe::worker {

/// The value of message.timestamp.before.max.ms or .after.max.ms that accepts any timestamp.
constexpr std::int64_t no_timestamp_limit_ms = INT64_MAX;

/// What a topic refuses. An empty member has no limit.
struct topic_limits {
  std::optional<std::int64_t> before_ms{}; ///< how far a timestamp may be behind the clock
  std::optional<std::int64_t> after_ms{};  ///< or ahead of it
  std::optional<std::int64_t> batch_bytes{};
  bool needs_key = false;
};

struct topic_catalog {
  /// 0 if the topic does not exist.
  std::int32_t partitions_of(const std::string& topic) const;
  /// If its brokers have the defaults of this node.
  topic_limits likely_limits_of(const std::string& topic) const;
  /// Without those that a node that is no broker takes from its own defaults.
  topic_limits known_limits_of(const std::string& topic) const;

  metadata::image_ptr image;
  std::shared_ptr<const metadata::topic_defaults> defaults;
  node_id node;
  bool is_broker = true;
};

/// An actor whose traits are unknown may have windows.
actor_graph::actor graph_actor_of(const metadata::actor_definition& definition,
                                  const std::optional<handler_traits>& known_traits);

} // namespace troupe::worker
