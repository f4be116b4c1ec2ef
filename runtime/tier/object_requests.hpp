// Decides which broker changes an object for a command, and whether the metadata allow that. Pure.
#pragma once

#include "runtime/metadata/image.hpp"

namespace troupe::tier {

/// The folder with the objects of an unfinished `troupe tier attach`.
std::string attaching_folder(std::string_view cluster_id);
/// Where that command keeps the group offsets of the disks.
std::string saved_offsets_key(std::string_view cluster_id, std::uint64_t generation);
/// Marks a topic for which the disks have been chosen, until the cluster is attached. Each topic has an object of its
/// own, because no object is ever overwritten.
std::string kept_topic_key(std::string_view cluster_id, std::uint64_t generation, topic_id topic);
/// The topic, if `key` is such a marker of this generation.
std::optional<topic_id> kept_topic_of(std::string_view cluster_id, std::uint64_t generation, std::string_view key);

/// The leader of the partition whose folder has `key`, or `self` if there is none.
node_id writer_of_key(const metadata::metadata_image& image, const std::string& key, node_id self);
/// In a partition: only for its next commit, or the head of its last one. So no committed object is overwritten.
bool may_write_key(const metadata::metadata_image& image, const std::string& key, std::string_view content);
/// In a partition: only what its own history has not written, and heads that it has superseded.
bool may_remove_key(const metadata::metadata_image& image, const std::string& key);

} // namespace troupe::tier
