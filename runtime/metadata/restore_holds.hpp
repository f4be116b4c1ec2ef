// Until a restore has finished, its topics refuse writes, no actor that uses one runs, and no node creates what its
// file declares. An entry of metadata_image::restore_holds() is "topic NAME", "actor NAME" or "cluster". A topic is
// held by its name, so it need not exist, and the hold passes to the topic that replaces it.
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/image.hpp"

#include <set>

namespace troupe::metadata {

constexpr std::size_t restore_holds_max = 200'000;
constexpr std::size_t restore_command_max_bytes = 4'096;

constexpr std::string_view held_topic_prefix = "topic ";
constexpr std::string_view held_actor_prefix = "actor ";
/// Records the restore of a whole cluster, which need not have a topic to hold.
constexpr std::string_view held_cluster_entry = "cluster";

inline std::string held_topic_entry(std::string_view name) { return std::string{held_topic_prefix}.append(name); }
inline std::string held_actor_entry(std::string_view name) { return std::string{held_actor_prefix}.append(name); }

/// Null if the topic is not held.
const restore_hold* find_topic_hold(const metadata_image& image, std::string_view name);
/// Whether the topic is held, and the leaders of all its partitions have reported that it has never had a record.
bool is_replaceable(const metadata_image& image, const topic& which);

/// Every topic that the actor may read or write, including its own.
std::set<std::string> topics_used_by(const actor_definition& actor);
bool is_held_by_restore(const metadata_image& image, const actor_definition& actor);

} // namespace troupe::metadata
