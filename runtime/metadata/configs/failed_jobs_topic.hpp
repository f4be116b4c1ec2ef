// GROUP-failed, the dead-letter topic of a share group that has Troupe's defaults and names no other.
//
// A broker creates it for the first failed job, on no client's authority. So the topic records its group, and no other
// topic is ever written in its place. It also records the topics whose jobs it holds: a client may read it only if it
// may read those too. Both are read-only topic configs, so backups and cluster links carry them.
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/image.hpp"

namespace troupe::metadata {

constexpr std::string_view failed_jobs_group_key = "failed.jobs.group";
/// An actor's NAME-failed and NAME-replay have it too; see copied_records.hpp.
constexpr std::string_view copied_from_key = "copied.from";

constexpr bool is_copy_record_key(std::string_view key) {
  return key == failed_jobs_group_key || key == copied_from_key;
}

/// GROUP-failed. A group id that is no valid topic name is shortened, has its other characters replaced, and is
/// followed by its checksum.
std::string preferred_failed_jobs_topic(std::string_view group);

/// The topic that belongs to the group, or else the one to create: the preferred name, or the first of GROUP-failed-2,
/// GROUP-failed-3 and so on that is free.
std::string failed_jobs_topic(const metadata_image& image, std::string_view group);

/// The topics whose records Troupe may have copied into it. Empty for any other topic.
std::vector<std::string_view> copied_from(const topic& which);
/// What a copy of a record of `source` adds to that list. A copy of a copy is as confidential as the original.
std::string sources_to_record(const metadata_image& image, const std::string& source);

/// What the controller must do before the topic `name` may get jobs of `source`. Nothing if it is ready.
std::optional<command> prepare_failed_jobs_topic(const metadata_image& image, const std::string& name,
                                                 const std::string& group, const std::string& source);

/// A client's change of a topic's configs, from `before` to `after`, corrected so that the group stays and the sources
/// only grow. Error invalid_config: it sets another group, or a list that lacks a source.
result<config_overrides> keeping_failed_jobs_configs(const config_overrides& before, config_overrides after);

} // namespace troupe::metadata
