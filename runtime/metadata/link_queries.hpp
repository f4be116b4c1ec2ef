// Questions about cluster links that the controller and the brokers must answer alike.
#pragma once

#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/metadata/security_types.hpp"

namespace troupe::metadata {

/// The mirrors of a link, promoted ones included, by name.
std::vector<topic_ptr> topics_of_link(const metadata_image& image, std::string_view link);

/// The broker that syncs the link's topics, configs, groups and ACLs; no_leader if none is available.
node_id coordinator_of_link(const metadata_image& image, std::string_view link);

/// Whether records can be discarded from the topic's end. Not if they may have superseded older ones by compaction, or
/// may be only in the object store: such a topic is copied again. A backup is written again after the truncation.
bool can_truncate(const topic& t, const topic_options& options);

/// Whether a repair or failback has created the topic in place of one with the same offsets.
bool inherits_offsets(const topic& t);

/// A logical time orders repairs and failbacks with the groups' commits. It is above every wall time, and log_cut::time
/// and topic_mirror::since hold either. It counts with the producer ids, because those do not go back after a recovery
/// or a restore.
timestamp_ms logical_time(const metadata_image& image);

/// The highest offset that a commit of that time can still name. Later repairs and failbacks have discarded the rest.
offset highest_kept_offset(const partition& p, timestamp_ms committed_at);

/// Whether the partition's leader is to fetch from the source.
bool is_copying(const cluster_link& link, const topic& t);

/// Whether a config that the source has keeps following it. Otherwise it is copied only when the mirror is created.
bool follows_config(const link_settings& settings, std::string_view key);

bool has_acl(const metadata_image& image, const acl_binding& acl);

/// The error for a client's change of a mirror.
error read_only_error(std::string_view topic, std::string_view link);

} // namespace troupe::metadata
