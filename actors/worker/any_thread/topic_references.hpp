// What an actor's commits say about a topic that has no recorded owner: one of a release before 0.10.0, of a cluster
// whose upgrade is not finalized, or of Apache Kafka.
#pragma once

#include "runtime/metadata/topic_owner.hpp"

#include <troupe/group_types.hpp>

namespace troupe::metadata {
class metadata_image;
}

namespace troupe::worker {

struct placed_settings;

struct role_topic {
  metadata::topic_role role;
  std::string name;
  topic_id id;
  /// Of a promoted mirror: the id at the link's source, which the copied commits have.
  std::optional<topic_id> source_id{};
};

/// With the source's id, if `image` has the topic as a mirror. Nothing if it lacks the topic.
std::optional<role_topic> find_role_topic(const metadata::metadata_image& image, const std::string& actor,
                                          metadata::topic_role role);

/// Whether the commits show that the actor has used the topic in this role, whatever its type is.
bool commits_refer_to(const client::offset_map& commits, const role_topic& topic);

/// Whether the actor has an offset in its repartition topic. For a type that repartitions this is enough, because the
/// commits of one without state may have no metadata.
bool has_forwarding_offset(const client::offset_map& commits, const role_topic& topic);

/// If the changelog is a promoted mirror, the commits that the link has copied name the source's topic. Makes them name
/// this one, as adopt_copied_changelog() allows. False if that is not allowed, because state and offsets are of
/// different moments. A job has no metadata of links.
bool adopt_promoted_changelog(const placed_settings& actor, const topic_id& changelog, partition_id partition,
                              client::offset_map& commits);

} // namespace troupe::worker
