// The config in which a restored topic names the topic that it is a copy of.
#pragma once

#include "runtime/metadata/image.hpp"

namespace troupe::metadata {

constexpr std::string_view restored_from_key = "remote.log.restored.from";

/// The config's value for a copy of the topic.
inline std::string origin_of(const metadata_image& image, const topic& original) {
  return image.cluster_id() + '/' + original.id.to_string();
}

/// Whether the original is one of this cluster's topics, or a deleted one whose objects are still kept.
inline bool is_copy_of_own_topic(const metadata_image& image, const topic& copy) {
  auto origin = copy.configs.find(std::string{restored_from_key});
  if (origin == copy.configs.end())
    return false;
  auto id = topic_id::parse(origin->second.substr(origin->second.rfind('/') + 1));
  return id && (image.find_topic(*id) || image.retired_topics().find(*id));
}

} // namespace troupe::metadata
