// What a session needs to know to serve a request: the metadata, and the actor of each partition that is led here.
// Both in one immutable value, so that a topic is never seen before its partitions can be reached.
#pragma once

#include "actors/interface/cluster_handles.hpp"
#include "actors/interface/group_messages.hpp"
#include "actors/interface/metadata_messages.hpp"
#include "actors/interface/node_health.hpp"
#include "actors/interface/session_messages.hpp"
#include "actors/interface/share_reply.hpp"
#include "actors/interface/transaction_messages.hpp"
#include "runtime/metadata/image.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe {

/// The topics whose metadata a client needs.
struct topic_scope {
  std::optional<std::set<std::string>> names{}; ///< nothing: all topics

  static topic_scope none() { return {std::set<std::string>{}}; }
  template <class Names>
  static topic_scope of(const Names& names) {
    return {std::set<std::string>(std::begin(names), std::end(names))};
  }
  static topic_scope only(const std::string& name) { return {std::set{name}}; }

  bool contains(const std::string& name) const { return !names || names->contains(name); }
  bool includes(const topic_scope& other) const {
    return !names
           || (other.names && std::ranges::all_of(*other.names, [this](const auto& one) { return contains(one); }));
  }
  void add(const topic_scope& other) {
    if (names && other.names)
      names->insert(other.names->begin(), other.names->end());
    else
      names.reset();
  }

  bool operator==(const topic_scope&) const = default;
};

/// To a client inside a node. The broker that it asks may learn of the change a little later.
struct metadata_changed {};

/// The partitions of one topic, by partition id; an empty handle where the partition is not on this node.
using topic_routes = std::shared_ptr<const std::vector<partition_actor>>;

using route_map = metadata::persistent_map<topic_id, topic_routes>;
using route_editor = route_map::editor;

/// Tells cheaply what differs between two views of one broker.
struct view_versions {
  /// Rises with each change to the metadata, except for the progress of uploads and mirrors. 0: it is not tracked.
  std::uint64_t layout = 0;
  std::uint64_t lost_routes = 0; ///< rises when a replica here stops, changes its role or may have left the ISR

  bool is_same_as(const view_versions& other) const {
    return layout != 0 && layout == other.layout && lost_routes == other.lost_routes;
  }
};

struct broker_view {
  metadata::image_ptr image = metadata::metadata_image::empty();
  route_map routes; ///< a copy costs nothing

  /// Those of which there is a replica here that follows, in the same way.
  route_map followers;

  /// The nodes that can be asked for replicas that do not lead. Only native clients are told them.
  std::map<node_id, replica_reader> readers;

  /// Set by a session while its node is isolated.
  std::shared_ptr<const isolation> isolated{};

  view_versions versions{};

  /// The topics that a gateway has asked for; null: all. The image says nothing about the others.
  std::shared_ptr<const topic_scope> scope{};

  bool covers(const topic_scope& topics) const { return !scope || scope->includes(topics); }

  /// Clients must neither use this partition here, nor be told its leader.
  bool is_in_doubt(const metadata::partition& state) const { return isolated && isolated->affects(state); }

  /// Returns the previous image.
  metadata::image_ptr set_image(metadata::image_ptr next, metadata::metadata_delta delta);
  void set_routes(const topic_id& topic, topic_routes to) { replace(routes, topic, std::move(to)); }
  void set_followers(const topic_id& topic, topic_routes to) { replace(followers, topic, std::move(to)); }
  void erase_routes(const topic_id& topic) {
    replace(routes, topic, nullptr);
    replace(followers, topic, nullptr);
  }

  /// Null if the partition is not led here.
  const partition_actor* find(const topic_id& topic, std::int32_t partition) const {
    return find(routes, topic, partition);
  }
  /// Null if no replica here follows.
  const partition_actor* find_follower(const topic_id& topic, std::int32_t partition) const {
    return find(followers, topic, partition);
  }

private:
  void replace(route_map& in, const topic_id& topic, topic_routes to);
  static const partition_actor* find(const route_map& in, const topic_id& topic, std::int32_t partition) {
    auto* found = in.find(topic);
    if (!found || partition < 0 || static_cast<std::size_t>(partition) >= (*found)->size())
      return nullptr;
    auto& actor = (**found)[static_cast<std::size_t>(partition)];
    return actor ? &actor : nullptr;
  }
};

/// The other interface of a partition that is on this node. Those of other nodes, which a gateway stands for, lack it.
inline partition_admin_actor admin_of(const partition_actor& partition) {
  return caf::actor_cast<partition_admin_actor>(partition);
}

using view_ptr = std::shared_ptr<const broker_view>;

/// Pushes a newer view to a listener, and by it to the sessions that it concerns.
struct view_update {
  view_ptr view;
};

using view_subscriber = caf::typed_actor<caf::reacts_to<view_update>>;

/// Asks for the newest view and for each later one, as far as they cover `topics`. A further subscription adds topics.
struct view_subscription {
  view_subscriber subscriber;
  topic_scope topics{};
  bool is_producer = false; ///< it must learn of new partitions within a second, or a rescale could reorder records
};

/// A session's own alarm: see operation_context::wake_after.
struct request_deadline {
  request_tag tag;
};

/// Everything that a session is sent.
using session_client =
    partition_client::extend<caf::reacts_to<controller_reply>, caf::reacts_to<producer_id_reply>,
                             caf::reacts_to<view_update>, caf::reacts_to<request_deadline>,
                             caf::reacts_to<delete_records_reply>, caf::reacts_to<partition_size_reply>,
                             caf::reacts_to<active_producers_reply>, caf::reacts_to<group_reply>,
                             caf::reacts_to<transaction_reply>, caf::reacts_to<share_reply>>;

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::metadata_changed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::view_update)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::request_deadline)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::view_subscription)
